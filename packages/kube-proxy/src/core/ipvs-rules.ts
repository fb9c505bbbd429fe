import { addressOf, type IpvsSettings, type VirtualServer } from './ipvs.ts';
import { commentOf, filterChains, MASQUERADE, postrouting, keywordsOf } from './nftables.ts';
import { type MapSpec, type RuleSet, setOfKeys } from './ruleset.ts';
import { dropsInternal, isWithin } from '@kubelab/api/service-ports';

export const IPVS_TABLES = { IPv4: 'ip kube-ipvs', IPv6: 'ip6 kube-ipvs' } as const;

/**
 * Compiles the nftables rules that IPVS mode needs, because IPVS itself only chooses the endpoint. The rules
 * masquerade, enforce source ranges, and refuse connections that match no virtual server. Only the source
 * range rules grow with the number of Services. Upstream uses iptables and ipsets for this.
 */
export function compileIpvsRules(
  servers: readonly VirtualServer[],
  bound: ReadonlySet<string>,
  settings: IpvsSettings,
): RuleSet {
  const { clusterCidr, serviceCidr, nodeNetworks, bridgeBypass } = settings;
  const { ip, type } = keywordsOf(settings);
  const destination = `${ip} daddr . meta l4proto . th dport`;
  const keyOf = ({ address, service, port }: VirtualServer) => `${address} . ${service.protocol} . ${port}`;
  const setOf = (some: readonly VirtualServer[]): MapSpec => ({
    kind: 'set',
    type: `${type} . inet_proto . inet_service`,
    elements: new Map(some.map((server) => [keyOf(server), commentOf(server.service)])),
  });
  const internal = servers.filter(({ kind }) => kind === 'cluster-ip');
  const external = servers.filter(({ kind }) => kind !== 'cluster-ip');
  const isElsewhere = ({ service, targets }: VirtualServer) =>
    service.external.length === 0 && targets.length > 0;
  const endpoints = servers.flatMap(({ targets }) => targets.map(({ address }) => `${address} . ${address}`));
  const guarded = external.flatMap((server) => {
    const { guardedAddresses, sourceRanges: ranges = [] } = server.service;
    const isGuarded = server.kind === 'external' && guardedAddresses?.includes(server.address) === true;
    return isGuarded ? [{ match: `${destination} { ${keyOf(server)} }`, ranges }] : [];
  });
  const prerouting = [
    'type nat hook prerouting priority -100;',
    `${destination} @dropped-cluster-ips drop`,
    ...guarded.map(({ match, ranges }) => `${match} ${ip} saddr != { ${ranges.join(', ')} } drop`),
    // With externalTrafficPolicy Local, clients outside the cluster do not reach endpoints of other nodes.
    `${ip} saddr != ${clusterCidr} ${destination} @no-local-endpoints drop`,
    `${ip} saddr != ${clusterCidr} ${destination} @cluster-ips ${MASQUERADE}`,
    `${destination} @masqueraded ${MASQUERADE}`,
    ...(bridgeBypass ? [`${ip} saddr ${clusterCidr} ${destination} @virtual-servers ${MASQUERADE}`] : []),
  ];
  // Connections from the node itself have the Service's address as their source. Source ranges are therefore
  // checked against the node's addresses instead. These connections are also masqueraded, so that replies
  // return to the node.
  const output = [
    'type nat hook output priority -100;',
    `${destination} @dropped-cluster-ips drop`,
    ...guarded
      .filter(({ ranges }) => !nodeNetworks.some((network) => isWithin(ranges, addressOf(network))))
      .map(({ match }) => `${match} drop`),
    `${destination} @virtual-servers ${MASQUERADE}`,
  ];
  // Reject traffic to a Service address that matches no virtual server. The address is bound to the node, so
  // the node's own servers would otherwise answer.
  const refuse = [
    `${destination} @virtual-servers return`,
    `${ip} daddr @bound-addresses reject`,
    `${ip} daddr ${serviceCidr} reject`,
  ];
  return {
    chains: new Map([
      ['nat-prerouting', prerouting],
      ['nat-output', output],
      ['nat-postrouting', postrouting(settings)],
      ['refuse', refuse],
      ...filterChains,
    ]),
    sets: new Map(),
    maps: new Map([
      ['virtual-servers', setOf(servers)],
      ['cluster-ips', setOf(internal)],
      ['dropped-cluster-ips', setOf(internal.filter(({ service }) => dropsInternal(service)))],
      ['masqueraded', setOf(external.filter(({ service }) => !service.keepsSource))],
      ['no-local-endpoints', setOf(external.filter(isElsewhere))],
      ['bound-addresses', setOfKeys(type, [...bound])],
      ['itself', setOfKeys(`${type} . ${type}`, endpoints)],
    ]),
  };
}
