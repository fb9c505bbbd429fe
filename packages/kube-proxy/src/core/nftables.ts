/**
 * Compiles Services and their endpoints to nftables rules. This file only produces the rules as text; it does
 * not load them into the kernel. The first packet of a connection takes this path:
 *
 *   nat-prerouting, nat-output  hooks for packets from pods or other machines, and from this node itself
 *   services                    looks up the destination in the map service-ips or service-nodeports
 *   service-NAME                for a cluster IP: picks an endpoint, and makes it the destination (DNAT)
 *   external-NAME               the same for a node port, an external IP or a load balancer
 *   nat-postrouting             masquerades the packet if an earlier rule has marked it
 *
 * To masquerade is to replace the source address with the node's, so that replies return through this node,
 * which reverses the DNAT. Connections to a port without endpoints end in the `refuse` chain.
 *
 * In Kubernetes: `syncProxyRules` in pkg/proxy/nftables/proxier.go.
 */
import { createHash } from 'node:crypto';
import { distinctTargets, dropsInternal, type ServicePort, type Target } from '@kubelab/api/service-ports';
import { hostPort, type IpFamily } from '@kubelab/component-base/ip';
import type { NodePortAddresses } from './node-port-addresses.ts';
import type { MapSpec, RuleSet } from './ruleset.ts';

/** The same table name as upstream. */
export const TABLE = 'ip kube-proxy';
export const TABLES = { IPv4: TABLE, IPv6: 'ip6 kube-proxy' } as const;

export interface ProxySettings extends NodePortAddresses {
  /** The family of the CIDRs; IPv4 by default. */
  readonly family?: IpFamily | undefined;
  readonly clusterCidr: string;
  readonly serviceCidr: string;
  /**
   * True if traffic between two pods on this node bypasses nftables, because br_netfilter is missing. Service
   * connections between such pods are then masqueraded, because their replies would otherwise miss the
   * reverse NAT.
   */
  readonly bridgeBypass: boolean;
  /** True if the feature gate `KubeProxyNFTablesLocalhostNodePorts` is off. */
  readonly closesLocalhost?: boolean;
}

/** The mark that upstream uses for masquerading. */
const MARK = '0x4000';
/** Marks a packet, so that `postrouting` masquerades it. */
export const MASQUERADE = `meta mark set meta mark or ${MARK}`;

/** Returns the nftables keywords for an address family. */
export function keywordsOf({ family }: Pick<ProxySettings, 'family'>) {
  return family === 'IPv6' ? { ip: 'ip6', type: 'ipv6_addr' } : { ip: 'ip', type: 'ipv4_addr' };
}

/** The rules of one port of a Service. */
export interface PortRules {
  readonly chains: ReadonlyMap<string, readonly string[]>;
  readonly sets: ReadonlyMap<string, string>;
  /** Elements for the map `service-ips`: an address, protocol and port, and the verdict, such as `goto`. */
  readonly byAddress: readonly (readonly [string, string])[];
  /** Elements for the map `service-nodeports`: a protocol and port, and the verdict. */
  readonly byNodePort: readonly (readonly [string, string])[];
  readonly refusedAddresses: readonly string[];
  readonly refusedNodePorts: readonly string[];
  readonly endpoints: readonly string[];
}

/** Returns the whole rule set: the base chains, and the chains and map elements of each Service port. */
export function compileRules(ports: readonly ServicePort[], settings: ProxySettings): RuleSet {
  const chains = new Map<string, readonly string[]>(baseChains(settings));
  const sets = new Map<string, string>();
  const byAddress = new Map<string, string>();
  const byNodePort = new Map<string, string>();
  const refusedAddresses = new Map<string, string>();
  const refusedNodePorts = new Map<string, string>();
  const hairpinPairs = new Map<string, string>();

  for (const port of ports) {
    const rules = cachedPortRules(port, settings);
    for (const [name, chain] of rules.chains) chains.set(name, chain);
    for (const [name, definition] of rules.sets) sets.set(name, definition);
    for (const [key, verdict] of rules.byAddress) byAddress.set(key, verdict);
    for (const [key, verdict] of rules.byNodePort) byNodePort.set(key, verdict);
    for (const key of rules.refusedAddresses) refusedAddresses.set(key, commentOf(port));
    for (const key of rules.refusedNodePorts) refusedNodePorts.set(key, commentOf(port));
    for (const address of rules.endpoints) hairpinPairs.set(`${address} . ${address}`, '');
  }

  const { type } = keywordsOf(settings);
  const byAddressType = `${type} . inet_proto . inet_service`;
  const byPortType = 'inet_proto . inet_service';
  const maps = new Map<string, MapSpec>([
    ['service-ips', { kind: 'map', type: `${byAddressType} : verdict`, elements: byAddress }],
    ['service-nodeports', { kind: 'map', type: `${byPortType} : verdict`, elements: byNodePort }],
    ['no-endpoint-services', { kind: 'set', type: byAddressType, elements: refusedAddresses }],
    ['itself', { kind: 'set', type: `${type} . ${type}`, elements: hairpinPairs }],
    ['no-endpoint-nodeports', { kind: 'set', type: byPortType, elements: refusedNodePorts }],
  ]);
  return { chains, sets, maps };
}

