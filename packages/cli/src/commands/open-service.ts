import {
  EndpointSlice,
  Ingress,
  isEndpointReady,
  isStatus,
  Node,
  Service,
  SERVICE_NAME_LABEL,
} from '@kubelab/api';
import type { DeepReadonly, KubeClient } from '@kubelab/client';
import { UsageError } from '@kubelab/component-base';
import type { DriverLab } from '@kubelab/lab';
import { describeLab, membersOf } from '@kubelab/lab/plan';
import { adminClient } from '../cluster/clients.ts';
import { canConnectDirectly } from '../cluster/direct-access.ts';
import { dialPod, FORWARDED, forwardUntilInterrupted, type PodPort } from '../cluster/forward.ts';
import { publishedPortsOf } from '../cluster/service-reach.ts';
import { addressesOf, addressOf, asUrl, type ServiceAddress } from '../core/service-access.ts';

export interface OpenRequest {
  /** The object as typed, such as `svc/web`, `service/web:http`, `shop/web` or `gateway/shop`. */
  readonly word: string;
  readonly namespace: string;
  /** Whether to forward a port even if the object is directly reachable. */
  readonly forward: boolean;
  readonly localPort: number;
  /** Whether to print only one address, without a description. */
  readonly isBare?: boolean;
  /** Called with the first address that a browser can open. */
  onAddress(url: string): void;
}

/**
 * Prints the addresses of a Service, best first. If none is reachable, it forwards a port until it is
 * interrupted.
 */
export async function openService(lab: DriverLab, request: OpenRequest): Promise<number> {
  const wanted = parseService(request.word, request.namespace);
  using client = await adminClient(lab);
  const service = await getService(client, wanted);
  const port = choosePort(service, wanted.port);
  if (!request.forward) {
    const { namespace } = wanted;
    const [{ items: ingresses }, { items: nodes }, onLocalhost] = await Promise.all([
      client.list(Ingress, { namespace }),
      client.list(Node),
      publishedPortsOf(lab, service),
    ]);
    const published = membersOf(lab.plan, 'lb')[0]?.published;
    const webPorts =
      published?.web === undefined || published.webTls === undefined
        ? undefined
        : { plain: published.web, tls: published.webTls };
    // A script that asks for the Service's URL expects no path, and no host name that curl may not resolve.
    const around = { ingresses: request.isBare ? [] : ingresses, nodes, webPorts, published: onLocalhost };
    const ways = await reachableOf(lab, addressesOf(service, port, around));
    if (request.isBare && ways[0] !== undefined) {
      process.stdout.write(`${asUrl(ways[0].address)}\n`);
      return 0;
    }
    const width = Math.max(...ways.map(({ address }) => address.length));
    for (const { address, by } of ways) process.stdout.write(`${address.padEnd(width)}  ${by}\n`);
    const url = ways.find(({ address }) => address.startsWith('http'))?.address;
    if (url !== undefined) request.onAddress(url);
    if (ways.length > 0) return 0;
  }
  if (!describeLab(lab.plan).hasContainers)
    throw new Error('pods on hollow nodes run no containers, so the Service cannot respond');
  if (port.protocol === 'UDP') throw new Error('only TCP ports can be forwarded');
  // Check for endpoints now, so that a Service without any fails immediately instead of on the first
  // connection.
  await chooseEndpoint(client, service, port);
  await forwardUntilInterrupted(
    request.localPort,
    async () => dialPod(lab, await chooseEndpoint(client, service, port)),
    (local) => {
      const address = addressOf(port, '127.0.0.1', local);
      if (request.isBare) return printBareForward(asUrl(address));
      process.stdout.write(`${address}  ${FORWARDED}\n`);
      if (address.startsWith('http')) request.onAddress(address);
    },
  );
  return 0;
}

/**
 * Prints the address alone. The notice goes to stderr, where the user sees why a command substitution waits.
 */
export function printBareForward(address: string): void {
  process.stdout.write(`${address}\n`);
  process.stderr.write(`The address is ${FORWARDED}. Use it from another terminal.\n`);
}

interface ServiceName {
  readonly namespace: string;
  readonly name: string;
  readonly port: string | undefined;
}

function parseService(word: string, namespace: string): ServiceName {
  const [path = '', port] = word.split(':');
  const [kind = '', name, ...more] = path.split('/');
  if (more.length > 0 || kind === '' || name === '' || port === '')
    throw new UsageError(
      `"${word}" is not a Service, a Gateway or an Ingress`,
      'use svc/<name>, gateway/<name> or ingress/<name>, followed by :<port> if it has several ports',
    );
  if (name === undefined) return { namespace, name: kind, port };
  return /^(svc|services?)$/.test(kind) ? { namespace, name, port } : { namespace: kind, name, port };
}

async function getService(client: KubeClient, { namespace, name }: ServiceName): Promise<Service> {
  try {
    return await client.get(Service, { namespace, name });
  } catch (error) {
    if (!isStatus(error, 'NotFound')) throw error;
    const others = (await client.list(Service)).items.filter(({ metadata }) => metadata.name === name);
    const [other] = others;
    throw new UsageError(
      `no Service "${name}" in namespace "${namespace}"`,
      other === undefined
        ? 'run "kubectl get services -A" to list Services'
        : `it is in another namespace: use -n ${other.metadata.namespace}`,
    );
  }
}

function choosePort({ metadata, spec }: DeepReadonly<Service>, wanted: string | undefined) {
  const ports = spec.ports ?? [];
  const port =
    wanted === undefined
      ? ports[0]
      : ports.find(({ name, port: number }) => name === wanted || String(number) === wanted);
  if (port !== undefined) return port;
  const names = ports.map(({ name, port: number }) => name ?? number).join(', ');
  throw new UsageError(
    `Service "${metadata.name}" has no port${wanted === undefined ? '' : ` "${wanted}"`}`,
    `ports: ${names || 'none'}`,
  );
}

/** Chooses a random ready pod behind the port. */
async function chooseEndpoint(
  client: KubeClient,
  { metadata }: DeepReadonly<Service>,
  port: { readonly name?: string | undefined },
): Promise<PodPort> {
  const labelSelector = `${SERVICE_NAME_LABEL}=${metadata.name}`;
  const { items } = await client.list(EndpointSlice, { namespace: metadata.namespace, labelSelector });
  const pods = items.flatMap(({ endpoints, ports }) => {
    const number = ports?.find(({ name }) => (name ?? '') === (port.name ?? ''))?.port;
    return (endpoints ?? [])
      .filter(isEndpointReady)
      .flatMap(({ addresses: [address = ''], targetRef }) =>
        number === undefined || targetRef?.kind !== 'Pod'
          ? []
          : [{ namespace: targetRef.namespace ?? '', pod: targetRef.name ?? '', address, port: number }],
      );
  });
  const chosen = pods[Math.floor(performance.now()) % Math.max(1, pods.length)];
  if (chosen === undefined) throw new Error(`Service "${metadata.name}" has no ready pods`);
  return chosen;
}

/**
 * Returns the addresses that accept a connection. Some may not: for example, the host has no route to Docker
 * Desktop's containers.
 */
async function reachableOf(lab: DriverLab, ways: readonly ServiceAddress[]): Promise<ServiceAddress[]> {
  // Only TCP ports can be probed, so assume that other ports are reachable.
  const answers = await Promise.all(
    ways.map(
      async ({ host, port, protocol }) => protocol !== 'TCP' || (await canConnectDirectly(lab, host, port)),
    ),
  );
  return ways.filter((_, i) => answers[i]);
}
