/** Asks a pod's kubelet on which sockets the pod listens. */
import type { Pod } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base/errors';
import { hostPort, ipFamilyOf } from '@kubelab/component-base/ip';
import type { Read } from '../why/kinds.ts';

export interface ListeningSocket {
  readonly protocol: 'TCP' | 'UDP';
  readonly address: string;
  readonly port: number;
}

/** `unknown` is a clause that says why the sockets are not known. `isError` is true if a read failed. */
export type PodSockets = { sockets: ListeningSocket[] } | { unknown: string; isError: boolean };

/** Needs the permission to get `nodes/proxy`. Never rejects. */
export async function readSockets(read: Read, { metadata, spec }: Pod): Promise<PodSockets> {
  if (spec.nodeName === undefined) return { unknown: 'it has no node', isError: false };
  try {
    const path = `/api/v1/nodes/${spec.nodeName}/proxy/sockets/${metadata.namespace}/${metadata.name}`;
    const { sockets, unknown = 'its kubelet does not report them' } =
      (await read<{ sockets?: ListeningSocket[]; unknown?: string }>(path)) ?? {};
    return sockets === undefined ? { unknown, isError: false } : { sockets };
  } catch (error) {
    return { unknown: `cannot read the sockets of ${metadata.name}: ${errorMessage(error)}`, isError: true };
  }
}

/**
 * A socket on `::` counts for IPv4 too, as is Linux's default. The kernel's tables do not show IPV6_V6ONLY.
 */
export function acceptsAt(
  sockets: readonly ListeningSocket[],
  protocol: string,
  ip: string,
  port: number,
): boolean {
  const addresses = [ip, '::', ipFamilyOf(ip) === 'IPv4' && '0.0.0.0'];
  return sockets.some(
    (one) => one.protocol === protocol && one.port === port && addresses.includes(one.address),
  );
}

export function isLoopback(address: string): boolean {
  return address.startsWith('127.') || address === '::1';
}

export function socketText({ protocol, address, port }: ListeningSocket): string {
  return hostPort(address, port) + (protocol === 'TCP' ? '' : `/${protocol}`);
}
