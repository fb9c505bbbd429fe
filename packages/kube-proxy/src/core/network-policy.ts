import type { NetworkPolicy } from '@kubelab/api';
import {
  type Direction,
  DNS_LABELS,
  directionsOf,
  type Peer,
  PolicyModel,
  type PolicyPort,
  type PolicyRule,
  type PolicySubjects,
  rulesOf,
} from '@kubelab/api/policy-model';
import type { DeepReadonly } from '@kubelab/client';
import { ipFamilyOf } from '@kubelab/component-base/ip';
import { shortHash, keywordsOf } from './nftables.ts';
import { EMPTY, type MapSpec, type RuleSet, setOfKeys } from './ruleset.ts';

export const POLICY_TABLE = 'ip kube-network-policies';
export const POLICY_TABLES = { IPv4: POLICY_TABLE, IPv6: 'ip6 kube-network-policies' } as const;

export interface PolicyInput extends PolicySubjects {
  readonly policies: readonly DeepReadonly<NetworkPolicy>[];
  /** Rules are generated for the pods on this node. All other pods are only peers. */
  readonly nodeName: string;
  /** Whether Services use IPVS, whose packets take a different path through the kernel. */
  readonly hasIpvs?: boolean | undefined;
}

/**
 * Compiles NetworkPolicies into rules for the pods of one node.
 * Invariants
 *   POLICY-1  if no policy selects a pod for a direction (ingress or egress), the pod has no rule for that
 *             direction
 *   POLICY-2  a connection is allowed if at least one policy allows it
 *   POLICY-3  replies on an allowed connection pass, and a pod can always reach itself
 *   POLICY-4  a node can always reach its own pods
 */
export function compilePolicies(input: PolicyInput): RuleSet {
  const compiler = new PolicyCompiler(input);
  for (const policy of input.policies) compiler.add(policy);
  return compiler.rules(input.hasIpvs === true);
}

function portKey({ protocol, port }: { readonly protocol: string; readonly port: number }): string {
  return `${protocol.toLowerCase()} . ${port}`;
}

class PolicyCompiler {
  readonly #model: PolicyModel;
  readonly #nodeName: string;
  /** The nftables keyword for the IP family (`ip` or `ip6`), and the matching address type. */
  readonly #ip: string;
  readonly #type: string;
  readonly #chains = new Map<string, readonly string[]>();
  readonly #sets = new Map<string, MapSpec>();
  /** The chains of the policies that select a pod, by the pod's address. */
  readonly #selected = { ingress: new Map<string, string[]>(), egress: new Map<string, string[]>() };