/** Caches the compiled rules of each port, so that unchanged ports are not recompiled. */
const rulesCache = new WeakMap<
  ServicePort,
  { readonly settings: ProxySettings; readonly rules: PortRules }
>();

export function cachedPortRules(port: ServicePort, settings: ProxySettings): PortRules {
  const cached = rulesCache.get(port);
  if (cached?.settings === settings) return cached.rules;

  const rules = compilePort(port, settings);
  rulesCache.set(port, { settings, rules });
  return rules;
}

/**
 * Compiles one Service port. Its endpoints (targets) come in three lists, because traffic policies can limit
 * them to this node: `internal` for the cluster IP, and `external` for outside clients. `everywhere` ignores
 * the policies, and serves pods and this node when they connect to an external address or a node port.
 */
function compilePort(port: ServicePort, settings: ProxySettings): PortRules {
  const chains = new Map<string, readonly string[]>();
  const sets = new Map<string, string>();
  const byAddress: [string, string][] = [];
  const byNodePort: [string, string][] = [];
  const refusedAddresses: string[] = [];
  const refusedNodePorts: string[] = [];

  const name = chainName(port);
  const targets = distinctTargets([...port.internal, ...port.external, ...port.everywhere]);
  for (const target of targets) addAffinityChain(chains, sets, name, target, port, settings);

  // The cluster IP.
  const key = `${port.protocol} . ${port.port}`;
  if (port.internal.length > 0) chains.set(`service-${name}`, clusterIpRules(port, name, settings));
  for (const address of port.addresses) {
    if (port.internal.length > 0) byAddress.push([`${address} . ${key}`, `goto service-${name}`]);
    else if (dropsInternal(port)) byAddress.push([`${address} . ${key}`, `${commentOf(port)} : drop`]);
    else refusedAddresses.push(`${address} . ${key}`);
  }

  // External IPs and load balancer addresses.
  const hasEndpoints = port.everywhere.length > 0;
  if (hasEndpoints && (port.externalAddresses.length > 0 || port.nodePort !== undefined))
    addExternalChains(chains, name, port, settings);
  for (const address of port.externalAddresses) {
    const hasSourceRanges = port.guardedAddresses?.includes(address) === true;
    if (hasEndpoints)
      byAddress.push([`${address} . ${key}`, `goto ${hasSourceRanges ? 'firewall' : 'external'}-${name}`]);
    else refusedAddresses.push(`${address} . ${key}`);
  }

  // The node port.
  if (port.nodePort !== undefined) {
    const nodeKey = `${port.protocol} . ${port.nodePort}`;
    if (hasEndpoints) byNodePort.push([nodeKey, `goto external-${name}`]);
    else refusedNodePorts.push(nodeKey);
  }

  const endpoints = targets.map(({ address }) => address);
  return { chains, sets, byAddress, byNodePort, refusedAddresses, refusedNodePorts, endpoints };
}

