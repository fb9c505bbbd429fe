import type { ServicePort, Target } from '@kubelab/api/service-ports';
import { hostPort } from '@kubelab/component-base/ip';

/** A port on which the user-space proxy accepts connections and datagrams. */
export interface Relay {
  /** An id such as `tcp 10.96.0.1:443`. Node ports listen on all addresses: `tcp 0.0.0.0:30080`. */
  readonly id: string;
  readonly protocol: 'tcp' | 'udp';
  readonly address: string;
  readonly port: number;
  readonly targets: readonly Target[];
  readonly affinitySeconds: number | undefined;
  /** The clients that may connect. Absent means all. */
  readonly sourceRanges: readonly string[] | undefined;
}

export interface Relays {
  /** Relays by id. */
  readonly relays: ReadonlyMap<string, Relay>;
  /** The Service addresses that the node must bind in order to receive the packets sent to them. */
  readonly addresses: ReadonlySet<string>;
}

/** Returns a relay on `::1` for each TCP node port. */
export function localhostRelays(ports: readonly ServicePort[]): Relays {
  const onlyNodePorts = ports
    .filter(({ protocol, nodePort }) => protocol === 'tcp' && nodePort !== undefined)
    .map((port) => ({ ...port, addresses: [], externalAddresses: [] }));
  return compileRelays(onlyNodePorts, '::1');
}

/**
 * Compiles Services into userspace relays, which are used if the kernel has no packet filtering. The node
 * binds the Service addresses, and this process forwards the data.
 *
 * Endpoints see the node's address instead of the client's. SCTP is not supported, because Node.js has no
 * SCTP sockets.
 */
export function compileRelays(ports: readonly ServicePort[], nodeAddress = '0.0.0.0'): Relays {
  const relays = new Map<string, Relay>();
  const addresses = new Set<string>();
  for (const { protocol, port, nodePort, affinitySeconds, ...one } of ports) {
    if (protocol === 'sctp') continue;
    const add = (
      address: string,
      number: number,
      targets: readonly Target[],
      sourceRanges?: readonly string[],
    ) => {
      // No listener is opened for a port without endpoints, so the kernel refuses its connections.
      if (targets.length === 0) return;
      const id = `${protocol} ${hostPort(address, number)}`;
      relays.set(id, { id, protocol, address, port: number, targets, affinitySeconds, sourceRanges });
    };
    for (const address of one.addresses) {
      addresses.add(address);
      add(address, port, one.internal);
    }
    for (const address of one.externalAddresses) {
      addresses.add(address);
      const isGuarded = one.guardedAddresses?.includes(address) === true;
      add(address, port, one.external, isGuarded ? one.sourceRanges : undefined);
    }
    if (nodePort !== undefined) add(nodeAddress, nodePort, one.external);
  }
  return { relays, addresses };
}
