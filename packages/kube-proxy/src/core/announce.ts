import { createHash } from 'node:crypto';
import { isNodeReady, type Node, type Service } from '@kubelab/api';
import { otherBalancerOf } from '@kubelab/api/addons';
import { virtualAddresses } from '@kubelab/api/service-ports';
import type { DeepReadonly } from '@kubelab/client';

/** The address of a load balancer. */
export interface BalancerAddress {
  readonly address: string;
  readonly service: DeepReadonly<Service>;
  /** The nodes that may announce the address; undefined means any node. */
  readonly nodes?: ReadonlySet<string> | undefined;
}

export function balancerAddresses(
  services: readonly DeepReadonly<Service>[],
  nodesOf: (service: DeepReadonly<Service>) => ReadonlySet<string>,
): BalancerAddress[] {
  return services.flatMap((service) => {
    const { spec } = service;
    if (spec.type !== 'LoadBalancer' || spec.loadBalancerClass !== undefined) return [];
    // The load balancer that assigned an address also announces it.
    if (otherBalancerOf(service) !== undefined) return [];

    const isLocal = spec.externalTrafficPolicy === 'Local';
    return virtualAddresses(service).map((address) => ({
      address,
      service,
      nodes: isLocal ? nodesOf(service) : undefined,
    }));
  });
}

/**
 * Returns the addresses that this node announces. Every node computes the same assignment independently. When
 * a node dies, only its addresses move. ANNOUNCE-1: each address is announced by exactly one Ready node.
 */
export function announcedBy(
  nodeName: string,
  addresses: readonly Omit<BalancerAddress, 'service'>[],
  nodes: readonly DeepReadonly<Node>[],
): string[] {
  const ready = nodes.filter(isNodeReady).map(({ metadata }) => metadata.name);
  return addresses.flatMap(({ address, nodes: allowed }) => {
    const candidates = ready.filter(
      (name) => allowed === undefined || allowed.size === 0 || allowed.has(name),
    );
    const [first] = candidates.toSorted((a, b) => weight(address, b).localeCompare(weight(address, a)));
    return first === nodeName ? [address] : [];
  });
}

function weight(address: string, node: string): string {
  return createHash('sha256').update(`${address} ${node}`).digest('hex');
}