/** Returns the chains that exist regardless of the Services. */
function baseChains(settings: ProxySettings): [string, string[]][] {
  const { ip } = keywordsOf(settings);
  return [
    [
      'services',
      [
        `${ip} daddr . meta l4proto . th dport vmap @service-ips`,
        `${nodePortMatch(settings)} meta l4proto . th dport vmap @service-nodeports`,
      ],
    ],
    [
      'refuse',
      [
        // Refuse connections immediately if the Service has no endpoints, or if the destination is an
        // unassigned address in the Service CIDR.
        `${ip} daddr . meta l4proto . th dport @no-endpoint-services reject`,
        `${nodePortMatch(settings)} meta l4proto . th dport @no-endpoint-nodeports reject`,
        `${ip} daddr ${settings.serviceCidr} reject`,
      ],
    ],
    // Services come before the host ports of a CNI plugin, which match load balancer addresses too.
    ['nat-prerouting', ['type nat hook prerouting priority -101;', 'jump services']],
    ['nat-output', ['type nat hook output priority -101;', 'jump services']],
    // A node with a hostNetwork endpoint also connects to itself directly. That is not hairpin traffic.
    ['nat-postrouting', postrouting(settings, 'ct status dnat ')],
    ...filterChains,
  ];
}

/** Matches the addresses on which the kernel serves node ports. It can route 127.0.0.1, but not `::1`. */
function nodePortMatch({ family, nodePortRanges, closesLocalhost }: ProxySettings): string {
  const { ip } = keywordsOf({ family });
  return [
    'fib daddr type local',
    ...(nodePortRanges === undefined ? [] : [`${ip} daddr { ${nodePortRanges.join(', ')} }`]),
    ...(family === 'IPv6' ? ['ip6 daddr != ::1'] : closesLocalhost ? ['ip daddr != 127.0.0.0/8'] : []),
  ].join(' ');
}

/**
 * Returns the rules that masquerade marked packets and hairpin packets. Hairpin packets are matched with the
 * set named `itself`, and with `hairpinMatch`, a further condition that IPVS mode leaves out.
 */
export function postrouting(settings: ProxySettings, hairpinMatch = ''): string[] {
  const { ip } = keywordsOf(settings);
  return [
    'type nat hook postrouting priority 100;',
    // Masquerade hairpin traffic: a pod that reaches itself through a Service would drop packets from its own
    // address.
    `${hairpinMatch}${ip} saddr . ${ip} daddr @itself masquerade fully-random`,
    `meta mark and ${MARK} == 0 return`,
    `meta mark set meta mark and 0xffffbfff`,
    'masquerade fully-random',
  ];
}

/** Base chains that send every new connection through the `refuse` chain. */
export const filterChains: readonly [string, string[]][] = [
  ['filter-input', ['type filter hook input priority -110;', 'ct state new jump refuse']],
  ['filter-forward', ['type filter hook forward priority -110;', 'ct state new jump refuse']],
  ['filter-output', ['type filter hook output priority -90;', 'ct state new jump refuse']],
];

/**
 * Returns the rules for a Service port's cluster IP. Connections from outside the pod network are
 * masqueraded, so that replies return through this node.
 */
function clusterIpRules(port: ServicePort, name: string, settings: ProxySettings): string[] {
  const { ip } = keywordsOf(settings);
  return [
    `${ip} saddr != ${settings.clusterCidr} ${MASQUERADE}`,
    ...balancingRules(port.internal, name, port, settings),
  ];
}

/**
 * Adds the rules for node ports, external IPs and load balancer addresses. With externalTrafficPolicy Local,
 * clients outside the cluster only reach this node's endpoints, while pods and the node itself reach all
 * endpoints, as in upstream. Without a local endpoint, packets from outside clients are dropped, so that a
 * load balancer tries another node.
 */
function addExternalChains(
  chains: Map<string, readonly string[]>,
  name: string,
  port: ServicePort,
  settings: ProxySettings,
): void {
  const { ip } = keywordsOf(settings);

  // loadBalancerSourceRanges
  if (port.sourceRanges !== undefined)
    chains.set(`firewall-${name}`, [
      `${ip} saddr { ${port.sourceRanges.join(', ')} } goto external-${name}`,
      'drop',
    ]);

  // externalTrafficPolicy: Cluster
  if (!port.keepsSource) {
    chains.set(`external-${name}`, [MASQUERADE, ...balancingRules(port.external, name, port, settings)]);
    return;
  }

  // externalTrafficPolicy: Local
  chains.set(`cluster-${name}`, balancingRules(port.everywhere, name, port, settings));
  chains.set(`external-${name}`, [
    `${ip} saddr ${settings.clusterCidr} goto cluster-${name}`,
    `fib saddr type local ${MASQUERADE}`,
    `fib saddr type local goto cluster-${name}`,
    ...(port.external.length > 0 ? balancingRules(port.external, name, port, settings) : ['drop']),
  ]);
}

