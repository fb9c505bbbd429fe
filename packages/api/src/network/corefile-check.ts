/**
 * Validates a Corefile's plugins and options as CoreDNS does, and lists those that kubelab's DNS server
 * lacks. The DNS server and the API server's warnings both use it. Pure.
 */
import { parseIp } from '@kubelab/component-base/ip';
import { isImport } from './corefile.ts';
import { type ImportFiles, type Line, readCorefile } from './corefile-syntax.ts';

const wordsOf = (text: string) => text.split(/\s+/);

/** The plugins that kubelab implements, with the options that it implements and those that it ignores. */
const PLUGINS: ReadonlyMap<string, readonly [implemented: string, ignored: string]> = new Map([
  ['cache', ['disable success denial', 'prefetch serve_stale servfail keepttl']],
  ['errors', ['', 'consolidate stacktrace']],
  ['file', ['fallthrough reload upstream', 'reload_by_mtime']],
  [
    'forward',
    [
      'max_concurrent except force_tcp prefer_udp',
      `expire max_age max_idle_conns max_fails max_connect_attempts tls tls_servername policy health_check next
      failfast_all_unhealthy_upstreams failover`,
    ],
  ],
  ['health', ['lameduck', '']],
  ['hosts', ['fallthrough ttl no_reverse reload', '']],
  [
    'kubernetes',
    [
      'pods fallthrough ttl',
      `endpoint tls kubeconfig apiserver_qps apiserver_burst apiserver_max_inflight namespaces namespace_labels
      labels endpoint_pod_names noendpoints ignore multicluster startup_timeout upstream`,
    ],
  ],
  ['loadbalance', ['', 'reload prefer']],
  ['log', ['class', '']],
  ['loop', ['', '']],
  ['prometheus', ['', 'runtime_metrics']],
  ['ready', ['', 'monitor']],
  ['reload', ['', '']],
  ['rewrite', ['name answer', '']],
  ['template', ['match answer additional authority rcode fallthrough upstream', 'ederror']],
]);

/** The other plugins of CoreDNS. */
const IGNORED_PLUGINS = wordsOf(`any auto autopath azure bind bufsize cancel chaos clouddns debug dns64 dnssec
  dnstap erratic etcd geoip grpc grpc_server header https https3 k8s_external local metadata minimal
  multisocket nomad nsid on pprof proxyproto quic root route53 secondary sign timeouts tls trace transfer tsig
  view whoami`);

interface CheckedCorefile {
  readonly blocks: readonly Line[];
  /** One message for each setting that CoreDNS accepts but kubelab ignores. */
  readonly notices: readonly string[];
}

/**
 * Throws an error with CoreDNS's message if the Corefile at `path` is invalid. Without `importFiles`,
 * imports of files are skipped.
 */
export function checkCorefile(
  text: string,
  path: string,
  isFile: (path: string) => boolean,
  env?: NodeJS.Dict<string>,
  importFiles?: ImportFiles,
): CheckedCorefile {
  const { blocks, problem } = readCorefile(text, env, importFiles);
  const at = ({ number, file = path }: Pick<Line, 'number' | 'file'>) => `${file}:${number}`;
  if (problem !== undefined) throw new Error(`${at(problem)} - ${problem.message}`);
  const notices = blocks.flatMap(({ block }) => block.flatMap((line) => checkPlugin(line, at, isFile)));
  if (blocks.length === 0) throw new Error(`${path} has no server block`);
  return { blocks: blocks.filter((server) => !isImport(server)), notices: [...new Set(notices)] };
}

/** Throws if the plugin's line is invalid. Returns a notice for each part that has no effect. */
function checkPlugin(line: Line, at: (line: Line) => string, isFile: (path: string) => boolean): string[] {
  const [name = '{', ...args] = line.words;
  const failure = (message: string) => new Error(`plugin/${name}: ${message}`);
  if (isImport(line)) return [];
  if (name === 'acl') throw failure('kubelab cannot enforce access rules');
  if (IGNORED_PLUGINS.includes(name)) return [`the plugin ${name} is not supported`];
  const [implemented, ignored = ''] = PLUGINS.get(name) ?? [];
  if (implemented === undefined)
    throw new Error(`${at(line)} - Error during parsing: Unknown directive '${name}'`);
  if (name === 'rewrite') {
    const { field } = rewriteRule(line);
    if (/^(type|class|edns0|ttl|cname|rcode)$/.test(field))
      return [`"rewrite ${field}" is not supported; only names can be rewritten`];
  }
  if (name === 'loadbalance' && args[0] === 'weighted') return ['"loadbalance weighted" is not supported'];
  if ((name === 'forward' && args.length < 2) || (name === 'file' && args.length === 0))
    throw failure(
      `${at(line)} - Error during parsing: Wrong argument count or unexpected line ending after '${line.words.at(-1)}'`,
    );
  if (name === 'forward') {
    const wrong = args.slice(1).find((server) => !isServerAddress(server) && !isFile(server));
    if (wrong !== undefined) throw failure(`not an IP address or file: "${wrong}"`);
    // Falling back to plain DNS would send queries unencrypted that the user wants encrypted.
    const secure = args.find((server) => /^(?!dns:)\w+:\/\//.test(server));
    if (secure !== undefined) throw failure(`kubelab supports only plain DNS: "${secure}"`);
  }
  return line.block.flatMap((option) => {
    const [key = '{', value] = option.words;
    if (wordsOf(ignored).includes(key))
      return [`the option "${option.words.join(' ')}" of ${name} is not supported`];
    if (isImport(option) || (name === 'hosts' && value !== undefined) || wordsOf(implemented).includes(key))
      return [];
    throw failure(`${at(option)} - Error during parsing: unknown property '${key}'`);
  });
}

/** Splits a `rewrite` line, which may continue in a block. */
export function rewriteRule({ words, block }: Line) {
  const all = [...words.slice(1), ...block.flatMap((line) => line.words)];
  const mode = /^(stop|continue)$/i.test(all[0] ?? '') ? all.shift()?.toLowerCase() : 'stop';
  return { isLast: mode === 'stop', field: all[0]?.toLowerCase() ?? '', args: all.slice(1) };
}

/** Whether an argument of `forward` is a server, and not a resolv.conf file. */
export function isServerAddress(server: string): boolean {
  const place = server.replace(/^\w+:\/\//, '');
  return [place, place.replace(/^\[?(.*?)\]?:\d+$/, '$1')].some((text) => parseIp(text) !== undefined);
}
