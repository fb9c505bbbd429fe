import { appendFile, mkdir, readdir, rename, rm, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Clock, errorMessage, type Logger, logFailure } from '@kubelab/component-base';
import { expecting } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { Semaphore } from '@kubelab/component-base/semaphore';
import { RUNS_KEPT } from '../core/garbage.ts';
import { containerLogPath, podUidOfFolder } from '../core/names.ts';
import type { PodWorkerRegistry } from '../core/pod-worker-registry.ts';
import type { ContainerRecord, Runtime } from '../core/runtime.ts';
import { isStaticPod } from '../core/static-pod.ts';
import type { PodObject } from '../core/types.ts';
import { namesIn, sizeOf } from '../files.ts';
import type { KubeletFlags } from '../flags.ts';
import { repeat } from '../loops.ts';
import { type LogLimitFlags, logLimits } from '../runtime/log-limits.ts';
import { LogCopy } from './log-copy.ts';
import { linkFolder, linkName } from './log-links.ts';
import { rotate } from './rotate.ts';

export interface LogFilesOptions {
  readonly runtime: Runtime;
  readonly clock: Clock;
  readonly log: Logger;
  readonly flags: Pick<KubeletFlags, 'pod-logs-dir'> & LogLimitFlags;
  readonly workers: Pick<PodWorkerRegistry, 'knowsAllPods' | 'pods' | 'containers'>;
}

/** Upstream's defaults for containerLogMaxSize and containerLogMaxFiles. */
const LIMITS = { fileBytesMax: 10 * 1024 * 1024, filesMax: 5 };
const SYNC_MS = 5_000;

/**
 * Provides container logs as the files that log collectors expect. A CRI runtime writes these files itself.
 * With a Docker engine, logs are only copied while a pod on this node mounts the log folder. The logs of
 * static pods are always copied, because `kubectl logs` may not work when a static pod fails.
 * Invariants
 *   LOG-1  a pod's logs are kept as long as the pod exists, even if the kubelet does not know about the pod
 *          yet
 */
export class LogFiles {
  readonly #options: LogFilesOptions & typeof LIMITS;
  /** `/var/log/pods`: `<namespace>_<pod>_<uid>/<container>/<attempt>.log`. */
  readonly #podDir: string;
  /** The copies by container ID. A finished copy stays here, so that it is not repeated. */
  readonly #copies = new Map<string, { readonly copy: LogCopy; readonly podUid: string; isDone: boolean }>();
  readonly #passes = new Semaphore(1);

  constructor(options: LogFilesOptions, limits = LIMITS) {
    this.#options = { ...options, ...limits, ...logLimits(options.flags) };
    this.#podDir = options.flags['pod-logs-dir'];
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    const warn = (err: unknown) => logFailure(log, 'failed to sync log files', err);
    await repeat({ clock, intervalMs: SYNC_MS, signal }, () => this.sync(), warn);
    for (const { copy } of this.#copies.values()) copy.stop();
  }

  /**
   * Returns the runtime, wrapped so that copying a log begins when its container starts. A short Job can be
   * removed before the next pass.
   */
  copyingLogs(): Runtime {
    const { runtime } = this.#options;
    if (runtime.isHollow || runtime.writesLogFiles) return runtime;

    return Object.assign(Object.create(runtime) as Runtime, {
      startContainer: async (id: string) => {
        await runtime.startContainer(id);
        if (!this.#hasReader()) return;
        await this.#attempt(id, async () => {
          const record = await runtime.containerStatus(id);
          await this.#copy(record);
          await this.#link(record);
        });
      },
    });
  }

  /**
   * Creates the log files before a pod mounts them. Otherwise the pod would see an empty folder, or a
   * `FileOrCreate` volume would create an empty file where the log's symlink belongs.
   */
  async provideFor(pod: PodObject): Promise<void> {
    if (this.#options.runtime.isHollow || !readsLogs(pod, this.#podDir)) return;
    await this.#attempt(pod.metadata.name, () => this.sync());
  }

  sync(): Promise<void> {
    return this.#passes.run(() => this.#sync());
  }

  async #sync(): Promise<void> {
    const { runtime, workers } = this.#options;
    const containerDir = linkFolder(this.#podDir);
    let records = workers.containers().filter(({ startedAtMs }) => startedAtMs !== undefined);
    if (!runtime.writesLogFiles) {
      const pods = this.#hasReader() ? workers.pods() : workers.pods().filter(isStaticPod);
      const uids = new Set(pods.map(({ metadata }) => metadata.uid));
      records = records.filter(({ pod }) => uids.has(pod.uid));
      this.#endCopies(uids, new Set(records.map(({ id }) => id)));
      if (uids.size === 0) return;
      for (const record of records) await this.#attempt(record.name, () => this.#copy(record));
    }

    // A link's name contains the container id, so an existing link is already correct.
    await mkdir(containerDir, { recursive: true });
    const present = new Set(await readdir(containerDir));
    for (const record of records)
      if (!present.has(linkName(record))) await this.#attempt(record.name, () => this.#link(record));

    // `records` is cached, so it can lack a new container or have a removed one. The files decide instead.
    await this.#removeOldFolders();
    for (const name of present) {
      const link = join(containerDir, name);
      if (!pathExists(link)) await this.#attempt(name, () => rm(link, { force: true }));
    }

    if (runtime.writesLogFiles)
      for (const record of records) await this.#attempt(record.name, () => this.#rotate(record));
  }

  #hasReader(): boolean {
    return this.#options.workers.pods().some((pod) => readsLogs(pod, this.#podDir));
  }

