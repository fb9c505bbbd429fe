/**
 * Summarizes a Corefile's `hosts`, `forward` and `cache` for tools that predict answers, and compares zones.
 * Pure.
 */
import { type IpNetwork, parseIp, parseNetwork } from '@kubelab/component-base/ip';
import { type Line, readCorefile } from './corefile-syntax.ts';

export interface NamesConfig {
  /** The addresses from the `hosts` plugin, keyed by lowercase name. */
  readonly hosts: ReadonlyMap<string, readonly string[]>;
  /** Domains with their own servers, the most specific first. `.` stands for all other names. */
  readonly forwards: readonly Forward[];
  /** The maximum time for which an answer is cached; 0 disables the cache. */
  readonly cacheSeconds: number;
  /** One message for each other setting that may change an answer. */
  readonly notices: readonly string[];
}

export interface Forward {
  readonly domain: string;
  /** For example `10.0.0.1` or `10.0.0.1:5353`; empty for the host's DNS servers. */
  readonly servers: readonly string[];
}

/** The default matches `cache 30` in kubeadm's Corefile. */
const CACHE_SECONDS = 30;

/** Plugins that do not change which addresses a name has. */
const IMPLIED = new Set('errors health ready kubernetes prometheus log loop reload loadbalance'.split(' '));
/**
 * Matches the plugin options in kubeadm's default Corefile. These are not reported as unsupported, so that
 * notices only concern a user's own edits.
 */
const USUAL_OPTIONS =
  /^(pods insecure|fallthrough( in-addr\.arpa| ip6\.arpa)*|ttl 30|max_concurrent \d+|disable \S+ \S+|lameduck \S+)$/;

/**
 * Parses a Corefile. If `clusterDomain` is set, the notices also report settings that conflict with the
 * server's built-in behaviour.
 */
export function parseCorefile(text: string, clusterDomain?: string): NamesConfig {
  return namesConfig(readCorefile(text).blocks, clusterDomain);
}

export function namesConfig(blocks: readonly Line[], clusterDomain?: string): NamesConfig {
  const hosts = new Map<string, string[]>();
  const forwards = new Map<string, readonly string[]>();
  const notices: string[] = [];
  let cacheSeconds = 0;
  for (const server of blocks) {
    if (isImport(server)) notices.push(`importing files is not supported: ${server.words.join(' ')}`);
    const zones = server.words.flatMap(domainsOfZone);
    for (const { words, block } of server.block) {
      const [plugin = '', ...args] = words;
      for (const option of plugin === 'hosts' ? [] : block.map((line) => line.words.join(' ')))
        if (isKnown(plugin) && !USUAL_OPTIONS.test(option))
          notices.push(`the option "${option}" of ${plugin} is not supported`);
      if (plugin === 'hosts') {
        if (args.length > 0) notices.push(`hosts does not support files: ${args.join(' ')}`);
        if (!block.some((entry) => entry.words[0] === 'fallthrough'))
          notices.push('hosts has no fallthrough, so other names may fail');
        for (const entry of block) addHost(hosts, entry.words);
      } else if (plugin === 'forward' || plugin === 'proxy') {
        const [from = '.', ...to] = args;
        const servers = to.flatMap((server_) => serverOf(server_, notices));
        const domains = domainsOfZone(from);
        for (const zone of domains[0] === '.' ? zones : domains) forwards.set(zone, servers);
      } else if (plugin === 'cache') {
        const seconds = Number(args[0] ?? CACHE_SECONDS);
        cacheSeconds = Math.max(cacheSeconds, Number.isFinite(seconds) ? seconds : CACHE_SECONDS);
      } else if (!IMPLIED.has(plugin)) notices.push(`the plugin ${plugin} is not supported`);
    }
  }
  if (clusterDomain !== undefined) notices.push(...fixedBehaviour(blocks, forwards.has('.'), clusterDomain));
  return {
    hosts,
    forwards: [...forwards]
      .map(([domain, servers]) => ({ domain, servers }))
      .toSorted((a, b) => labelCount(b.domain) - labelCount(a.domain)),
    cacheSeconds,
    notices: [...new Set(notices)],
  };
}

