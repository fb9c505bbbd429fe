import {
  IP_FAMILIES,
  type KubeletArgs,
  type LabConfig,
  type NodePort,
  type NodeSettings,
} from '@kubelab/lab/plan';
import { Fields, flagValue } from './fields.ts';
import { usableKubeletArgs } from './kubelet-args.ts';
import { readMount, readPort } from './node-settings.ts';
import { readSwitches } from './switches.ts';

export const CONTROL_PLANE = 'node-role.kubernetes.io/control-plane';
export const PROXY_MODE_HINT = 'use "kubelab up --proxy-mode" instead';

/**
 * Converts a kind configuration (`kind: Cluster`). Each of its nodes becomes a node of the lab. Unsupported settings produce notices. Pure.
 */
export function readKindConfig(
  value: unknown,
  file: string,
  parseYaml: (text: string) => unknown,
): LabConfig {
  const notices: string[] = [];
  const ignore = (fields: Fields, names: readonly string[], why: string) => {
    for (const name of names) if (fields.raw(name) !== undefined) notices.push(`${name} is ignored: ${why}`);
  };
  const fields = new Fields(value, file);
  fields.text('kind');
  fields.text('apiVersion');
  const listed = fields.list('nodes', (node, path) =>
    readKindNode(node, path, { ignore, parseYaml, tell: (notice) => notices.push(notice) }),
  );
  const nodes: KindNode[] = listed?.length ? listed : [{ role: 'control-plane', node: {} }];
  const controlPlanes = nodes.filter(({ role }) => role === 'control-plane').length;
  const hasWorkers = controlPlanes < nodes.length;
  const networking = fields.fields('networking');
  const config: LabConfig = {
    name: fields.text('name'),
    etcd: controlPlanes > 1 ? 3 : 1,
    apiservers: Math.max(1, Math.min(controlPlanes, 9)),
    nodes: nodes.map(({ role, node }) => (role === 'worker' ? node : controlPlaneNode(node, hasWorkers))),
    // Both 0 and -1 mean any free port.
    apiPort: Math.max(0, networking?.number('apiServerPort', -1, 65_535) ?? 0) || undefined,
    apiAddress: networking?.text('apiServerAddress') || undefined,
    ...(networking?.flag('disableDefaultCNI') === true ? { cni: 'none' } : {}),
    ipFamily: networking?.choice('ipFamily', IP_FAMILIES),
    network: {
      podSubnet: networking?.text('podSubnet') || undefined,
      serviceSubnet: networking?.text('serviceSubnet') || undefined,
      dnsDomain: networking?.text('dnsDomain'),
    },
    ...readSwitches(fields),
    pathsFrom: '.',
    notices,
  };
  if (networking !== undefined) {
    ignore(networking, ['kubeProxyMode'], PROXY_MODE_HINT);
    ignore(networking, ['dnsSearch'], 'nodes use the DNS settings of this machine');
    networking.end();
  }
  ignore(
    fields,
    ['containerdConfigPatches', 'containerdConfigPatchesJSON6902'],
    'use "registries" in a kubelab configuration file instead',
  );
  ignore(fields, ['kubeadmConfigPatches', 'kubeadmConfigPatchesJSON6902'], 'kubelab does not use kubeadm');
  fields.end();
  return config;
}

interface KindNode {
  readonly role: 'control-plane' | 'worker';
  readonly node: NodeSettings;
}

interface KindReader {
  readonly ignore: (fields: Fields, names: readonly string[], why: string) => void;
  readonly parseYaml: (text: string) => unknown;
  readonly tell: (notice: string) => void;
}

