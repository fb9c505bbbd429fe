import { parseDuration } from '@kubelab/component-base/duration';
import { parseNetwork, splitList } from '@kubelab/component-base/ip';
import {
  HOLLOW_NODES_MAX,
  isNodeName,
  type LabConfig,
  type LabNetwork,
  type NodeSettings,
  PARTS,
  type RegistrySettings,
  readParts,
  SETTING_LIST,
  SETTINGS,
  type Setting,
  type SettingName,
} from '@kubelab/lab/plan';
import { Fields } from '../../core/fields.ts';
import { kubeletExtraArgs, NAME_HINT, quantity, readNode } from '../../core/node-settings.ts';
import { readSwitches, switchWords } from '../../core/switches.ts';
import { readKindConfig } from '../../kind/core/config.ts';
import type { ReadFolder } from '../../kind/core/kubeadm/patch-folder.ts';
import type { ParseYaml } from '../../kind/core/kubeadm/patches.ts';
import { readAddons } from './addons.ts';
import { readK3dConfig } from './k3d-config.ts';

/**
 * Reads a configuration in kubelab's, kind's or k3d's format. Throws a usage error that names the invalid
 * key. `parseYaml` parses the kubeadm patches, which kind embeds as strings. Pure.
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
  const readers: Partial<Record<SettingName, () => Partial<LabConfig>>> = {
    nodes: () => ({ nodes: readNodes(fields) }),
    kubeletExtraArgs: () => ({ kubeletExtraArgs: kubeletExtraArgs(fields) }),
    addons: () => {
      const words = switchWords(fields, keyOf('addons'));
      return words === undefined ? {} : { addons: readAddons(words) };
    },
    upstream: () => readPartChoices(fields, file),
    listen: () => ({ apiAddress: fields.text(keyOf('listen')) }),
    network: () => readNetwork(fields.fields(keyOf('network'))),
    registries: () => ({ registries: readRegistries(fields.fields(keyOf('registries'))) }),
    featureGates: () => readSwitches(fields),
  };
  const config: LabConfig = { name: fields.text('name'), notices: [] };
  for (const { name } of SETTING_LIST) Object.assign(config, readers[name]?.() ?? readSetting(fields, name));
  fields.end();

  if (config.nodePrefix !== undefined && !isNodeName(`${config.nodePrefix}01`))
    fields.fail('nodePrefix', `invalid node name "${config.nodePrefix}01"`, NAME_HINT);
  if (config.context !== undefined && !/^\w[\w.-]*(@\w[\w.-]*)?$/.test(config.context))
    fields.fail('context', 'expected a name such as dev or admin@dev');
  return config;
}

/** Returns a setting's key within its section. */
function keyOf(name: SettingName): string {
  const { key = '' }: Setting = SETTINGS[name];
  return key.slice(key.indexOf('.') + 1);
}

/** Reads a setting that has a single value, if its key is in this section of the file. */
function readSetting(fields: Fields, name: SettingName, section = ''): Partial<LabConfig> {
  const setting: Setting = SETTINGS[name];
  if (setting.isCompound || setting.key !== section + keyOf(name)) return {};
  return { [name]: readValue(fields, keyOf(name), setting) };
}

function readValue(
  fields: Fields,
  key: string,
  { type, values, range = [0, Number.MAX_SAFE_INTEGER], minimum }: Setting,
) {
  if (values !== undefined) return fields.choice(key, values);
  if (minimum !== undefined) return quantity(fields, key, minimum);
  if (type === 'number') return fields.number(key, ...range);
  if (type === 'boolean') return fields.flag(key);
  const text = fields.text(key);
  if (type !== 'duration' || text === undefined) return text;
  return parseDuration(text) ?? fields.fail(key, 'expected a duration such as 30s or 5m');
}

/**
 * Returns only the settings that the file specifies, so that an existing lab keeps its current values for the
 * rest.
 */
function readPartChoices(fields: Fields, file: string): Partial<LabConfig> {
  const words = fields.texts(keyOf('upstream'))?.flatMap(splitList);
  const upstreamDir = fields.text(keyOf('upstreamDir'));
  const store = fields.fields('store');
  const extraArgs = PARTS.map((part) => [part, fields.flagPairs(keyOf(`${part}-args`))] as const).filter(
    ([, args]) => args !== undefined,
  );
  return {
    ...(words === undefined ? {} : { upstream: readParts(words, `${file}: upstream`) }),
    ...(upstreamDir === undefined ? {} : { upstreamDir }),
    ...(store === undefined ? {} : { store: readStore(store) }),
    ...(extraArgs.length === 0 ? {} : { extraArgs: Object.fromEntries(extraArgs) }),
  };
}

function readStore(fields: Fields): LabConfig['store'] {
  const store = {
    urls: fields.texts(keyOf('store'))?.flatMap(splitList) ?? [],
    caFile: fields.text(keyOf('storeCa')),
    certFile: fields.text(keyOf('storeCert')),
    keyFile: fields.text(keyOf('storeKey')),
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

  const names = nodes?.flatMap(({ name }) => name ?? []) ?? [];
  if (new Set(names).size < names.length) fields.fail('nodes', 'several nodes have the same name');
  return nodes;
}

/** Reads the network settings. The keys have the same names as in kind's `networking` section. */
function readNetwork(fields: Fields | undefined): Partial<LabConfig> {
  if (fields === undefined) return {};
  const config: Partial<LabConfig> = {};
  for (const { name } of SETTING_LIST) Object.assign(config, readSetting(fields, name, 'network.'));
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
  return { ...config, network };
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
