import type { LabConfig, NodeSettings } from '@kubelab/lab/plan';
import { Fields } from '../../core/fields.ts';
import { splitKubeletArg, usableKubeletArgs } from '../../core/kubelet-args.ts';
import { CONTROL_PLANE, readMount, readPort } from '../../core/node-settings.ts';

const KUBELET_ARG = '--kubelet-arg=';
/**
 * Matches a k3d node filter: `all`, `loadbalancer`, `server:*`, `agent:0,1`, `agent:0-1`, `servers:0:direct`, and the older `server[0]` and
 * `agent[0:1]`.
 */
const FILTER = /^(all|loadbalancer|server|agent)s?(?:[:[](\*|[\d,]+|\d*[-:]\d*)\]?)?(?::(?:direct|proxy))?$/;
const SERVERS_MAX = 9;
const AGENTS_MAX = 91;

interface K3dNode {
  readonly role: 'server' | 'agent';
  readonly index: number;
}

/** Converts a k3d configuration (`kind: Simple`). As in k3d, servers also run ordinary pods. Unsupported settings produce notices. Pure. */
export function readK3dConfig(value: unknown, file: string): LabConfig {
  const notices: string[] = [];
  const ignore = (fields: Fields | undefined, names: readonly string[], why: string) => {
    for (const name of names) if (fields?.raw(name) !== undefined) notices.push(`${name} is ignored: ${why}`);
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
  /** Reads a list whose entries select nodes with k3d's node filters. An entry without a filter applies to all nodes. */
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
      if (nodes.length === 0 && !isBalanced)
        notices.push(`${text} is ignored: ${filters.join(', ')} matches no node`);
      return { nodes: nodes.length === 0 && isBalanced ? places : nodes, value: read(text, path) };
    }) ?? [];

  const mounts = filtered(fields, 'volumes', 'volume', readVolume);
  const ports = filtered(fields, 'ports', 'port', readPublished);
  const options = fields.fields('options');
  const k3s = options?.fields('k3s');
  const labels = filtered(k3s, 'nodeLabels', 'label', (text) => text.split('=', 2) as [string, string?]);
  const args = filtered(k3s, 'extraArgs', 'arg', (text) => text);
  const isForKubelet = ({ value }: { readonly value: string }) => value.startsWith(KUBELET_ARG);
  for (const { value } of args.filter((arg) => !isForKubelet(arg)))
    notices.push(`${value} is ignored: kubelab does not use k3s`);
  const nodes = places.map((node): NodeSettings => {
    const forNode = <T>(entries: readonly { readonly nodes: readonly K3dNode[]; readonly value: T }[]) =>
      entries.filter((entry) => entry.nodes.includes(node)).map((entry) => entry.value);
    // k3d's load balancer forwards to all matching nodes. One is enough here, because every node serves the same ports.
    const published = forNode(ports.map((entry) => ({ ...entry, nodes: entry.nodes.slice(0, 1) })));
    const given = forNode(args.filter(isForKubelet)).map((text) =>
      splitKubeletArg(text.slice(KUBELET_ARG.length)),
    );
    const kubeletExtraArgs = usableKubeletArgs(Object.fromEntries(given), (notice) =>
      notices.push(KUBELET_ARG + notice),
    );
    return {
      ...(Object.keys(kubeletExtraArgs).length === 0 ? {} : { kubeletExtraArgs }),
      labels: {
        ...(node.role === 'server' ? { [CONTROL_PLANE]: '' } : {}),
        ...Object.fromEntries(forNode(labels).map(([key, text = '']) => [key, text])),
      },
      ...(mounts.length === 0 ? {} : { mounts: forNode(mounts) }),
      ...(published.length === 0 ? {} : { ports: published }),
    };
  });

  const api = fields.fields('kubeAPI');
  const apiPort = Number(api?.text('hostPort') ?? 0);
  const apiAddress = api?.text('hostIP');
  ignore(api, ['host'], 'the kubeconfig always uses an IP address');
  api?.end();
  ignore(fields, ['image'], 'nodes always run the Kubernetes version of this kubelab');
  ignore(fields, ['network', 'subnet'], 'kubelab picks a free network');
  ignore(fields, ['token'], 'use "kubelab token create" to create a token');
  ignore(fields, ['env', 'files', 'hostAliases'], 'kubelab has no equivalent');
  ignore(
    fields,
    ['registries'],
    'each lab has its own registry; configure others with "registries" in a kubelab configuration file',
  );
  ignore(options, ['k3d', 'runtime'], 'it only applies to k3d');
  ignore(options, ['kubeconfig'], 'use "--merge-kubeconfig" to add the lab to ~/.kube/config');
  k3s?.end();
  options?.end();
  fields.end();
  return {
    name,
    etcd: servers > 1 ? 3 : 1,
    apiservers: servers,
    nodes,
    apiPort: Number.isInteger(apiPort) && apiPort > 0 ? apiPort : undefined,
    apiAddress,
    notices: [...new Set(notices)],
  };
}

/** Expands `$NAME` and `${NAME}` in a k3d configuration, as k3d does. Other formats are returned unchanged. Pure. */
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

/** `/host/path:/path/on/node:ro` */
function readVolume(text: string, path: string) {
  const [hostPath = '', containerPath, mode] = text.split(':');
  return readMount({ hostPath, containerPath, readOnly: mode === 'ro' }, path);
}

/** Parses a port mapping such as `127.0.0.1:8080:80/tcp`, `8080:80` or `80`. */
function readPublished(text: string, path: string) {
  const [places = '', protocol = 'tcp'] = text.split('/');
  const [containerPort, hostPort, listenAddress] = places.split(':').toReversed();
  const ports = { containerPort: Number(containerPort), hostPort: Number(hostPort ?? 0) };
  return readPort({ ...ports, listenAddress, protocol: protocol.toUpperCase() }, path);
}
