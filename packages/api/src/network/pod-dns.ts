/** Determines the pod's resolv.conf from its DNS policy. Upstream: `network/dns`. */
import type { DeepReadonly, Pod } from '../index.ts';

type PodObject = DeepReadonly<Pod>;

export interface DnsConfig {
  readonly servers: readonly string[];
  readonly searches: readonly string[];
  readonly options: readonly string[];
}

const SEARCHES_MAX = 32;
const SERVERS_MAX = 3;

export interface NodeDns extends DnsConfig {
  /**
   * True if this configuration differs from the node's resolv.conf. In that case, pods cannot use that file
   * directly.
   */
  readonly isChanged?: boolean;
  /** A server that pods can reach, and that forwards to `servers`. */
  readonly forwarder?: string | undefined;
}

export interface DnsInput {
  readonly pod: PodObject;
  readonly clusterDns: readonly string[];
  readonly clusterDomain: string;
  /** The node's resolv.conf. Pods get its search domains after those of the cluster. */
  readonly nodeDns?: NodeDns | undefined;
}

const NOTHING: NodeDns = { servers: [], searches: [], options: [] };

/** Returns the content of a resolv.conf, with its lines in the order in which containerd writes them. */
export function formatResolvConf({ servers, searches, options }: DnsConfig): string {
  const line = (keyword: string, values: readonly string[]) =>
    values.length === 0 ? '' : `${keyword} ${values.join(' ')}\n`;
  const nameservers = servers.map((server) => line('nameserver', [server])).join('');
  return line('search', searches) + nameservers + line('options', options);
}

/** Parses a resolv.conf file. If there are several `search` lines, the last one wins. */
export function parseResolvConf(text: string): DnsConfig {
  const lines = text.split('\n').map((line) =>
    line
      .replace(/[#;].*/, '')
      .trim()
      .split(/\s+/),
  );
  const valuesOf = (wanted: string) =>
    lines.filter(([word]) => word === wanted).map((words) => words.slice(1));
  return {
    servers: valuesOf('nameserver').flatMap((values) => values.slice(0, 1)),
    searches: (valuesOf('search').at(-1) ?? [])
      .map((domain) => domain.replace(/\.$/, ''))
      .filter((domain) => domain !== ''),
    options: valuesOf('options').flat(),
  };
}

/** Returns the pod's DNS configuration, or undefined if the pod uses the node's resolv.conf unchanged. */
export function podDns({
  pod,
  clusterDns,
  clusterDomain,
  nodeDns = NOTHING,
}: DnsInput): DnsConfig | undefined {
  const { dnsConfig, dnsPolicy = 'ClusterFirst', hostNetwork = false } = pod.spec;
  const isClusterFirst =
    dnsPolicy === 'ClusterFirstWithHostNet' || (dnsPolicy === 'ClusterFirst' && !hostNetwork);
  // An address such as `fe80::1%eth0` names an interface of the node, which a pod does not have.
  const inherited = nodeDns.servers.filter((server) => hostNetwork || !server.includes('%'));
  // Pods cannot reach a name server on the node's loopback address, which is common if the node is itself a
  // container. In that case they use the node's forwarder, or else cluster DNS. Both forward queries to that
  // server.
  const isOutOfReach =
    !hostNetwork && nodeDns.servers.length > 0 && inherited.every((server) => /^(127\.|::1$)/.test(server));
  const { isChanged = false, forwarder, ...ofNode } = nodeDns;
  let base: DnsConfig = { ...ofNode, servers: inherited };
  if (dnsPolicy === 'None') base = NOTHING;
  else if (isClusterFirst && clusterDns.length > 0) {
    const searches = unique([
      ...clusterSearches(pod.metadata.namespace ?? '', clusterDomain),
      ...nodeDns.searches,
    ]);
    base = { servers: clusterDns, searches, options: ['ndots:5'] };
  } else if (isOutOfReach && forwarder !== undefined) base = { ...ofNode, servers: [forwarder] };
  else if (isOutOfReach && clusterDns.length > 0) base = { ...ofNode, servers: clusterDns };
  else if (dnsConfig === undefined && !isChanged && inherited.length === nodeDns.servers.length)
    return undefined;
  if (dnsConfig === undefined) return base;
  const options = (dnsConfig.options ?? []).map(({ name = '', value }) =>
    value === undefined || value === '' ? name : `${name}:${value}`,
  );
  return {
    servers: unique([...base.servers, ...(dnsConfig.nameservers ?? [])]).slice(0, SERVERS_MAX),
    searches: unique([...base.searches, ...(dnsConfig.searches ?? [])]).slice(0, SEARCHES_MAX),
    options: mergeOptions(base.options, options),
  };
}

function clusterSearches(namespace: string, domain: string): string[] {
  return domain === '' ? [] : [`${namespace}.svc.${domain}`, `svc.${domain}`, domain];
}

/**
 * Merges DNS options. An option in the pod's `dnsConfig` replaces the option with the same name from its DNS
 * policy.
 */
function mergeOptions(base: readonly string[], own: readonly string[]): string[] {
  return [...new Map([...base, ...own].map((option) => [option.split(':')[0], option])).values()];
}

function unique(items: readonly string[]): string[] {
  return [...new Set(items)];
}

/** Returns the pod's host name: `spec.hostname` or else the pod's name, truncated to 63 characters. */
export function podHostname(pod: PodObject): string {
  const name = pod.spec.hostname || pod.metadata.name;
  return name.slice(0, 63).replace(/[-.]+$/, '');
}

/**
 * Returns the DNS domain that the pod gets from its headless Service, or undefined if the pod has no
 * subdomain.
 */
export function podDomain(pod: PodObject, domain: string): string | undefined {
  const { subdomain } = pod.spec;
  return subdomain === undefined || subdomain === ''
    ? undefined
    : `${subdomain}.${pod.metadata.namespace}.svc.${domain}`;
}
