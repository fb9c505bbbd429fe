import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { setTimeout } from 'node:timers/promises';
import {
  type DeepReadonly,
  EndpointSlice,
  isEndpointReady,
  Pod,
  Service,
  SERVICE_NAME_LABEL,
} from '@kubelab/api';
import type { Random } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { Lookup } from '../objects/lookup.ts';
import type { DialPod } from './dial-pod.ts';

/** A ready endpoint for a port of a Service. */
export interface ServiceEndpoint {
  readonly host: string;
  readonly port: number;
  /** The endpoint's pod, if it has one. */
  readonly pod?: DeepReadonly<Pod> | undefined;
}

interface EndpointDeps {
  readonly lookup: Lookup;
  readonly random: Random;
}

/**
 * How long to wait for a direct connection to the endpoint before also trying to connect through its node.
 */
const DIRECT_HEAD_START_MS = 100;

/**
 * Returns a ready endpoint for a Service port. Throws an Error that reports what is missing: the Service, the
 * port, or a ready endpoint.
 */
export async function serviceEndpoint(
  service: { readonly namespace: string; readonly name: string; readonly port: number },
  deps: EndpointDeps,
): Promise<ServiceEndpoint> {
  const { namespace, name, port } = service;
  const found = await deps.lookup.fresh(Service, `${namespace}/${name}`);
  if (found === undefined) throw new Error(`service "${name}" not found`);
  if (found.spec.type === 'ExternalName') return { host: found.spec.externalName ?? '', port };
  const wanted = (found.spec.ports ?? []).find((one) => one.port === port);
  if (wanted === undefined) throw new Error(`no service port ${port} found for service "${name}"`);
  const endpoint = randomEndpoint({ namespace, name, portName: wanted.name ?? '' }, deps);
  if (endpoint === undefined) throw new Error(`no endpoints available for service "${name}"`);
  return endpoint;
}

/** Picks one of the ready endpoints in a Service's EndpointSlices. */
export function randomEndpoint(
  {
    namespace,
    name,
    portName,
  }: { readonly namespace: string; readonly name: string; readonly portName: string },
  { lookup, random }: EndpointDeps,
): ServiceEndpoint | undefined {
  const endpoints = lookup
    .list(EndpointSlice, namespace)
    .filter(({ metadata }) => metadata.labels?.[SERVICE_NAME_LABEL] === name)
    .flatMap((slice) => {
      const at = (slice.ports ?? []).find((one) => (one.name ?? '') === portName)?.port;
      const ready = (slice.endpoints ?? []).filter(isEndpointReady);
      return at === undefined ? [] : ready.map((endpoint) => ({ endpoint, at }));
    });
  const picked = endpoints[random.int(Math.max(1, endpoints.length))];
  const host = picked?.endpoint.addresses[0];
  if (picked === undefined || host === undefined) return undefined;
  const { targetRef } = picked.endpoint;
  const pod = targetRef?.kind === 'Pod' ? lookup.get(Pod, `${namespace}/${targetRef.name}`) : undefined;
  return { host, port: picked.at, pod };
}

/**
 * Connects to an endpoint directly and, if that fails or is slow, also through the pod's node. Returns
 * whichever connection is established first.
 */
export async function dialEndpoint(
  { host, port, pod }: ServiceEndpoint,
  signal: AbortSignal,
  dialPod: DialPod | undefined,
): Promise<Duplex> {
  if (pod === undefined || dialPod === undefined) return tcp(host, port, signal);
  const over = new AbortController();
  const direct = tcp(host, port, AbortSignal.any([signal, over.signal]));
  const headStart = setTimeout(DIRECT_HEAD_START_MS, undefined);
  const early = await Promise.race([
    direct.catch(harmless('the route through the node is tried next')),
    headStart,
  ]);
  if (early !== undefined) return early;

  const throughNode = dialPod(pod, port, signal, host);
  const first = await Promise.any([direct, throughNode]).catch(() => {
    // Both routes failed. Report the error of the route through the node.
    return throughNode;
  });
  over.abort();
  for (const way of [direct, throughNode]) {
    way.then((socket) => socket !== first && socket.destroy(), harmless('the other route has connected'));
  }
  return first;
}

/**
 * Opens a TCP connection. The signal only aborts the connection attempt, and must not close an established
 * connection.
 */
function tcp(host: string, port: number, signal: AbortSignal): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, noDelay: true });
    const giveUp = () => socket.destroy(signal.reason as Error);
    signal.addEventListener('abort', giveUp, { once: true });
    if (signal.aborted) giveUp();
    socket.once('error', reject);
    socket.once('close', () => signal.removeEventListener('abort', giveUp));
    socket.once('connect', () => {
      signal.removeEventListener('abort', giveUp);
      socket.off('error', reject);
      resolve(socket);
    });
  });
}
