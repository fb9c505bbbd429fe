import type { Ingress } from '@kubelab/api';
import { UsageError } from '@kubelab/component-base';
import {
  type Gateway,
  GATEWAYS,
  HTTP_ROUTES,
  INGRESSES,
  pathOf,
  type Read,
  type Route,
} from '@kubelab/inspect/why';
import type { OpenLab } from '@kubelab/lab';
import { describeLab } from '@kubelab/lab/plan';
import { adminClient } from '../cluster/clients.ts';
import { dialFromNode } from '../cluster/dial-from-node.ts';
import { canConnectDirectly } from '../cluster/direct-access.ts';
import { forwardUntilInterrupted, FORWARDED } from '../cluster/forward.ts';
import { readerOf } from '../cluster/object-arguments.ts';
import { accessTo, chooseEntryPoint, gatewayEntryPoints, ingressEntryPoints } from '../core/entry-points.ts';
import { nameFlag } from '../core/text.ts';
import { type OpenRequest, openService, printBareForward } from './open-service.ts';

const WORD = /^(?:(gateways?|gtw)|ing|ingress|ingresses)\/([^/:]+)(?::([^:]+))?$/;

export function isGatewayOrIngress(word: string): boolean {
  return WORD.test(word);
}

/**
 * Prints the address of a Gateway or an Ingress. If this machine cannot reach it, it forwards a port until it
 * is interrupted.
 */
export async function openGateway(lab: OpenLab, request: OpenRequest): Promise<number> {
  const { word, namespace } = request;
  const [, gatewayWord, name = '', wanted] = WORD.exec(word) ?? [];
  const kind = gatewayWord === undefined ? INGRESSES : GATEWAYS;
  const title = `${kind.kind} "${name}"`;
  using client = await adminClient(lab);
  const read = readerOf(client);
  const path = `${pathOf(kind, namespace)}/${encodeURIComponent(name)}`;
  const found = await (kind === GATEWAYS ? readGateway : readIngress)(read, path);
  if (found === undefined) {
    // The word can also be NAMESPACE/SERVICE.
    const service = `/api/v1/namespaces/${word.split('/')[0]}/services/${encodeURIComponent(name)}`;
    if ((await read(service)) !== undefined) return openService(lab, request);
    throw new UsageError(
      `no ${title} in namespace "${namespace}"`,
      `run "kubectl get ${kind.resource} -A" to list them, and choose the namespace with -n`,
    );
  }
  const entry = chooseEntryPoint(title, found.entryPoints, wanted);
  if (!describeLab(lab.plan).hasContainers)
    throw new Error(`hollow nodes run no ingress controller, so ${title} cannot respond`);
  const { address } = found;
  if (address === undefined)
    throw new Error(
      `${title} has no address: run "kubelab why ${kind.kind.toLowerCase()}/${name} -n ${namespace}${nameFlag(lab.plan)}"`,
    );
  const show = (ip: string, port: number, by: string) => {
    const { address, requests, page } = accessTo(entry, ip, port);
    if (request.isBare)
      return by === FORWARDED ? printBareForward(address) : void process.stdout.write(`${address}\n`);
    process.stdout.write([`${address}  ${by}`, ...requests, ''].join('\n'));
    if (page !== undefined) request.onAddress(page);
  };
  const { port, protocol } = entry;
  // Only TCP ports can be probed, so assume that a UDP port is reachable.
  if (!request.forward && (protocol === 'UDP' || (await canConnectDirectly(lab, address, port)))) {
    show(address, port, `${kind.kind} address`);
    return 0;
  }
  if (protocol === 'UDP') throw new Error('only TCP ports can be forwarded');
  await forwardUntilInterrupted(
    request.localPort,
    () => dialFromNode(lab, address, port),
    (local) => show('127.0.0.1', local, FORWARDED),
  );
  return 0;
}

async function readGateway(read: Read, path: string) {
  const gateway = await read<Gateway>(path);
  if (gateway === undefined) return undefined;
  const routes = await read<{ items: Route[] }>(pathOf(HTTP_ROUTES, undefined));
  return {
    address: gateway.status?.addresses?.[0]?.value,
    entryPoints: gatewayEntryPoints(gateway, routes?.items ?? []),
  };
}

async function readIngress(read: Read, path: string) {
  const ingress = await read<Ingress>(path);
  if (ingress === undefined) return undefined;
  const [first] = ingress.status?.loadBalancer?.ingress ?? [];
  return {
    address: first?.ip ?? first?.hostname,
    entryPoints: ingressEntryPoints(ingress),
  };
}