  constructor(input: PolicyInput) {
    this.#model = new PolicyModel(input);
    this.#nodeName = input.nodeName;
    ({ ip: this.#ip, type: this.#type } = keywordsOf(input));
  }

  add(policy: DeepReadonly<NetworkPolicy>): void {
    const { namespace = '', name } = policy.metadata;
    const targets = this.#model.selectedBy(policy, this.#nodeName);
    if (targets.length === 0) return;
    for (const direction of directionsOf(policy)) {
      const chain = `${direction}-${shortHash(`${namespace}/${name}`)}`;
      const rules = rulesOf(policy, direction).flatMap((rule) => this.#allow(direction, namespace, rule));
      this.#chains.set(chain, rules);
      for (const { address } of targets) {
        const known = this.#selected[direction].get(address);
        if (known === undefined) this.#selected[direction].set(address, [chain]);
        else known.push(chain);
      }
    }
  }

  rules(hasIpvs: boolean): RuleSet {
    if (this.#selected.ingress.size + this.#selected.egress.size === 0) return EMPTY;
    const ingress = this.#podChains('ingress');
    const egress = this.#podChains('egress');
    const addresses = new Set([...this.#selected.ingress.keys(), ...this.#selected.egress.keys()]);
    this.#sets.set('ingress-pods', { kind: 'map', type: `${this.#type} : verdict`, elements: ingress });
    this.#sets.set('egress-pods', { kind: 'map', type: `${this.#type} : verdict`, elements: egress });
    const pairs = [...addresses].map((address) => `${address} . ${address}`);
    this.#sets.set('itself', setOfKeys(`${this.#type} . ${this.#type}`, pairs));
    this.#sets.set('dns-servers', setOfKeys(this.#type, this.#model.dnsAddresses));
    this.#sets.set('nodes', setOfKeys(this.#type, this.#model.nodeAddresses));
    const ingressPorts = this.#model.ingressPorts.map(portKey);
    this.#sets.set('ingress-ports', setOfKeys('inet_proto . inet_service', ingressPorts));
    const ip = this.#ip;
    const known = ['ct state established,related accept', `${ip} saddr . ${ip} daddr @itself accept`];
    // Always allow neighbour discovery, the IPv6 equivalent of ARP.
    if (this.#model.family === 'IPv6')
      known.push(
        'icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert, nd-router-solicit, nd-router-advert } accept',
      );
    // Use separate base chains for the sender's egress rules and the receiver's ingress rules. Both must
    // allow a connection, and "accept" only ends the current base chain.
    this.#chains.set('from-pods', [
      'type filter hook forward priority -20;',
      ...known,
      `${ip} saddr vmap @egress-pods`,
    ]);
    this.#chains.set('to-pods', [
      'type filter hook forward priority -10;',
      ...known,
      `${ip} daddr vmap @ingress-pods`,
    ]);
    // Apply egress policies to the ports of cluster DNS and the ingress controller on this node, because
    // NetworkPolicies assume that both run in pods. All other connections from a pod to its own node are
    // allowed.
    this.#chains.set('to-node', [
      // IPVS rewrites the destination at priority 99, so this chain must run after that.
      `type filter hook input priority ${hasIpvs ? 110 : -20};`,
      ...known,
      `${ip} daddr @dns-servers meta l4proto { tcp, udp } th dport { 53, 9153 } ${ip} saddr vmap @egress-pods`,
      `meta l4proto . th dport @ingress-ports ${ip} saddr vmap @egress-pods`,
    ]);
    // The ingress controller on this node connects to pods from the node's address. Apply NetworkPolicy
    // ingress rules to these connections, just as to those from ingress controllers on other nodes. The
    // node's other connections to its own pods are always allowed, because they come from the bridge's
    // address or go through a Service. If a CNI plugin uses no bridge, the kubelet's probes may come from the
    // node's address too, so everything from this node is allowed.
    this.#chains.set('from-ingress', [
      'type filter hook output priority -10;',
      ...known,
      'ct status dnat accept',
      `meta oifkind "bridge" ${ip} saddr @nodes ${ip} daddr vmap @ingress-pods`,
    ]);
    // IPVS re-sends packets as if they were locally generated, so the "forward" hook never sees them.
    if (hasIpvs) {
      const output = ['type filter hook output priority -20;', ...known, 'fib saddr type local accept'];
      this.#chains.set('from-pods-by-ipvs', [...output, `${ip} saddr vmap @egress-pods`]);
      this.#chains.set('to-pods-by-ipvs', [...output, `${ip} daddr vmap @ingress-pods`]);
    }
    return { chains: this.#chains, sets: new Map(), maps: this.#sets };
  }

  // #region pod-chains
  /**
   * Builds the chain for each selected pod and returns the verdicts by pod address. Pods that are selected by
   * the same policies share a chain.
   */
  #podChains(direction: Direction): Map<string, string> {
    const verdicts = new Map<string, string>();
    for (const [address, policies] of this.#selected[direction]) {
      const name = `${direction}-pods-${shortHash(policies.toSorted().join())}`;
      if (!this.#chains.has(name))
        this.#chains.set(name, [...policies.toSorted().map((chain) => `jump ${chain}`), 'drop']);
      verdicts.set(address, `goto ${name}`);
    }
    return verdicts;
  }
  // #endregion

