/**
 * Compiles the rules with which the announcing node acts as the load balancer of a Service with
 * externalTrafficPolicy Local. Each node only serves such a Service from its own pods, so the announcing node
 * distributes connections over the nodes that have one. It forwards the packets unchanged, which preserves
 * the client's address, and the chosen node replies directly to the client (direct server return).
 */
import type { IpFamily } from '@kubelab/component-base/ip';
import { keywordsOf, shortHash } from './nftables.ts';
import { EMPTY, type RuleSet } from './ruleset.ts';

export const DISTRIBUTION_TABLES = {
  IPv4: 'ip kube-load-balancers',
  IPv6: 'ip6 kube-load-balancers',
} as const;

/** A load balancer address that this node announces, with the nodes that run its Service's pods. */
export interface Distribution {
  readonly address: string;
  readonly affinitySeconds: number | undefined;
  /** The addresses of the nodes that get new connections. */
  readonly ready: readonly string[];
  /**
   * The addresses of the nodes whose pods are all terminating or unready. They keep their TCP connections.
   */
  readonly draining: readonly string[];
}

/** This node's interface and address on the node network. */
export interface Uplink {
  readonly family: IpFamily;
  readonly name: string;
  readonly address: string;
}

/**
 * How long an idle connection is remembered. Connection tracking cannot be used, because the replies do not
 * pass through this node.
 */
const IDLE_SECONDS = 3600;

export function compileDistribution(distributions: readonly Distribution[], uplink: Uplink): RuleSet {
  const { ip, type } = keywordsOf(uplink);
  const chains = new Map<string, readonly string[]>();
  const sets = new Map<string, string>();
  const entries: string[] = [];
  for (const { address, affinitySeconds, ready, draining } of distributions) {
    const nodes = [...ready, ...draining];
    if (ready.length === 0 || nodes.every((node) => node === uplink.address)) continue;
    // Each node has a set of its clients with session affinity, and otherwise a set of its connections.
    const [key, keyType] =
      affinitySeconds === undefined
        ? [
            `${ip} saddr . meta l4proto . th sport . th dport`,
            `${type} . inet_proto . inet_service . inet_service`,
          ]
        : [`${ip} saddr`, type];
    const nameOf = (node: string) => `node-${shortHash(`${address} ${node} ${affinitySeconds}`)}`;
    for (const node of nodes) {
      const name = nameOf(node);
      sets.set(name, `type ${keyType}; flags dynamic,timeout; timeout ${affinitySeconds ?? IDLE_SECONDS}s;`);
      chains.set(name, [
        `update @${name} { ${key} }`,
        node === uplink.address ? 'accept' : `dup to ${node} device "${uplink.name}" drop`,
      ]);
    }
    const isFirst = 'tcp flags & (syn | ack) == syn';
    const toKnown = (node: string) => `${key} @${nameOf(node)} goto ${nameOf(node)}`;
    const chain = `address-${shortHash(address)}`;
    entries.push(
      `iifname "${uplink.name}" ${ip} daddr ${address} meta l4proto { tcp, udp, sctp } goto ${chain}`,
    );
    chains.set(chain, [
      // A new connection may reuse the ports of a closed one, so it must not inherit that connection's node.
      ...(affinitySeconds === undefined ? nodes : draining).map(
        (node) => `${isFirst} delete @${nameOf(node)} { ${key} }`,
      ),
      ...ready.map(toKnown),
      ...draining.map((node) => `meta l4proto tcp ${toKnown(node)}`),
      // An established connection that is in no set began while this node had all the pods.
      'tcp flags & ack == ack accept',
      `numgen random mod ${ready.length} vmap { ${ready.map((node, i) => `${i} : goto ${nameOf(node)}`).join(', ')} }`,
    ]);
  }
  if (entries.length === 0) return EMPTY;
  // Priority -300 is before connection tracking and before the Service rules.
  chains.set('prerouting', ['type filter hook prerouting priority -300;', ...entries]);
  return { chains, sets, maps: new Map() };
}
