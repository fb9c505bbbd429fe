/** Validates a Corefile as CoreDNS does, and describes what each of its server blocks serves. Pure. */
import { parseIp } from '@kubelab/component-base/ip';
import { domainsOfZone, isImport, type NamesConfig, namesConfig } from '@kubelab/api/corefile';
import { type Line, readCorefile } from '@kubelab/api/corefile-syntax';

export interface ServerBlock {
  readonly zones: readonly { readonly domain: string; readonly port: number }[];
  /** The block's plugins by name. */
  readonly plugins: ReadonlyMap<string, Line>;
  readonly names: NamesConfig;
  /** The domains under which the `kubernetes` plugin serves the cluster's names, including the reverse zones. */
  readonly clusterDomains: readonly string[];
  readonly ttl: number;
  /** The domains in which names without a `hosts` entry fail, because the plugin lacks `fallthrough`. */
  readonly closedDomains: readonly string[];
  /** The resolv.conf files that `forward` names. */
  readonly resolvFiles: readonly string[];
  /** One message for each setting that CoreDNS accepts but this server ignores. */
  readonly notices: readonly string[];
}

const wordsOf = (text: string) => text.split(/\s+/);

/** The plugins that this server implements, with the options that it implements and those that it ignores. */
const PLUGINS: ReadonlyMap<string, readonly [implemented: string, ignored: string]> = new Map([
  ['cache', ['disable', 'success denial prefetch serve_stale servfail keepttl']],
  ['errors', ['', 'consolidate stacktrace']],
  [
    'forward',
    [
      'max_concurrent',
      `except force_tcp prefer_udp expire max_age max_idle_conns max_fails max_connect_attempts tls tls_servername policy health_check next
      failfast_all_unhealthy_upstreams failover`,
    ],
  ],
  ['health', ['lameduck', '']],
  ['hosts', ['fallthrough', 'ttl no_reverse reload']],
  [
    'kubernetes',
    [
      'pods fallthrough ttl',
      `endpoint tls kubeconfig apiserver_qps apiserver_burst apiserver_max_inflight namespaces namespace_labels labels endpoint_pod_names
      noendpoints ignore multicluster startup_timeout`,
    ],
  ],
  ['loadbalance', ['', 'reload prefer']],
  ['log', ['', 'class']],
  ['loop', ['', '']],
  ['prometheus', ['', '']],
  ['ready', ['', 'monitor']],
  ['reload', ['', '']],
]);

/** The other plugins of CoreDNS. */
const IGNORED_PLUGINS =
  wordsOf(`any auto autopath azure bind bufsize cancel chaos clouddns debug dns64 dnssec dnstap erratic etcd file geoip
  grpc grpc_server header https https3 import k8s_external local metadata minimal multisocket nomad nsid on pprof proxyproto quic rewrite
  root route53 secondary sign template timeouts tls trace transfer tsig view whoami`);

/** The default of the `kubernetes` plugin. */
const TTL_SECONDS = 5;

/** Throws an error with CoreDNS's message if the Corefile at `path` is invalid. */
export function serverBlocks(
  text: string,
  path: string,
  isFile: (path: string) => boolean,
  env: NodeJS.Dict<string> = {},
): ServerBlock[] {
  const { blocks, problem } = readCorefile(text, env);
  const at = ({ number }: { readonly number: number }) => `${path}:${number}`;
  if (problem !== undefined) throw new Error(`${at(problem)} - ${problem.message}`);
  const servers = blocks.map((server) =>
    serverBlock(
      server,
      server.block.flatMap((line) => checkPlugin(line, at, isFile)),
    ),
  );
  if (blocks.every(isImport)) throw new Error(`${path} has no server block`);
  const seen = new Set<string>();
  for (const { domain, port } of servers.flatMap(({ zones }) => zones)) {
    const zone = `dns://${domain === '.' ? '' : domain}.:${port}`;
    if (seen.has(zone)) throw new Error(`cannot serve ${zone} - it is already defined`);
    seen.add(zone);
  }
  return servers;
}