function readKindNode(value: unknown, path: string, { ignore, parseYaml, tell }: KindReader): KindNode {
  const fields = new Fields(value, path);
  const role = fields.choice('role', ['control-plane', 'worker']) ?? 'control-plane';
  const patches = fields.texts('kubeadmConfigPatches') ?? [];
  const { 'node-labels': labels, ...given } = kubeletArgs(patches, parseYaml, tell);
  const args = usableKubeletArgs(given, (notice) => tell(`kubeletExtraArgs: ${notice}`));
  const node = {
    labels: { ...labelPairs(labels), ...fields.pairs('labels') },
    ...(Object.keys(args).length === 0 ? {} : { kubeletExtraArgs: args }),
    mounts: fields.list('extraMounts', (mount, at) => {
      const { selinuxRelabel: _, propagation: _propagation, ...known } = mount as Record<string, unknown>;
      return readMount(known, at);
    }),
    ports: fields.list('extraPortMappings', (port, at) => readKindPort(port, at, tell))?.flat(),
  };
  ignore(fields, ['image'], 'nodes always run the Kubernetes version of this kubelab');
  ignore(fields, ['kubeadmConfigPatchesJSON6902'], 'kubelab does not use kubeadm');
  fields.end();
  return { role, node };
}

/** By default kind publishes a port on all interfaces, while a lab only publishes it on loopback. */
function readKindPort(value: unknown, path: string, tell: KindReader['tell']): NodePort[] {
  const fields = new Fields(value, path);
  const name = `port ${fields.text('containerPort')}`;
  if (fields.text('protocol')?.toUpperCase() === 'SCTP') {
    tell(`${name} is ignored: SCTP ports cannot be published`);
    return [];
  }
  if (!fields.text('listenAddress'))
    tell(
      `${name} is published on 127.0.0.1 only: set "listenAddress: 0.0.0.0" to expose it to other machines, as kind does`,
    );
  return [readPort(value, path)];
}

/**
 * Extracts `nodeRegistration.kubeletExtraArgs` from a node's kubeadm patches, in map or list form. Anything else in a patch produces a
 * notice.
 */
function kubeletArgs(
  patches: readonly string[],
  parseYaml: KindReader['parseYaml'],
  tell: KindReader['tell'],
): KubeletArgs {
  const args: Record<string, string> = {};
  // A patch can have several documents.
  for (const patch of patches.flatMap((text) => parseYaml(text))) {
    const { kind, apiVersion: _, nodeRegistration, ...others } = (patch ?? {}) as KubeadmPatch;
    const { kubeletExtraArgs, ...registration } = nodeRegistration ?? {};
    for (const key of [...Object.keys(others), ...Object.keys(registration)])
      tell(`kubeadmConfigPatches: ${key} of ${kind ?? 'a patch'} is ignored: kubelab does not use kubeadm`);
    const given = kubeletExtraArgs ?? {};
    const pairs = Array.isArray(given)
      ? given.map(({ name, value }) => [name, value])
      : Object.entries(given);
    for (const [name, value] of pairs) args[String(name)] = flagValue(String(value));
  }
  return args;
}

interface KubeadmPatch {
  readonly kind?: string;
  readonly apiVersion?: string;
  readonly nodeRegistration?: {
    readonly kubeletExtraArgs?:
      | Readonly<Record<string, unknown>>
      | readonly { name?: unknown; value?: unknown }[];
  };
}

/** Parses `node-labels`. The lab applies them through the API, because a kubelet may not set some labels on its own Node. */
function labelPairs(text = ''): Record<string, string> {
  const pairs = text.split(',').filter((pair) => pair.trim() !== '');
  return Object.fromEntries(pairs.map((pair) => pair.trim().split('=', 2) as [string, string]));
}

/** Settings of control-plane nodes as with kubeadm: ordinary pods only run there if the cluster has no workers. */
function controlPlaneNode(node: NodeSettings, hasWorkers: boolean): NodeSettings {
  return {
    ...node,
    labels: { [CONTROL_PLANE]: '', ...node.labels },
    ...(hasWorkers ? { taints: [`${CONTROL_PLANE}:NoSchedule`] } : {}),
  };
}