export const isImport = ({ words }: Line) => words[0] === 'import';

function isKnown(plugin: string): boolean {
  return IMPLIED.has(plugin) || ['forward', 'proxy', 'cache'].includes(plugin);
}

function fixedBehaviour(servers: readonly Line[], hasForward: boolean, clusterDomain: string): string[] {
  const zones = servers
    .flatMap(({ block }) => block)
    .flatMap(({ words: [plugin, ...args] }) => (plugin === 'kubernetes' ? args.flatMap(domainsOfZone) : []))
    .filter((zone) => !zone.endsWith('.arpa'));
  const isClusterDomain = zones.length > 0 && zones.every((zone) => zone === clusterDomain);
  return [
    ...(isClusterDomain ? [] : [`cluster DNS names are always served, and only under ${clusterDomain}`]),
    ...(hasForward ? [] : ['external names are forwarded even without the forward plugin']),
  ];
}

function addHost(hosts: Map<string, string[]>, [address = '', ...names]: readonly string[]): void {
  if (parseIp(address) === undefined) return; // Skip options such as `fallthrough` and `ttl`.
  for (const name of names) {
    const key = name.toLowerCase().replace(/\.$/, '');
    hosts.set(key, [...(hosts.get(key) ?? []), address]);
  }
}

/**
 * Returns a zone's domains: `example.org` for `example.org:53`, `.` for `.:53`, and reverse zones for a CIDR.
 */
export function domainsOfZone(zone: string): string[] {
  const name = zone
    .toLowerCase()
    .replace(/^dns:\/\//, '')
    .replace(/:\d+$/, '');
  const network = parseNetwork(name);
  if (network !== undefined) return reverseZones(network);
  return [name === '.' || name === '' ? '.' : name.replace(/\.$/, '')];
}

/** A prefix that ends inside a label has one zone for each value of that label. */
function reverseZones({ family, first, prefixBits }: IpNetwork): string[] {
  const [bits, labelBits, radix, suffix] =
    family === 'IPv4' ? [32, 8, 10, 'in-addr.arpa'] : [128, 4, 16, 'ip6.arpa'];
  const length = Math.ceil(prefixBits / labelBits);
  return Array.from({ length: 2 ** (length * labelBits - prefixBits) }, (_, index) => {
    const prefix = (first >> BigInt(bits - length * labelBits)) + BigInt(index);
    const labels = Array.from({ length }, (__, i) =>
      BigInt.asUintN(labelBits, prefix >> BigInt(i * labelBits)),
    );
    return [...labels.map((label) => label.toString(radix)), suffix].join('.');
  });
}

function serverOf(text: string, notices: string[]): string[] {
  if (text.startsWith('/')) return []; // A path to a resolv.conf file means "use the host's DNS servers".
  if (/\{[$%]/.test(text)) {
    notices.push(`${text} is ignored: environment variables need a DNS server that runs in a pod`);
    return [];
  }
  if (/^(tls|grpc|https):\/\//.test(text)) {
    notices.push(`${text} is ignored: only plain DNS is supported`);
    return [];
  }
  return [text.replace(/^dns:\/\//, '')];
}

export function labelCount(domain: string): number {
  return domain === '.' ? 0 : domain.split('.').length;
}

export function isInDomain(name: string, domain: string): boolean {
  const lower = name.toLowerCase().replace(/\.$/, '');
  return domain === '.' || lower === domain || lower.endsWith(`.${domain}`);
}

/** Returns the servers to forward a name to, or undefined if the host's DNS servers should be used. */
export function serversFor({ forwards }: NamesConfig, name: string): readonly string[] | undefined {
  const found = forwards.find(({ domain }) => isInDomain(name, domain));
  return found === undefined || found.servers.length === 0 ? undefined : found.servers;
}
