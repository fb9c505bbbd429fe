import { CONTROL_PLANE_ROLE } from '@kubelab/api/node-roles';
import { UsageError } from '@kubelab/component-base';
import { type LabConfig, type NodeMount, type NodeSettings, SETTINGS } from '@kubelab/lab/plan';
import { Fields } from '../../core/fields.ts';
import { quantity, readMount, readPort } from '../../core/node-settings.ts';
import { collectNotices, type Tell } from '../../core/notices.ts';
import { k3sClusterSettings, k3sNodeSettings } from './k3s-args.ts';

/**
 * Matches a k3d node filter: `all`, `loadbalancer`, `server:*`, `agent:0,1`, `agent:0-1`, `servers:0:direct`,
 * and the older `server[0]` and `agent[0:1]`.
 */
const FILTER = /^(all|loadbalancer|server|agent)s?(?:[:[](\*|[\d,]+|\d*[-:]\d*)\]?)?(?::(?:direct|proxy))?$/;
const SERVERS_MAX = 9;
const AGENTS_MAX = 91;

interface K3dNode {
  readonly role: 'server' | 'agent';
  readonly index: number;
}

/** Converts a k3d configuration (`kind: Simple`). As in k3d, servers also run ordinary pods. Pure. */
export function readK3dConfig(value: unknown, file: string): LabConfig {
  const { tell, found } = collectNotices();
  const given = (fields: Fields | undefined, names: readonly string[]) =>
    names.filter((name) => !/^(null|""|false|\[\]|\{\})$/.test(JSON.stringify(fields?.raw(name) ?? null)));
  const ignore = (fields: Fields | undefined, names: readonly string[], why: string) => {
    for (const name of given(fields, names)) tell(`${name} is ignored: ${why}`);
  };
  const reject = (fields: Fields | undefined, names: readonly string[], why: string) => {
    for (const name of given(fields, names)) tell.reject(name, why);
  };
  const fields = new Fields(value, file);
  fields.text('kind');
  fields.text('apiVersion');
  const metadata = fields.fields('metadata');
  const name = metadata?.text('name') ?? fields.text('name');
  metadata?.end();
  const servers = fields.number('servers', 1, SERVERS_MAX) ?? 1;
  const agents = fields.number('agents', 0, AGENTS_MAX) ?? 0;
  const places: K3dNode[] = [
    ...Array.from({ length: servers }, (_, index) => ({ role: 'server' as const, index })),
    ...Array.from({ length: agents }, (_, index) => ({ role: 'agent' as const, index })),
  ];
  /**
   * Reads a list whose entries select nodes with k3d's node filters. An entry without a filter applies to all
   * nodes.
   */
  const filtered = <T>(
    from: Fields | undefined,
    list: string,
    key: string,
    read: (text: string, path: string) => T,
  ) =>
    from?.list(list, (entry, path) => {
      const own = new Fields(entry, path);
      const text = own.text(key) ?? own.fail(key, 'expected a string');
      const filters = own.texts('nodeFilters') ?? ['all'];
      own.end();
      const wrong = filters.find((filter) => !FILTER.test(filter));
      if (wrong !== undefined)
        own.fail(
          'nodeFilters',
          `invalid node filter "${wrong}"`,
          'use a filter such as all, server:0, agent:0-1 or agent:*',
        );
      const nodes = places.filter((node) => filters.some((filter) => matches(filter, node)));
      const isBalanced = list === 'ports' && filters.includes('loadbalancer');
      if (nodes.length === 0 && !isBalanced) tell.reject(text, `${filters.join(', ')} matches no node`);
      return { nodes: nodes.length === 0 && isBalanced ? places : nodes, value: read(text, path) };
    }) ?? [];

  const ports = filtered(fields, 'ports', 'port', readPublished);
  const options = fields.fields('options');
  const k3s = options?.fields('k3s');
  const labels = filtered(k3s, 'nodeLabels', 'label', (text) => text.split('=', 2) as [string, string?]);
  const args = filtered(k3s, 'extraArgs', 'arg', (text) => text);
  const argsText = args.map((arg) => arg.value).join(' ');
  const mounts = filtered(fields, 'volumes', 'volume', (text, path) =>
    readVolume(text, path, argsText, tell),
  );
  const runtime = options?.fields('runtime');
  const memory = { server: readMemory(runtime, 'serversMemory'), agent: readMemory(runtime, 'agentsMemory') };
  const forNode = <T>(node: K3dNode | undefined, entries: readonly { nodes: K3dNode[]; value: T }[]) =>
    entries.filter((entry) => entry.nodes.some((each) => each === node)).map((entry) => entry.value);
  const { nodeMounts, ...cluster } = k3sClusterSettings(
    args.flatMap(({ nodes, value }) => (nodes.length > 0 ? value : [])),
    forNode(places[0], mounts).flat(),
    tell,
  );
  // k3d's load balancer forwards to all matching nodes. One is enough here, because every node serves the
  // same ports.
  const firstOnly = ports.map((entry) => ({ ...entry, nodes: entry.nodes.slice(0, 1) }));
  const nodes = places.map((node): NodeSettings => {
    const published = forNode(node, firstOnly).flat();
    const mounted = [...forNode(node, mounts).flat(), ...(node === places[0] ? nodeMounts : [])];
    const settings = k3sNodeSettings(forNode(node, args), tell);
    return {
      ...settings,
      labels: {
        ...(node.role === 'server' ? { [CONTROL_PLANE_ROLE]: '' } : {}),
        ...Object.fromEntries(forNode(node, labels).map(([key, text = '']) => [key, text])),
        ...settings.labels,
      },
      ...(memory[node.role] === undefined ? {} : { memory: memory[node.role] }),
      ...(mounts.length + mounted.length === 0 ? {} : { mounts: mounted }),
      ...(published.length === 0 ? {} : { ports: published }),
    };
  });

  const api = fields.fields('kubeAPI');
  const apiPort = Number(api?.text('hostPort') ?? 0);
  const apiAddress = api?.text('hostIP');
  ignore(api, ['host'], 'the kubeconfig always uses an IP address');
  api?.end();
  const image = fields.text('image');
  if (image) tell.version(`the image ${image}`, /(?:^|\/)rancher\/k3s:([^@]+)/.exec(image)?.[1]);
  reject(fields, ['network', 'subnet'], 'kubelab picks a free network');
  ignore(fields, ['token'], 'use "kubelab token create" to create a token');
  reject(fields, ['env', 'files', 'hostAliases'], 'kubelab has no equivalent');
  reject(
    fields,
    ['registries'],
    'each lab has its own registry; configure others with "registries" in a kubelab configuration file',
  );
  ignore(options, ['k3d'], 'it only applies to k3d');
  ignore(runtime, ['labels'], "they only apply to k3d's containers");
  reject(runtime, ['gpuRequest', 'hostPidMode', 'ulimits'], 'kubelab has no equivalent');
  ignore(options, ['kubeconfig'], 'use "--merge-kubeconfig" to add the lab to ~/.kube/config');
  k3s?.end();
  options?.end();
  fields.end();
  return {
    writtenFor: 'k3d',
    name,
    etcd: servers > 1 ? 3 : 1,
    apiservers: servers,
    nodes,
    apiPort: Number.isInteger(apiPort) && apiPort > 0 ? apiPort : undefined,
    apiAddress,
    ...cluster,
    ...found(),
  };
}

