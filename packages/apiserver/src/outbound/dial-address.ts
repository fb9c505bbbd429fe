import { once } from 'node:events';
import { BlockList, connect as connectTcp, isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { type DeepReadonly, errors, type Pod } from '@kubelab/api';

const CONNECT_TIMEOUT_MS = 10_000;

/**
 * Loopback, link-local, multicast and unspecified addresses. Upstream rejects them too, because they would
 * expose services that are local to the API server's machine. A `BlockList` also matches the IPv6 form of an
 * IPv4 address.
 */
const FORBIDDEN = new BlockList();
for (const range of [
  '0.0.0.0/8',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '224.0.0.0/4',
  '::/127',
  'fe80::/10',
  'ff00::/8',
]) {
  const [address = '', prefix] = range.split('/');
  FORBIDDEN.addSubnet(address, Number(prefix), familyOf(address));
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 6 ? 'ipv6' : 'ipv4';
}

export async function dialAddress(host: string, port: number, signal: AbortSignal): Promise<Duplex> {
  if (isIP(host) === 0 || FORBIDDEN.check(host, familyOf(host)))
    throw errors.badRequest('address not allowed');
  const socket = connectTcp({ host, port, signal, noDelay: true, timeout: CONNECT_TIMEOUT_MS });
  socket.once('timeout', () => socket.destroy(new Error('connect timed out')));
  await once(socket, 'connect');
  socket.setTimeout(0);
  return socket;
}

/**
 * Connects to a pod that represents a built-in component. No kubelet runs such a pod, so the API server
 * connects directly to the component's process.
 */
export async function dialMember({ metadata, status }: DeepReadonly<Pod>, port: number, signal: AbortSignal) {
  const host = metadata.namespace === 'kube-system' ? status?.podIP : undefined;
  if (!host)
    throw errors.badRequest(`pod ${metadata.name} represents a process without an address of its own`);
  return dialAddress(host, port, signal);
}
