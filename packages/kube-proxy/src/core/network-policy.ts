import {
  isPodTerminal,
  labelSelectorMatcher,
  type Namespace,
  type NetworkPolicy,
  type Pod,
} from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import { type IpFamily, ipFamilyOf } from '@kubelab/component-base/ip';
import { shortHash, keywordsOf } from './nftables.ts';
import { EMPTY, type MapSpec, type RuleSet, setOfKeys } from './ruleset.ts';

export const POLICY_TABLE = 'ip kube-network-policies';
export const POLICY_TABLES = { IPv4: POLICY_TABLE, IPv6: 'ip6 kube-network-policies' } as const;

export interface PolicyInput {
  readonly policies: readonly DeepReadonly<NetworkPolicy>[];
  readonly pods: readonly DeepReadonly<Pod>[];
  readonly namespaces: readonly DeepReadonly<Namespace>[];
  /** Rules are generated for the pods on this node. All other pods are only peers. */
  readonly nodeName: string;
  /**
   * The cluster DNS addresses. If the DNS server runs directly on the nodes, network policies treat it as if it ran in the usual
   * `kube-dns` pods.
   */
  readonly dnsAddresses: readonly string[];
  /** The addresses of all nodes, from which the ingress controller connects to pods. */
  readonly nodeAddresses: readonly string[];
  /** The IP family of the rules. Absent means IPv4. */
  readonly family?: IpFamily | undefined;
  /** Whether Services use IPVS, whose packets take a different path through the kernel. */
  readonly hasIpvs?: boolean | undefined;
}

/** The standard labels of CoreDNS pods. NetworkPolicies use them to select cluster DNS. */
const DNS_LABELS = { 'k8s-app': 'kube-dns' };
/** The labels that policies use to select the ingress controller, which runs directly on the nodes. */
const INGRESS_LABELS = { 'k8s-app': 'kubelab-ingress' };

type Direction = 'ingress' | 'egress';
type Labels = Readonly<Record<string, string>>;

interface Endpoint {
  readonly namespace: string;
  readonly labels: Labels;
  readonly address: string;
  /** Container ports by name, such as `tcp/http` → 8080. */
  readonly namedPorts: ReadonlyMap<string, number>;
  readonly isLocal: boolean;
}

/**
 * Compiles NetworkPolicies into rules for the pods of one node.
 * Invariants
 *   POLICY-1  if no policy selects a pod for a direction (ingress or egress), the pod has no rule for that direction
 *   POLICY-2  a connection is allowed if at least one policy allows it
 *   POLICY-3  replies on an allowed connection pass, and a pod can always reach itself
 *   POLICY-4  a node can always reach its own pods
 */
export function compilePolicies(input: PolicyInput): RuleSet {
  const compiler = new PolicyCompiler(input);
  for (const policy of input.policies) compiler.add(policy);
  return compiler.rules(input.hasIpvs === true);
}

class PolicyCompiler {
  readonly #family: IpFamily;
  /** The nftables keyword for the IP family (`ip` or `ip6`), and the matching address type. */
  readonly #ip: string;
  readonly #type: string;
  readonly #endpoints: readonly Endpoint[];
  readonly #namespaceLabels: ReadonlyMap<string, Labels>;
  readonly #dnsAddresses: readonly string[];
  readonly #nodeAddresses: readonly string[];
  readonly #chains = new Map<string, readonly string[]>();
  readonly #sets = new Map<string, MapSpec>();
  /** The chains of the policies that select a pod, by the pod's address. */
  readonly #selected = { ingress: new Map<string, string[]>(), egress: new Map<string, string[]>() };

