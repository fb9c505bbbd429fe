import { once } from 'node:events';
import { connect as connectTcp, isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { type DeepReadonly, errors, type Pod } from '@kubelab/api';

const CONNECT_TIMEOUT_MS = 10_000;

/**
 * Loopback, link-local, multicast and unspecified addresses. Upstream rejects them too, because they would expose services that are local
 * to the API server's machine.
 */
const FORBIDDEN_ADDRESS = /^(127\.|0\.|169\.254\.|22[4-9]\.|23\d\.|::1?$|fe[89ab].:|ff)/i;

export async function dialAddress(host: string, port: number, signal: AbortSignal): Promise<Duplex> {
  if (isIP(host) === 0 || FORBIDDEN_ADDRESS.test(host)) throw errors.badRequest('address not allowed');
  const socket = connectTcp({ host, port, signal, noDelay: true, timeout: CONNECT_TIMEOUT_MS });
  socket.once('timeout', () => socket.destroy(new Error('connect timed out')));
  await once(socket, 'connect');
  socket.setTimeout(0);
  return socket;
}

/**
 * Connects to a pod that represents a built-in component. No kubelet runs such a pod, so the API server connects directly to the
 * component's process.
 */
export async function dialMember({ metadata, status }: DeepReadonly<Pod>, port: number, signal: AbortSignal) {
  const host = metadata.namespace === 'kube-system' ? status?.podIP : undefined;
  if (!host)
    throw errors.badRequest(`pod ${metadata.name} represents a process without an address of its own`);
  return dialAddress(host, port, signal);
}