  async #link(record: ContainerRecord): Promise<void> {
    const [target, folder] = [containerLogPath(this.#podDir, record), linkFolder(this.#podDir)];
    if (!pathExists(target)) return;
    await mkdir(folder, { recursive: true });
    await symlink(target, join(folder, linkName(record))).catch(expecting('EEXIST'));
  }

  /**
   * Runs `work` and logs any error, so that a failure with one file does not prevent the others from being
   * handled.
   */
  async #attempt(name: string, work: () => Promise<void>): Promise<void> {
    await work().catch((err: unknown) =>
      this.#options.log.warn('failed to update a log file', { name, err: errorMessage(err) }),
    );
  }

  async #copy(record: ContainerRecord): Promise<void> {
    if (this.#copies.has(record.id)) return;
    const { runtime, log, fileBytesMax, filesMax, clock } = this.#options;
    const path = containerLogPath(this.#podDir, record);
    const copy = new LogCopy({ runtime, record, path, fileBytesMax, filesMax, clock });
    const entry = { copy, podUid: record.pod.uid, isDone: false };
    this.#copies.set(record.id, entry);
    copy.run().then(
      () => (entry.isDone = true),
      (err: unknown) => {
        log.warn('failed to copy a log', { container: record.name, err: errorMessage(err) });
        this.#copies.delete(record.id); // the next pass restarts the copy
      },
    );

    // As with containerd, a container that prints nothing has an empty file.
    await mkdir(dirname(path), { recursive: true });
    await appendFile(path, '');

    // The engine deletes the logs of older runs with their containers, but not these copies.
    for (const name of await namesIn(dirname(path)))
      if (Number.parseInt(name, 10) <= record.attempt - RUNS_KEPT)
        await rm(join(dirname(path), name), { force: true });
  }

  /** Ends the copies of other pods. A copy in progress continues even if its container is not cached yet. */
  #endCopies(podUids: ReadonlySet<string>, ids: ReadonlySet<string>): void {
    for (const [id, { copy, podUid, isDone }] of this.#copies) {
      if (podUids.has(podUid) && (ids.has(id) || !isDone)) continue;
      copy.stop();
      this.#copies.delete(id);
    }
  }

  async #removeOldFolders(): Promise<void> {
    const { workers } = this.#options;
    // List the log folders first and the pods second. The kubelet knows a pod before its folder exists, so
    // this order never deletes a new pod's folder as a leftover.
    const names = await namesIn(this.#podDir);
    if (!workers.knowsAllPods) return; // LOG-1
    const uids = new Set([
      ...workers.pods().map(({ metadata }) => metadata.uid),
      ...workers.containers().map(({ pod }) => pod.uid),
    ]);
    for (const name of names) {
      if (!uids.has(podUidOfFolder(name)))
        await this.#attempt(name, () => removeTree(join(this.#podDir, name)));
    }
  }

  async #rotate(record: ContainerRecord): Promise<void> {
    const { runtime, fileBytesMax, filesMax, clock } = this.#options;
    const path = containerLogPath(this.#podDir, record);
    if (record.state !== 'running') return;
    // If someone has deleted the file, the runtime keeps writing to it until it is told to open a new one.
    if (!pathExists(path)) return runtime.reopenLog?.(record.id);
    if ((await sizeOf(path)) < fileBytesMax) return;
    const rotated = await rotate(path, filesMax, clock.now());
    try {
      await runtime.reopenLog?.(record.id);
    } catch (error) {
      // The runtime is still writing to the old file, so undo the rename and try again in the next pass.
      if (!pathExists(path)) await rename(rotated, path);
      throw error;
    }
  }
}

/** Reports whether the pod mounts the log folder, a parent of it, or a subfolder. */
export function readsLogs(pod: PodObject, podDir: string): boolean {
  return (pod.spec.volumes ?? []).some(({ hostPath }) => {
    const path = `${hostPath?.path.replace(/\/+$/, '')}/`;
    const isInside = path.startsWith(`${podDir}/`) || path.startsWith('/var/log/containers/');
    return hostPath !== undefined && (isInside || `${podDir}/`.startsWith(path));
  });
}
