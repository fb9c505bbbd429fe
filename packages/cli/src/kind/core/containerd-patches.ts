/** Translates the `containerdConfigPatches` of a kind file into the registry settings of a lab. Pure. */
import { errorMessage, UsageError } from '@kubelab/component-base';
import type { RegistrySettings } from '@kubelab/lab/plan';
import { parse as parseToml, TomlError } from 'smol-toml';
import type { Fields } from '../../core/fields.ts';
import type { Tell } from '../../core/notices.ts';
import { isTree } from './kubeadm/documents.ts';
import type { ParseYaml } from './kubeadm/patches.ts';

interface TomlSetting {
  readonly keys: readonly string[];
  readonly value: unknown;
}

/** Matches the CRI plugin's name in each version of containerd's configuration format. */
const CRI_PLUGIN = /^(cri|io\.containerd\.(grpc\.v1\.cri|cri\.v1\.(images|runtime)))$/;

/**
 * Maps each CRI plugin setting to the values that describe how kubelab's nodes already behave.
 * `SystemdCgroup` may be true or false, because both cgroup drivers enforce the same limits.
 */
const ALWAYS: Readonly<Record<string, readonly string[]>> = {
  enable_cdi: ['true'],
  cdi_spec_dirs: ['/etc/cdi,/var/run/cdi'],
  'containerd.snapshotter': ['overlayfs'],
  'containerd.default_runtime_name': ['runc'],
  'containerd.discard_unpacked_layers': ['false'],
  'containerd.runtimes.runc.runtime_type': ['io.containerd.runc.v2'],
  'containerd.runtimes.runc.options.SystemdCgroup': ['true', 'false'],
};

/** Matches the settings that pods cannot observe. */
const TUNING =
  /^(sandbox_image|pinned_images\.sandbox|max_concurrent_downloads|(containerd\.)?(snapshotter|discard_unpacked_layers))$/;

const REGISTRY_HOST = /^\w[\w.-]*(:\d+)?$/;

export function containerdRegistries(
  fields: Fields,
  parseYaml: ParseYaml,
  tell: Tell,
): RegistrySettings | undefined {
  const hostMirrors: Record<string, string[]> = {};
  const unverified: string[] = [];
  let hostsDir: string | undefined;
  for (const { keys, value } of readSettings(fields, parseYaml)) {
    const isOfCri = keys[0] === 'plugins' && CRI_PLUGIN.test(keys[1] ?? '');
    const own = isOfCri ? keys.slice(2) : keys;
    const path = own.join('.');
    const [, , host = ''] = own;
    const text = String(value);
    const name = `containerdConfigPatches: ${path}`;
    if (path === 'version' || keys[0] === 'debug') continue;
    if (isOfCri && Object.hasOwn(ALWAYS, path) && ALWAYS[path]?.includes(text) === true) continue;
    if (isOfCri && path === 'registry.config_path') hostsDir = text || undefined;
    else if (path === `registry.mirrors.${host}.endpoint` && (host === '*' || REGISTRY_HOST.test(host))) {
      const urls = text.split(',').map((url) => (url.includes('://') ? url : `https://${url}`));
      hostMirrors[host === '*' ? '_default' : host] = urls;
    } else if (path === `registry.configs.${host}.tls.insecure_skip_verify` && REGISTRY_HOST.test(host)) {
      if (text === 'true') unverified.push(host);
    } else if (path.startsWith(`registry.configs.${host}.auth.`))
      tell.reject(name, 'use imagePullSecrets, or mount /var/lib/kubelet/config.json');
    else if (isOfCri && TUNING.test(path)) tell(`${name} is ignored: kubelab has no equivalent`);
    else tell.reject(name, 'kubelab has no equivalent');
  }
  // Every runtime supports mirrors of Docker Hub, but only containerd lets one serve the registry API at a
  // path other than `/v2`.
  const { 'docker.io': hub, ...rest } = hostMirrors;
  const mirrors = hub?.map((url) => url.replace(/\/v2\/?$/, ''));
  const hasOwnPath = hub?.some((url) => !/^\/(v2\/?)?$/.test(URL.parse(url)?.pathname ?? '/')) === true;
  const others = hasOwnPath ? hostMirrors : rest;
  const registries = {
    ...(mirrors !== undefined && !hasOwnPath && { mirrors }),
    ...(unverified.length > 0 && { unverified }),
    ...(Object.keys(others).length > 0 && { hostMirrors: others }),
    ...(hostsDir !== undefined && { hostsDir }),
  };
  return Object.keys(registries).length === 0 ? undefined : registries;
}

function readSettings(fields: Fields, parseYaml: ParseYaml): TomlSetting[] {
  const read = (name: string, parse: (text: string) => TomlSetting[]) =>
    fields.list(name, (text, path) => {
      try {
        if (typeof text !== 'string') throw new Error('expected a string');
        return parse(text);
      } catch (error) {
        throw new UsageError(`${path}: ${errorMessage(error)}`);
      }
    }) ?? [];
  return [
    ...read('containerdConfigPatches', readToml),
    ...read('containerdConfigPatchesJSON6902', (text) => parseYaml(text).flat().flatMap(ofOperation)),
  ].flat();
}

function readToml(text: string): TomlSetting[] {
  try {
    return leaves([], parseToml(text, { integersAsBigInt: true }));
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    // The rest of the message quotes the patch, which may contain a registry's password.
    const [reason] = error.message.split('\n');
    throw new Error(`${reason} (line ${error.line}, column ${error.column} of the patch)`, { cause: error });
  }
}

/** Flattens tables and arrays of tables into a list of settings. */
function leaves(keys: readonly string[], value: unknown): TomlSetting[] {
  if (Array.isArray(value) && value.flat(Infinity).some(isTree))
    return value.flatMap((item) => leaves(keys, item));
  if (!isTree(value) || value instanceof Date) return [{ keys, value }];
  return Object.entries(value).flatMap(([key, inner]) => leaves([...keys, key], inner));
}

/**
 * Converts a JSON patch operation to settings. An operation without a value, such as `remove`, is reported as
 * an unsupported setting.
 */
function ofOperation(operation: unknown): TomlSetting[] {
  if (!isTree(operation) || typeof operation['path'] !== 'string') throw new Error('expected a JSON patch');
  const keys = operation['path'].split('/').slice(1);
  if (operation['op'] === 'test') return [];
  return operation['value'] === undefined
    ? [{ keys: [...keys, `(${String(operation['op'])})`], value: '' }]
    : leaves(keys, operation['value']);
}
