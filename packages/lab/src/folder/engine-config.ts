import { glob, mkdir, readFile, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { attempt, expecting, ifMissing } from '@kubelab/component-base/errors';
import { decodeText } from '@kubelab/component-base/text';
import { hasProxy, PROXY_VARIABLES, proxiesOf, proxyVariables, withoutLoopback } from '../core/proxies.ts';
import type { NodeMount, Proxies, RegistrySettings } from '../core/settings.ts';
import { certificatesIn } from './authorities.ts';

/**
 * The content of a node's `node.json`: the registry settings of its engine, and the host folders to mount.
 */
export interface EngineSettings extends Pick<RegistrySettings, 'hostMirrors' | 'hostsDir' | 'unverified'> {
  /** The kubelet's `--host-images`. */
  readonly hostImages?: 'shared' | 'fallback' | 'pulled' | undefined;
  readonly mounts?: readonly NodeMount[] | undefined;
  readonly registryMirrors?: readonly string[] | undefined;
  readonly insecureRegistries?: readonly string[] | undefined;
  /** Environment variables such as `HTTP_PROXY`. */
  readonly env?: Readonly<Record<string, string>> | undefined;
}

export const DAEMON_CONFIG = '/run/kubelab/daemon.json';
/**
 * The settings that a node copies from the host's Docker Engine. They only affect how registries are reached,
 * not how the engine runs.
 */
const SHARED_KEYS = ['registry-mirrors', 'insecure-registries', 'dns', 'dns-opts', 'dns-search'];

export function daemonConfig(host: unknown, settings: EngineSettings): Record<string, unknown> {
  const given = typeof host === 'object' && host !== null ? (host as Record<string, unknown>) : {};
  const shared = Object.fromEntries(SHARED_KEYS.flatMap((key) => (key in given ? [[key, given[key]]] : [])));
  const list = (key: string, more: readonly string[] = []) => {
    const before = Array.isArray(shared[key]) ? (shared[key] as string[]) : [];
    const all = [...new Set([...more, ...before])];
    return all.length === 0 ? {} : { [key]: all };
  };
  return {
    ...shared,
    ...list('registry-mirrors', settings.registryMirrors),
    ...list('insecure-registries', settings.insecureRegistries),
  };
}

export function proxiesOfDaemon(host: unknown): Proxies {
  const { proxies } = (host ?? {}) as { readonly proxies?: Readonly<Record<string, string>> };
  return proxiesOf({
    HTTP_PROXY: proxies?.['http-proxy'],
    HTTPS_PROXY: proxies?.['https-proxy'],
    NO_PROXY: proxies?.['no-proxy'],
  });
}

/**
 * Merges the host engine's registry mirrors and insecure registries into the settings for containerd, which
 * has no `daemon.json`. Pure.
 */
export function withMachineSettings(host: unknown, settings: EngineSettings): EngineSettings {
  const merged = daemonConfig(host, settings);
  return {
    ...settings,
    registryMirrors: merged['registry-mirrors'] as readonly string[] | undefined,
    insecureRegistries: merged['insecure-registries'] as readonly string[] | undefined,
  };
}

/**
 * Returns the environment variables for the node's container engine. Proxies come from the settings. If the
 * settings have none, as under Compose, they come from `inherited`. `ownNetworks` are added to `NO_PROXY`.
 * Pure.
 */
export function engineEnvironment(
  { env = {} }: EngineSettings,
  inherited: Readonly<Record<string, string | undefined>>,
  ownNetworks: readonly string[],
): Record<string, string> {
  const proxies = [env, inherited].map((each) => withoutLoopback(proxiesOf(each))).find(hasProxy) ?? {};
  const noProxy = [...(proxies.noProxy ?? []), 'localhost', '127.0.0.1', ...ownNetworks];
  const unset = Object.fromEntries(PROXY_VARIABLES.map((name) => [name, '']));
  return { ...env, ...unset, ...proxyVariables({ ...proxies, noProxy }) };
}

export async function readEngineSettings(configDir: string): Promise<EngineSettings> {
  const text = await readFile(join(configDir, 'node.json'), 'utf8').catch(ifMissing);
  return JSON.parse(text ?? '{}') as EngineSettings;
}

/**
 * Writes the configuration file of the node's Docker engine. Without it, the engine would read the host's
 * file, whose settings may conflict with the node's flags.
 */
export async function writeDaemonConfig(settings: EngineSettings): Promise<void> {
  const config = daemonConfig(await readMachineConfig(), settings);
  await mkdir(dirname(DAEMON_CONFIG), { recursive: true });
  await writeFile(DAEMON_CONFIG, JSON.stringify(config));
}

export function readMachineConfig(): Promise<unknown> {
  return readJson('/etc/docker/daemon.json');
}

/**
 * Returns the CAs that the host's engine trusts for individual registries. The folders are those of a rootful
 * engine, a rootless engine and Docker Desktop.
 */
export async function readRegistryAuthorities(
  folders = ['/etc/docker', join(homedir(), '.config/docker'), join(homedir(), '.docker')],
): Promise<string[]> {
  const found: string[] = [];
  for (const cwd of folders) {
    for await (const file of glob('certs.d/*/*.crt', { cwd })) {
      const bytes = await readIfAllowed(join(cwd, file));
      found.push(...certificatesIn(bytes?.toString() ?? ''));
    }
  }
  return [...new Set(found)].toSorted();
}

/**
 * Returns the proxies that the Docker client passes to containers: the entry for `DOCKER_HOST`, or else the
 * default entry.
 */
export async function readClientProxies(env = process.env): Promise<Proxies> {
  const config = await readJson(join(env.DOCKER_CONFIG || join(homedir(), '.docker'), 'config.json'));
  const { proxies } = (config ?? {}) as { readonly proxies?: Record<string, Record<string, unknown> | null> };
  const given = proxies?.[env.DOCKER_HOST || 'unix:///var/run/docker.sock'] ?? proxies?.default;
  const text = (key: string) => (typeof given?.[key] === 'string' ? given[key] : undefined);
  return proxiesOf({
    HTTP_PROXY: text('httpProxy'),
    HTTPS_PROXY: text('httpsProxy'),
    NO_PROXY: text('noProxy'),
  });
}

/**
 * Reads one of Docker's configuration files. Returns undefined if it is missing, only readable by root, or
 * invalid, which Docker itself reports.
 */
async function readJson(path: string): Promise<unknown> {
  const bytes = await readIfAllowed(path);
  return bytes && attempt((): unknown => JSON.parse(decodeText(bytes, path)));
}

function readIfAllowed(path: string): Promise<Buffer | undefined> {
  return readFile(path).catch(expecting('ENOENT', 'ENOTDIR', 'EISDIR', 'EACCES', 'EPERM'));
}
