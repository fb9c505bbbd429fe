import { watch } from 'node:fs';
import { mkdir, readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { errorMessage, type Timer } from '@kubelab/component-base';
import { loadProto } from '@kubelab/rpc';
import { Channel } from '@kubelab/rpc/client';
import type { KubeletContext } from '../context.ts';
import type { DriversOfType, PluginSet, RegisteredPlugin } from './plugin-set.ts';

export interface PluginRegistryOptions extends Pick<KubeletContext, 'clock' | 'log'> {
  /** `/var/lib/kubelet/plugins_registry`, where drivers create a socket. */
  readonly folder: string;
  /** Keyed by plugin type: `CSIPlugin`, `DRAPlugin`. */
  readonly types: ReadonlyMap<string, PluginSet<RegisteredPlugin>>;
}

const GATHER_MS = 100;
/**
 * The folder is rescanned at this interval, because some file systems have no change notifications, and to
 * retry drivers that returned an error.
 */
const RESCAN_MS = 10_000;
const ANSWER_MS = 10_000;
const DEPTH_MAX = 2;

interface PluginInfo {
  readonly type: string;
  readonly name: string;
  readonly endpoint: string;
  readonly supportedVersions: readonly string[];
}

interface Found {
  readonly name: string;
  readonly plugins: PluginSet<RegisteredPlugin>;
}

/**
 * Starts the plugin registry, through which drivers register with the kubelet's optional features (`parts`).
 * Does nothing if the node does not support plugins.
 */
export async function registerDrivers(
  { clock, facts, log }: KubeletContext,
  parts: readonly { readonly drivers?: DriversOfType }[],
  signal: AbortSignal,
): Promise<void> {
  if (facts.pluginDir === undefined) return;
  const types = new Map(parts.flatMap(({ drivers }) => (drivers === undefined ? [] : [drivers])));
  const registry = new PluginRegistry({
    folder: join(facts.pluginDir, 'plugins_registry'),
    clock,
    log,
    types,
  });
  await registry.start(signal).catch((err: unknown) => log.warn('drivers cannot register', { err }));
}

/** Finds the drivers whose sockets are in the kubelet's registration folder. */
export class PluginRegistry {
  readonly #options: PluginRegistryOptions;
  /**
   * Keyed by the socket's path and creation time, because a driver that restarts creates a new socket at the
   * same path.
   */
  readonly #found = new Map<string, Found>();
  #timer: Timer | undefined;
  #isScanning = false;
  #isStopped = false;

  constructor(options: PluginRegistryOptions) {
    this.#options = options;
  }

  async start(signal: AbortSignal): Promise<void> {
    const { folder, log } = this.#options;
    await mkdir(folder, { recursive: true, mode: 0o750 });
    // Driver manifests mount the folder for their sockets, and expect it to exist on every node.
    await mkdir(join(dirname(folder), 'plugins'), { recursive: true, mode: 0o750 });
    try {
      watch(folder, { signal, persistent: false }, () => this.#scanSoon(GATHER_MS)).on('error', (err) =>
        log.warn('stopped watching the plugin registration folder', { folder, err }),
      );
    } catch (error) {
      log.warn('cannot watch the plugin registration folder', { folder, err: errorMessage(error) });
    }
    signal.addEventListener('abort', () => this.#stop(), { once: true });
    await this.#scan();
  }

  #stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    for (const plugins of this.#options.types.values()) plugins.close();
  }

  #scanSoon(afterMs: number): void {
    if (this.#isStopped) return;
    this.#timer?.cancel();
    this.#timer = this.#options.clock.setTimer(afterMs, () => void this.#scan());
  }

  async #scan(): Promise<void> {
    if (this.#isScanning) return this.#scanSoon(GATHER_MS);
    this.#isScanning = true;
    const { folder, log } = this.#options;
    try {
      const sockets = await socketsIn(folder);
      const gone = [...this.#found].filter(([key]) => !sockets.has(key));
      for (const [key, { name, plugins }] of gone) {
        this.#found.delete(key);
        await plugins.remove(key);
        log.info('driver deregistered', { driver: name });
      }
      for (const [key, path] of sockets) if (!this.#found.has(key)) await this.#register(key, path);
    } catch (error) {
      log.warn('failed to scan for drivers', { folder, err: errorMessage(error) });
    } finally {
      this.#isScanning = false;
      this.#scanSoon(RESCAN_MS);
    }
  }

  async #register(key: string, path: string): Promise<void> {
    const { log } = this.#options;
    const service = loadProto('plugin-registration').service('pluginregistration.Registration');
    const channel = new Channel(`unix://${path}`, { keepaliveTimeMs: 0 });
    const options = { timeoutMs: ANSWER_MS };
    try {
      const info = await channel.unary<PluginInfo>(service, 'GetInfo', {}, options);
      let error = '';
      try {
        const plugins = this.#options.types.get(info.type);
        if (plugins === undefined) throw new Error(`plugins of type ${info.type} are not supported`);
        const endpoint = info.endpoint.replace(/^unix:\/\//, '');
        await plugins.add(key, info.name, endpoint === '' ? path : endpoint, info.supportedVersions);
        this.#found.set(key, { name: info.name, plugins });
        log.info('driver registered', { driver: info.name });
      } catch (reason) {
        error = errorMessage(reason);
        log.warn('failed to register a driver', { driver: info.name, err: error });
      }
      const status = { pluginRegistered: error === '', error };
      await channel.unary(service, 'NotifyRegistrationStatus', status, options);
    } catch (error) {
      log.warn('a plugin registration socket is not responding', { path, err: errorMessage(error) });
    } finally {
      channel.close();
    }
  }
}

/** Finds the sockets in the folder and its subfolders. Returns a map from each socket's key to its path. */
async function socketsIn(folder: string, depth = 1): Promise<Map<string, string>> {
  const found = new Map<string, string>();
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.name.startsWith('.')) continue;
    if (entry.isDirectory() && depth < DEPTH_MAX) {
      for (const [key, inner] of await socketsIn(path, depth + 1)) found.set(key, inner);
    } else if (entry.isSocket()) {
      const { ino, ctimeMs } = await stat(path);
      found.set(`${path} ${ino} ${ctimeMs}`, path);
    }
  }
  return found;
}