/**
 * Returns rules that distribute connections evenly at random. With session affinity, each endpoint has a
 * chain that remembers its clients. Without affinity, one rule lists all addresses. This keeps the number of
 * chains low, which matters because nft reads all chains before every change.
 */
function balancingRules(
  targets: readonly Target[],
  name: string,
  { affinitySeconds, protocol }: ServicePort,
  settings: ProxySettings,
): string[] {
  const { ip } = keywordsOf(settings);
  if (affinitySeconds === undefined)
    return [...bridgeBypassRules(settings), randomDnatRule(targets, protocol, ip)];

  const returningClients = targets.map(
    (target) =>
      `${ip} saddr @${affinitySet(name, target, affinitySeconds)} goto ${targetChain(name, target)}`,
  );
  const choices = targets.map((target, i) => `${i} : goto ${targetChain(name, target)}`);
  return [...returningClients, `numgen random mod ${targets.length} vmap { ${choices.join(', ')} }`];
}

// #region packet-rule
/** Returns the rule that picks a random pod for a new connection and makes it the destination (DNAT). */
function randomDnatRule(targets: readonly Target[], protocol: string, ip: string): string {
  const randomIndex = `numgen random mod ${targets.length}`;
  const pods = targets.map(({ address, port }, number) => `${number} : ${address} . ${port}`);
  return `meta l4proto ${protocol} dnat ${ip} to ${randomIndex} map { ${pods.join(', ')} }`;
}
// #endregion

/** With session affinity, adds a chain that remembers the client in a set and sends it to this endpoint. */
function addAffinityChain(
  chains: Map<string, readonly string[]>,
  sets: Map<string, string>,
  name: string,
  target: Target,
  { affinitySeconds, protocol }: ServicePort,
  settings: ProxySettings,
): void {
  if (affinitySeconds === undefined) return;
  const { ip, type } = keywordsOf(settings);

  const set = affinitySet(name, target, affinitySeconds);
  sets.set(set, `type ${type}; flags dynamic,timeout; timeout ${affinitySeconds}s;`);

  chains.set(targetChain(name, target), [
    ...bridgeBypassRules(settings),
    `update @${set} { ${ip} saddr }`,
    `meta l4proto ${protocol} dnat to ${hostPort(target.address, target.port)}`,
  ]);
}

function bridgeBypassRules(settings: ProxySettings): string[] {
  return settings.bridgeBypass
    ? [`${keywordsOf(settings).ip} saddr ${settings.clusterCidr} ${MASQUERADE}`]
    : [];
}

/** Returns the name by which upstream's rules refer to a Service port, such as `default/web:http`. */
export function portName({ id }: ServicePort): string {
  return id.replace(/:?(\/\w+\/\d+)?$/, '');
}

/** Names the Service on an element of a set. nftables limits comments to 128 characters. */
export function commentOf(port: ServicePort): string {
  return `comment "${portName(port).slice(0, 128)}"`;
}

/**
 * Returns a name such as `1f0c…-default/web/tcp/http`, with room for an endpoint within the limit of 255
 * characters.
 */
function chainName(port: ServicePort): string {
  const [service, name = ''] = portName(port).split(':');
  return `${shortHash(port.id)}-${service}/${port.protocol}/${name}`.slice(0, 180);
}

function targetChain(name: string, { address, port }: Target): string {
  return `endpoint-${name}__${addressForName(address)}/${port}`;
}

/**
 * Returns the name of an endpoint's session affinity set. The name includes the timeout, because the timeout
 * cannot be changed while the set is in use.
 */
function affinitySet(name: string, { address, port }: Target, seconds: number): string {
  return `affinity-${name}__${addressForName(address)}/${port}-${seconds}s`;
}

/** Replaces the colons in an address with dots, because nftables names cannot contain colons. */
function addressForName(address: string): string {
  return address.replaceAll(':', '.');
}

/**
 * Returns a 40-bit hash for use in chain names, whose length is limited. That is enough for the Services of
 * one cluster.
 */
export function shortHash(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 10);
}