  constructor({ pods, namespaces, nodeName, family = 'IPv4', ...input }: PolicyInput) {
    this.#family = family;
    ({ ip: this.#ip, type: this.#type } = keywordsOf({ family }));
    const ofPods = pods.flatMap((pod) => endpointOf(pod, nodeName, family));
    const isOfFamily = (address: string) => ipFamilyOf(address) === family;
    const dnsAddresses = input.dnsAddresses
      .filter(isOfFamily)
      .filter((address) => !ofPods.some((pod) => pod.address === address));
    this.#nodeAddresses = input.nodeAddresses.filter(isOfFamily);
    const dns = dnsAddresses.map((address) => ({
      namespace: 'kube-system',
      labels: DNS_LABELS,
      address,
      namedPorts: new Map([
        ['udp/dns', 53],
        ['tcp/dns-tcp', 53],
      ]),
      isLocal: false,
    }));
    const ingress = this.#nodeAddresses.map((address) => ({
      namespace: 'kube-system',
      labels: INGRESS_LABELS,
      address,
      namedPorts: new Map<string, number>(),
      isLocal: false,
    }));
    this.#endpoints = [...ofPods, ...dns, ...ingress];
    this.#namespaceLabels = new Map(namespaces.map(({ metadata }) => [metadata.name, metadata.labels ?? {}]));
    this.#dnsAddresses = dnsAddresses;
  }

  add(policy: DeepReadonly<NetworkPolicy>): void {
    const { namespace = '', name } = policy.metadata;
    const selector = labelSelectorMatcher(policy.spec.podSelector ?? {});
    const targets = this.#endpoints.filter(
      (endpoint) => endpoint.isLocal && endpoint.namespace === namespace && selector.matches(endpoint.labels),
    );
    if (targets.length === 0) return;
    for (const direction of directionsOf(policy)) {
      const chain = `${direction}-${shortHash(`${namespace}/${name}`)}`;
      const rules =
        direction === 'ingress'
          ? (policy.spec.ingress ?? []).flatMap(({ from, ports }) =>
              this.#allow('saddr', namespace, from, ports),
            )
          : (policy.spec.egress ?? []).flatMap(({ to, ports }) => this.#allow('daddr', namespace, to, ports));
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
    this.#sets.set('dns-servers', setOfKeys(this.#type, this.#dnsAddresses));
    this.#sets.set('nodes', setOfKeys(this.#type, this.#nodeAddresses));
    const ip = this.#ip;
    const known = ['ct state established,related accept', `${ip} saddr . ${ip} daddr @itself accept`];
    // Always allow neighbour discovery, the IPv6 equivalent of ARP.
    if (this.#family === 'IPv6')
      known.push(
        'icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert, nd-router-solicit, nd-router-advert } accept',
      );
    // Use separate base chains for the sender's egress rules and the receiver's ingress rules. Both must allow a connection, and "accept"
    // only ends the current base chain.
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
    // Apply egress policies to the DNS queries that pods send to this node, because NetworkPolicies assume that cluster DNS runs in pods.
    // All other connections from a pod to its own node are allowed.
    this.#chains.set('to-dns', [
      // IPVS rewrites the destination at priority 99, so this chain must run after that.
      `type filter hook input priority ${hasIpvs ? 110 : -20};`,
      ...known,
      `${ip} daddr @dns-servers meta l4proto { tcp, udp } th dport 53 ${ip} saddr vmap @egress-pods`,
    ]);
    // The ingress controller on this node connects to pods from the node's address. Apply NetworkPolicy ingress rules to these connections,
    // just as to those from ingress controllers on other nodes. The node's other connections to its own pods are always allowed, because
    // they come from the bridge's address or go through a Service. If a CNI plugin uses no bridge, the kubelet's probes may come from the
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
   * Builds the chain for each selected pod and returns the verdicts by pod address. Pods that are selected by the same policies share a
   * chain.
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

  #allow(
    field: 'saddr' | 'daddr',
    namespace: string,
    peers: readonly DeepReadonly<Peer>[] = [],
    ports: readonly DeepReadonly<PolicyPort>[] = [],
  ): string[] {
    const byPeer =
      peers.length === 0 ? [''] : peers.flatMap((peer) => this.#peerMatch(field, namespace, peer));
    const byPort = ports.length === 0 ? [''] : ports.map((port) => this.#portMatch(port));
    return byPeer.flatMap((peer) => byPort.map((port) => `${peer}${port}accept`));
  }

  #peerMatch(field: string, namespace: string, peer: DeepReadonly<Peer>): string[] {
    if (peer.ipBlock !== undefined) {
      const { cidr, except = [] } = peer.ipBlock;
      // An ipBlock of the other IP family cannot match any connection in this table.
      if (ipFamilyOf(cidr) !== this.#family) return [];
      const but = except.length === 0 ? '' : `${this.#ip} ${field} != { ${except.join(', ')} } `;
      return [`${this.#ip} ${field} ${cidr} ${but}`];
    }
    const name = `peers-${shortHash(JSON.stringify([peer.namespaceSelector ?? namespace, peer.podSelector ?? {}]))}`;
    if (!this.#sets.has(name)) {
      const isPeer = this.#peerMatcher(namespace, peer);
      const addresses = this.#endpoints.filter(isPeer).map(({ address }) => address);
      this.#sets.set(name, setOfKeys(this.#type, addresses));
    }
    return [`${this.#ip} ${field} @${name} `];
  }

  #peerMatcher(namespace: string, peer: DeepReadonly<Peer>): (endpoint: Endpoint) => boolean {
    const pods = labelSelectorMatcher(peer.podSelector ?? {});
    if (peer.namespaceSelector === undefined)
      return (endpoint) => endpoint.namespace === namespace && pods.matches(endpoint.labels);
    const namespaces = labelSelectorMatcher(peer.namespaceSelector);
    const chosen = new Set(
      [...this.#namespaceLabels].flatMap(([name, labels]) => (namespaces.matches(labels) ? [name] : [])),
    );
    return (endpoint) => chosen.has(endpoint.namespace) && pods.matches(endpoint.labels);
  }

  #portMatch({ protocol = 'TCP', port, endPort }: DeepReadonly<PolicyPort>): string {
    const kind = protocol.toLowerCase();
    if (port === undefined) return `meta l4proto ${kind} `;
    if (typeof port === 'number')
      return `meta l4proto ${kind} th dport ${endPort === undefined ? port : `${port}-${endPort}`} `;
    // Match a named port with a set of address and port pairs, because pods may use different numbers for the same name.
    const name = `named-${kind}-${port}`;
    if (!this.#sets.has(name)) {
      const elements = this.#endpoints.flatMap(({ address, namedPorts }) => {
        const number = namedPorts.get(`${kind}/${port}`);
        return number === undefined ? [] : [`${address} . ${number}`];
      });
      this.#sets.set(name, setOfKeys(`${this.#type} . inet_service`, elements));
    }
    return `meta l4proto ${kind} ${this.#ip} daddr . th dport @${name} `;
  }
}