  #allow(direction: Direction, namespace: string, rule: PolicyRule): string[] {
    const { peers, ports } = rule;
    const byPeer =
      peers.length === 0 ? [''] : peers.flatMap((peer) => this.#peerMatch(direction, namespace, peer));
    const byPort = ports.length === 0 ? [''] : ports.map((port) => this.#portMatch(port));
    const matches = byPeer.flatMap((peer) => byPort.map((port) => `${peer}${port}`));
    if (direction === 'egress') matches.push(...this.#socketMatch(namespace, rule));
    return matches.map((match) => `${match}accept`);
  }

  #socketMatch(namespace: string, rule: PolicyRule): string[] {
    const sockets = this.#model.socketsAllowedBy(namespace, rule);
    if (sockets.length === 0) return [];
    const name = `sockets-${shortHash(JSON.stringify([namespace, rule]))}`;
    const keys = sockets.map((socket) => `${socket.address} . ${portKey(socket)}`);
    this.#sets.set(name, setOfKeys(`${this.#type} . inet_proto . inet_service`, keys));
    return [`${this.#ip} daddr . meta l4proto . th dport @${name} `];
  }

  #peerMatch(direction: Direction, namespace: string, peer: DeepReadonly<Peer>): string[] {
    const field = direction === 'ingress' ? 'saddr' : 'daddr';
    if (peer.ipBlock !== undefined) {
      const { cidr, except = [] } = peer.ipBlock;
      // An ipBlock of the other IP family cannot match any connection in this table.
      if (ipFamilyOf(cidr) !== this.#model.family) return [];
      const but = except.length === 0 ? '' : `${this.#ip} ${field} != { ${except.join(', ')} } `;
      return [`${this.#ip} ${field} ${cidr} ${but}`];
    }
    const selectors = [direction, peer.namespaceSelector ?? namespace, peer.podSelector ?? {}];
    const name = `peers-${shortHash(JSON.stringify(selectors))}`;
    if (!this.#sets.has(name)) {
      const addresses = this.#model.addressesOf(namespace, peer, direction);
      this.#sets.set(name, setOfKeys(this.#type, addresses));
    }
    const match = `${this.#ip} ${field} @${name} `;
    const hasNodes = this.#model.nodeAddresses.some((node) => this.#sets.get(name)?.elements.has(node));
    // Cluster DNS only connects to pods that are DNS servers themselves.
    const isDns = direction === 'ingress' && this.#model.selectsBuiltIn(namespace, peer, DNS_LABELS);
    const fromDns = isDns ? [`${this.#ip} saddr @dns-servers th dport 53 `] : [];
    if (!hasNodes) return [match, ...fromDns];
    // The ingress controller connects to the pod's own address. What comes from a node to a host port or a
    // node port here is another client, such as a masqueraded pod.
    return [`${match}${this.#ip} saddr != @nodes `, `${match}ct status & dnat == 0 `, ...fromDns];
  }

  #portMatch({ protocol = 'TCP', port, endPort }: DeepReadonly<PolicyPort>): string {
    const kind = protocol.toLowerCase();
    if (port === undefined) return `meta l4proto ${kind} `;
    if (typeof port === 'number')
      return `meta l4proto ${kind} th dport ${endPort === undefined ? port : `${port}-${endPort}`} `;
    // Match a named port with a set of address and port pairs, because pods may use different numbers for the
    // same name.
    const name = `named-${kind}-${port}`;
    if (!this.#sets.has(name)) {
      const elements = this.#model.portsNamed(protocol, port).map((pair) => pair.join(' . '));
      this.#sets.set(name, setOfKeys(`${this.#type} . inet_service`, elements));
    }
    return `meta l4proto ${kind} ${this.#ip} daddr . th dport @${name} `;
  }
}
