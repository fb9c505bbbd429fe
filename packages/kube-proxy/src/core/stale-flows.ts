import type { ServicePort } from './services.ts';

/** A UDP flow in the kernel's connection tracking. */
export interface UdpFlow {
  /** The address to which the client sends. Absent for a node port, which is open on every address of the node. */
  readonly address?: string | undefined;
  readonly port: number;
  /** The endpoint to which the flow was sent. Absent if there was none. */
  readonly endpoint?: string | undefined;
}

/**
 * Flows that the kernel would keep sending to the wrong place: to a removed endpoint, or to none although there is one now. Flows to
 * remaining endpoints are not affected.
 */
export function staleUdp(before: readonly ServicePort[], after: readonly ServicePort[]): UdpFlow[] {
  const isUdp = ({ protocol }: ServicePort) => protocol === 'udp';
  const now = new Map(after.filter(isUdp).map((port) => [port.id, port]));
  return before.filter(isUdp).flatMap((port) => {
    const kept = new Set(now.get(port.id)?.everywhere.map(({ address }) => address));
    const gone = [...new Set(port.everywhere.map(({ address }) => address))].filter(
      (address) => !kept.has(address),
    );
    const endpoints = port.everywhere.length === 0 && kept.size > 0 ? [undefined] : gone;
    const destinations: UdpFlow[] = [
      ...[...port.addresses, ...port.externalAddresses].map((address) => ({ address, port: port.port })),
      ...(port.nodePort === undefined ? [] : [{ port: port.nodePort }]),
    ];
    return endpoints.flatMap((endpoint) => destinations.map((flow) => ({ ...flow, endpoint })));
  });
}