/** Throws if the plugin's line is invalid. Returns a notice for each part that has no effect. */
function checkPlugin(line: Line, at: (line: Line) => string, isFile: (path: string) => boolean): string[] {
  const [name = '{', ...args] = line.words;
  const failure = (message: string) => new Error(`plugin/${name}: ${message}`);
  if (name === 'acl') throw failure('kubelab cannot enforce access rules');
  if (IGNORED_PLUGINS.includes(name)) return [`the plugin ${name} is not supported`];
  const [implemented, ignored = ''] = PLUGINS.get(name) ?? [];
  if (implemented === undefined)
    throw new Error(`${at(line)} - Error during parsing: Unknown directive '${name}'`);
  if (name === 'forward') {
    if (args.length < 2)
      throw failure(
        `${at(line)} - Error during parsing: Wrong argument count or unexpected line ending after '${line.words.at(-1)}'`,
      );
    const wrong = args.slice(1).find((server) => !isAddress(server) && !isFile(server));
    if (wrong !== undefined) throw failure(`not an IP address or file: "${wrong}"`);
  }
  return line.block.flatMap((option) => {
    const [key = '{', value] = option.words;
    const isHostEntry = name === 'hosts' && value !== undefined && !wordsOf(ignored).includes(key);
    const isOtherPodMode = key === 'pods' && value !== 'insecure';
    if (isOtherPodMode || wordsOf(ignored).includes(key))
      return [`the option "${option.words.join(' ')}" of ${name} is not supported`];
    if (isHostEntry || wordsOf(implemented).includes(key)) return [];
    throw failure(`${at(option)} - Error during parsing: unknown property '${key}'`);
  });
}

function isAddress(server: string): boolean {
  const place = server.replace(/^\w+:\/\//, '');
  return [place, place.replace(/^\[?(.*?)\]?:\d+$/, '$1')].some((text) => parseIp(text) !== undefined);
}

function serverBlock(server: Line, notices: readonly string[]): ServerBlock {
  const plugins = new Map(server.block.map((line) => [line.words[0] ?? '', line]));
  const zones = (isImport(server) ? [] : server.words).flatMap((zone) =>
    domainsOfZone(zone).map((domain) => ({ domain, port: Number(/:(\d+)$/.exec(zone)?.[1] ?? 53) })),
  );
  /** Returns the domains that follow the first `skipped` words of a plugin's line. The default is the block's own zones. */
  const domainsOf = (line: Line | undefined, skipped: number) => {
    if (line === undefined) return [];
    const named = line.words.slice(skipped).flatMap(domainsOfZone);
    return named.length > 0 ? named : zones.map(({ domain }) => domain);
  };
  const [kubernetes, hosts] = [plugins.get('kubernetes'), plugins.get('hosts')];
  const names = namesConfig([server]);
  const ttl = Number(optionOf(kubernetes, 'ttl')?.[0]);
  return {
    zones,
    plugins,
    names,
    clusterDomains: domainsOf(kubernetes, 1),
    ttl: Number.isInteger(ttl) && ttl >= 0 ? ttl : TTL_SECONDS,
    closedDomains: optionOf(hosts, 'fallthrough') === undefined ? domainsOf(hosts, 2) : [],
    resolvFiles: server.block.flatMap(({ words: [name, , ...to] }) =>
      name === 'forward' ? to.filter((each) => !isAddress(each)) : [],
    ),
    notices: [
      ...new Set([...notices, ...names.notices.filter((notice) => !/^the (plugin|option) /.test(notice))]),
    ],
  };
}

/** Returns the arguments of a plugin's option, or undefined if the option is absent. */
export function optionOf(plugin: Line | undefined, name: string): readonly string[] | undefined {
  return plugin?.block.find(({ words }) => words[0] === name)?.words.slice(1);
}
