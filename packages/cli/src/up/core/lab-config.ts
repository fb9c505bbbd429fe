import { parseNetwork, splitList } from '@kubelab/component-base/ip';
import {
  CONTROL_PLANE_MAX,
  DRIVER_NAMES,
  HOLLOW_NODES_MAX,
  IP_FAMILIES,
  type LabConfig,
  type LabNetwork,
  type NodeSettings,
  readParts,
  type RegistrySettings,
} from '@kubelab/lab/plan';
import { Fields } from '../../core/fields.ts';
import { kubeletExtraArgs, PORT_MAX, readNode } from '../../core/node-settings.ts';
import { readSwitches } from '../../core/switches.ts';
import { readKindConfig } from '../../kind/core/config.ts';
import type { ReadFolder } from '../../kind/core/kubeadm/patch-folder.ts';
import type { ParseYaml } from '../../kind/core/kubeadm/patches.ts';
import { readK3dConfig } from './k3d-config.ts';

/**
 * Reads a configuration in kubelab's, kind's or k3d's format. Throws a usage error that names the invalid key. `parseYaml` parses the
 * kubeadm patches, which kind embeds as strings. Pure.
 */
export function readLabConfig(
  value: unknown,
  file: string,
  parseYaml: ParseYaml,
  readFolder?: ReadFolder,
): LabConfig {
  const fields = new Fields(value, file);
  const kind = fields.text('kind');
  const apiVersion = fields.text('apiVersion');
  if (kind === 'Cluster' || apiVersion?.startsWith('kind.x-k8s.io/') === true)
    return readKindConfig(value, file, parseYaml, readFolder);
  if (kind === 'Simple' || apiVersion?.startsWith('k3d.io/') === true) return readK3dConfig(value, file);
  if (kind !== undefined && kind !== 'Lab')
    fields.fail('kind', 'expected Lab, Cluster (kind.x-k8s.io) or Simple (k3d.io)');
  const config: LabConfig = {
    name: fields.text('name'),
    driver: fields.choice('driver', DRIVER_NAMES),
    light: fields.flag('light'),
    timings: fields.choice('timings', ['lab', 'light', 'repair', 'kubernetes']),
    runtime: fields.choice('runtime', ['docker', 'containerd', 'crio']),
    cni: fields.choice('cni', ['kubelab', 'none']),
    init: fields.choice('init', ['kubelab', 'systemd']),
    etcd: fields.number('etcd', 1, CONTROL_PLANE_MAX),
    apiservers: fields.number('apiservers', 1, CONTROL_PLANE_MAX),
    nodes: readNodes(fields),
    kubeletExtraArgs: kubeletExtraArgs(fields),
    ...readPartChoices(fields, file),
    insecurePort: fields.number('insecurePort', 1, PORT_MAX),
    apiPort: fields.number('apiPort', 1, PORT_MAX),
    apiAddress: fields.text('apiAddress'),
    ...readNetwork(fields.fields('network')),
    registries: readRegistries(fields.fields('registries')),
    ...readSwitches(fields),
    notices: [],
  };
  fields.end();
  return config;
}

/** Returns only the settings that the file specifies, so that an existing lab keeps its current values for the rest. */
function readPartChoices(fields: Fields, file: string): Partial<LabConfig> {
  const words = fields.texts('upstream')?.flatMap(splitList);
  const upstreamDir = fields.text('upstreamDir');
  const store = fields.fields('store');
  const extraArgs = Object.entries({
    etcd: fields.flagPairs('etcdExtraArgs'),
    apiserver: fields.flagPairs('apiserverExtraArgs'),
    scheduler: fields.flagPairs('schedulerExtraArgs'),
    'controller-manager': fields.flagPairs('controllerManagerExtraArgs'),
  }).filter(([, args]) => args !== undefined);
  return {
    ...(words === undefined ? {} : { upstream: readParts(words, `${file}: upstream`) }),
    ...(upstreamDir === undefined ? {} : { upstreamDir }),
    ...(store === undefined ? {} : { store: readStore(store) }),
    ...(extraArgs.length === 0 ? {} : { extraArgs: Object.fromEntries(extraArgs) }),
  };
}

function readStore(fields: Fields): LabConfig['store'] {
  const store = {
    urls: fields.texts('urls')?.flatMap(splitList) ?? [],
    caFile: fields.text('caFile'),
    certFile: fields.text('certFile'),
    keyFile: fields.text('keyFile'),
  };
  fields.end();
  return store.urls.length === 0 ? fields.fail('urls', 'the URLs of the etcd members are required') : store;
}

/** Reads `nodes`, which is either a number of identical nodes or a list of per-node settings. */
function readNodes(fields: Fields): NodeSettings[] | undefined {
  if (['number', 'string'].includes(typeof fields.raw('nodes')))
    return Array.from({ length: fields.number('nodes', 1, HOLLOW_NODES_MAX) ?? 0 }, () => ({}));
  const nodes = fields.list('nodes', readNode)?.flat();
  if (nodes !== undefined && (nodes.length === 0 || nodes.length > HOLLOW_NODES_MAX))
    fields.fail('nodes', `expected 1 to ${HOLLOW_NODES_MAX} nodes`);
  return nodes;
}

/** Reads the network settings. The keys have the same names as in kind's `networking` section. */
function readNetwork(fields: Fields | undefined): Pick<LabConfig, 'network' | 'ipFamily'> {
  if (fields === undefined) return {};
  const ipFamily = fields.choice('ipFamily', IP_FAMILIES);
  const network: LabNetwork = {
    podSubnet: fields.text('podSubnet'),
    serviceSubnet: fields.text('serviceSubnet'),
    dnsDomain: fields.text('dnsDomain'),
  };
  for (const name of ['podSubnet', 'serviceSubnet'] as const) {
    const cidrs = splitList(network[name] ?? '');
    if (cidrs.some((cidr) => parseNetwork(cidr) === undefined))
      fields.fail(
        name,
        'expected a CIDR such as 10.244.0.0/16, or one for each IP family, separated by a comma',
      );
  }
  fields.end();
  return { network, ...(ipFamily === undefined ? {} : { ipFamily }) };
}

function readRegistries(fields: Fields | undefined): RegistrySettings | undefined {
  if (fields === undefined) return undefined;
  const proxy = fields.fields('proxy');
  const registries: RegistrySettings = {
    mirrors: fields.texts('mirrors'),
    insecure: fields.texts('insecure'),
    certificates: fields.texts('certificates'),
    httpProxy: proxy?.text('http'),
    httpsProxy: proxy?.text('https'),
    noProxy: proxy?.texts('except'),
  };
  proxy?.end();
  fields.end();
  return registries;
}
