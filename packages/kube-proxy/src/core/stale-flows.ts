import { endpointKey, type ServicePort, type Target } from '@kubelab/api/service-ports';

/** A UDP flow in the kernel's connection tracking. */
export interface UdpFlow {
  /** Where the client sends its datagrams. */
  readonly destination: Target;
  /** Where the datagrams arrive. This equals `destination` if no rule translated the address. */
  readonly endpoint: Target;
}

/**
 * The endpoints to which UDP flows may be sent, keyed by a Service's `address:port` or by node port number.
 */
export type UdpEndpoints = ReadonlyMap<string, ReadonlySet<string>>;

/**
 * Returns the endpoints of the UDP ports that were added, changed or removed. Ports are compared by identity,
 * because an unchanged port is the same object in both lists.
 */
export function changedUdp(before: readonly ServicePort[], after: readonly ServicePort[]): UdpEndpoints {
  const isUdp = ({ protocol }: ServicePort) => protocol === 'udp';
  const [old, fresh] = [new Set(before.filter(isUdp)), new Set(after.filter(isUdp))];
  const changed = new Map(
    [...old.symmetricDifference(fresh)].flatMap(destinationsOf).map((key) => [key, new Set<string>()]),
  );
  for (const port of fresh)
    for (const key of destinationsOf(port))
      for (const target of [...port.internal, ...port.external, ...port.everywhere, ...(port.serving ?? [])])
        changed.get(key)?.add(endpointKey(target));
  return changed;
}

/**
 * PROXY-5: parses the output of `conntrack -L` and returns the stale UDP flows. A flow is stale if the kernel
 * still sends it to an address that is not an endpoint of its Service. Flows that differ only in their client
 * are returned once.
 */
export function staleFlows(listing: string, endpoints: UdpEndpoints): UdpFlow[] {
  const stale = new Map<string, UdpFlow>();
  const entries = listing.matchAll(/ dst=(\S+) sport=\d+ dport=(\d+) .*?src=(\S+) dst=\S+ sport=(\d+)/g);
  for (const [, address = '', port = '', replyAddress = '', replyPort] of entries) {
    const destination = { address, port: Number(port) };
    const endpoint = { address: replyAddress, port: Number(replyPort) };
    const allowed = endpoints.get(endpointKey(destination)) ?? endpoints.get(port);
    if (allowed?.has(endpointKey(endpoint)) === false)
      stale.set(`${endpointKey(destination)} ${endpointKey(endpoint)}`, { destination, endpoint });
  }
  return [...stale.values()];
}

function destinationsOf({ addresses, externalAddresses, port, nodePort }: ServicePort): string[] {
  const keys = [...addresses, ...externalAddresses].map((address) => endpointKey({ address, port }));
  return nodePort === undefined ? keys : [...keys, String(nodePort)];
}