type Peer = NonNullable<NonNullable<NetworkPolicy['spec']['ingress']>[number]['from']>[number];
type PolicyPort = NonNullable<NonNullable<NetworkPolicy['spec']['ingress']>[number]['ports']>[number];

function directionsOf({ spec }: DeepReadonly<NetworkPolicy>): Direction[] {
  const types = spec.policyTypes ?? ['Ingress', ...((spec.egress ?? []).length > 0 ? ['Egress'] : [])];
  return (['ingress', 'egress'] as const).filter((direction) =>
    types.some((type) => type.toLowerCase() === direction),
  );
}

/**
 * Returns the pod as a policy endpoint. `hostNetwork` pods are omitted: they share the node's address, so policies do not apply to them.
 */
function endpointOf(pod: DeepReadonly<Pod>, nodeName: string, family: IpFamily): Endpoint[] {
  const { podIP = '', podIPs = [{ ip: podIP }] } = pod.status ?? {};
  const address = podIPs.find(({ ip }) => ip !== '' && ipFamilyOf(ip) === family)?.ip;
  if (pod.spec.hostNetwork === true || address === undefined || isPodTerminal(pod)) return [];
  const namedPorts = new Map(
    pod.spec.containers.flatMap(({ ports = [] }) =>
      ports.flatMap(({ name, protocol = 'TCP', containerPort }) =>
        name === undefined ? [] : [[`${protocol.toLowerCase()}/${name}`, containerPort] as const],
      ),
    ),
  );
  return [
    {
      namespace: pod.metadata.namespace ?? '',
      labels: pod.metadata.labels ?? {},
      address,
      namedPorts,
      isLocal: pod.spec.nodeName === nodeName,
    },
  ];
}