/**
 * Expands `$NAME` and `${NAME}` in a k3d configuration, as k3d does. Other formats are returned unchanged.
 * Pure.
 */
export function expandK3dVariables(
  text: string,
  env: Readonly<Record<string, string | undefined>>,
): { readonly text: string; readonly notices: readonly string[] } {
  if (!/^[^#\n]*\b(apiVersion\W{1,9}k3d\.io\/|kind\W{1,9}Simple\b)/m.test(text)) return { text, notices: [] };
  const notices = new Set<string>();
  const expanded = text.replaceAll(/\$(?:\{(\w+)\}|(\w+))/g, (_, inBraces?: string, bare?: string) => {
    const name = inBraces ?? bare ?? '';
    if (env[name] === undefined) notices.add(`$${name} is not set, and is left empty`);
    return env[name] ?? '';
  });
  return { text: expanded, notices: [...notices] };
}

function matches(filter: string, { role, index }: K3dNode): boolean {
  const [, group, which = '*'] = FILTER.exec(filter) ?? [];
  if (group !== role) return group === 'all';
  const [first = '', last] = which.split(/[-:]/);
  if (last !== undefined) return index >= Number(first) && (last === '' || index <= Number(last));
  return which === '*' || which.split(',').includes(String(index));
}

/** Reads a size in Docker's units, in which `1g`, `1GB` and `1Gi` are all the same. */
function readMemory(runtime: Fields | undefined, key: string): string | undefined {
  const text = runtime?.text(key);
  if (runtime === undefined || !text) return undefined;
  const [, number, unit] = /^([\d.]+) ?(?:([kmgt])i?)?b?$/i.exec(text) ?? [];
  const size = number === undefined ? text : `${number}${unit === undefined ? '' : `${unit.toUpperCase()}i`}`;
  return quantity(new Fields({ [key]: size }, 'options.runtime'), key, SETTINGS.nodeMemory.minimum);
}

/** Parses `/host/path:/path/on/node:ro`. As in Docker, a plain name stands for a volume. */
function readVolume(text: string, path: string, args: string, tell: Tell): NodeMount[] {
  const [hostPath = '', containerPath, modes = ''] = text.split(':');
  const target = containerPath ?? hostPath;
  if (/^(\/(var\/lib|etc)\/rancher\/k3s\b|k3s-)/.test(target) && !args.includes(target))
    tell.reject(`the mount ${target}`, 'only k3s would read it, and kubelab does not use k3s');
  // Names such as `k3s-manifests` are k3d's abbreviations for k3s's folders.
  if (target.startsWith('k3s-')) return [];
  const mount = readMount({ hostPath, containerPath, readOnly: modes.split(',').includes('ro') }, path);
  if (!/^[a-z\d][\w.-]*$/i.test(hostPath)) return [mount];
  throw new UsageError(
    `${path}: "${hostPath}" is a Docker volume, which a lab cannot mount`,
    `use a folder instead, as in "./${hostPath}:${target}"`,
  );
}

/** Parses a port mapping such as `127.0.0.1:8080:80/tcp`, `8080:80`, `80` or `8080-8082:30080-30082`. */
function readPublished(text: string, path: string) {
  const [places = '', protocol = 'tcp'] = text.split('/');
  const [onNode = '', onHost, listenAddress] = places.split(':').toReversed();
  const ends = (range = '0') => [range.split('-')[0], range.split('-').at(-1)].map(Number);
  const [[first = 0, last = 0], [hostFirst = 0, hostLast = 0]] = [ends(onNode), ends(onHost)];
  const at = (offset: number) => {
    const ports = { containerPort: first + offset, hostPort: hostFirst === 0 ? 0 : hostFirst + offset };
    return readPort({ ...ports, listenAddress, protocol: protocol.toUpperCase() }, path);
  };
  // This also rejects invalid numbers, and a range that ends beyond the last port.
  at(last - first);
  if (last < first || (hostFirst !== 0 && hostLast - hostFirst !== last - first))
    throw new UsageError(`${path}: the port ranges in "${text}" must be ascending and equally long`);
  return Array.from({ length: last - first + 1 }, (_, offset) => at(offset));
}
