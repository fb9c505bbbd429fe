import { mkdir, readdir, rename, rm, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { errorMessage, logFailure } from '@kubelab/component-base';
import { pathExists } from '@kubelab/component-base/path-exists';
import { removeTree } from '@kubelab/component-base/remove-tree';
import type { KubeletContext } from '../context.ts';
import { RUNS_KEPT } from '../core/garbage.ts';
import { containerLogPath, podUidOfFolder } from '../core/names.ts';
import type { PodWorkerRegistry } from '../core/pod-worker-registry.ts';
import type { ContainerRecord } from '../core/runtime.ts';
import { isStaticPod } from '../core/static-pod.ts';
import type { PodObject } from '../core/types.ts';
import { namesIn, sizeOf } from '../files.ts';
import type { KubeletFlags } from '../flags.ts';
import { repeat } from '../loops.ts';
import { type LogLimitFlags, logLimits } from '../runtime/log-limits.ts';
import { LogCopy } from './log-copy.ts';
import { linkFolder, linkName } from './log-links.ts';
import { rotate } from './rotate.ts';

export interface LogFilesOptions extends Pick<KubeletContext, 'runtime' | 'clock' | 'log'> {
  readonly flags: Pick<KubeletFlags, 'pod-logs-dir'> & LogLimitFlags;
  readonly workers: Pick<PodWorkerRegistry, 'knowsAllPods' | 'pods' | 'containers'>;
}

/** Upstream's defaults for containerLogMaxSize and containerLogMaxFiles. */
const LIMITS = { fileBytesMax: 10 * 1024 * 1024, filesMax: 5 };
const SYNC_MS = 5_000;

/**
 * Provides container logs as the files that log collectors expect. A CRI runtime writes these files itself. With a Docker engine, logs are
 * only copied while a pod on this node mounts the log folder. The logs of static pods are always copied, because `kubectl logs` may not
 * work when a static pod fails.
 * Invariants
 *   LOG-1  a pod's logs are kept as long as the pod exists, even if the kubelet does not know about the pod yet
 */
export class LogFiles {
  readonly #options: LogFilesOptions & typeof LIMITS;
  /** `/var/log/pods`: `<namespace>_<pod>_<uid>/<container>/<attempt>.log`. */
  readonly #podDir: string;
  readonly #copies = new Map<string, LogCopy>();

  constructor(options: LogFilesOptions, limits = LIMITS) {
    this.#options = { ...options, ...limits, ...logLimits(options.flags) };
    this.#podDir = options.flags['pod-logs-dir'];
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    const warn = (err: unknown) => logFailure(log, 'failed to sync log files', err);
    await repeat({ clock, intervalMs: SYNC_MS, signal }, () => this.sync(), warn);
    for (const copy of this.#copies.values()) copy.stop();
  }

  async sync(): Promise<void> {
    const { runtime, workers } = this.#options;
    const { knowsAllPods } = workers;
    const containerDir = linkFolder(this.#podDir);
    let records = workers.containers().filter(({ startedAtMs }) => startedAtMs !== undefined);
    if (!runtime.writesLogFiles) {
      if (!workers.pods().some((pod) => readsLogs(pod, this.#podDir))) {
        const uids = new Set(workers.pods().flatMap((pod) => (isStaticPod(pod) ? [pod.metadata.uid] : [])));
        if (uids.size === 0) return this.#endCopies(new Set());
        records = records.filter(({ pod }) => uids.has(pod.uid));
      }
      this.#endCopies(new Set(records.map(({ id }) => id)));
      for (const record of records) await this.#copy(record);
    }
    await mkdir(containerDir, { recursive: true });
    const wanted = new Map(
      records.map((record) => [linkName(record), containerLogPath(this.#podDir, record)]),
    );
    // A link's name contains the container id, so an existing link is already correct.
    const present = new Set(await readdir(containerDir));
    // `records` is cached, so it can lack a new container or have a removed one. If the runtime writes the files, they decide instead.
    const followsFiles = runtime.writesLogFiles === true;
    for (const [name, target] of wanted) {
      if (!present.has(name) && (!followsFiles || pathExists(target)))
        await this.#attempt(name, () => symlink(target, join(containerDir, name)));
    }
    await this.#removeOldFolders();
    for (const name of present) {
      const link = join(containerDir, name);
      const isStale = followsFiles ? !pathExists(link) : knowsAllPods && !wanted.has(name);
      if (isStale) await this.#attempt(name, () => rm(link, { force: true }));
    }
    if (runtime.writesLogFiles)
      for (const record of records) await this.#attempt(record.name, () => this.#rotate(record));
  }

  /** Runs `work` and logs any error, so that a failure with one file does not prevent the others from being handled. */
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
    this.#copies.set(record.id, copy);
    copy.run().catch((err: unknown) => {
      log.warn('failed to copy a log', { container: record.name, err: errorMessage(err) });
      this.#copies.delete(record.id); // the next pass restarts the copy
    });

    // The engine deletes the logs of older runs with their containers, but not these copies.
    await this.#attempt(record.name, async () => {
      for (const name of await namesIn(dirname(path)))
        if (Number.parseInt(name, 10) <= record.attempt - RUNS_KEPT)
          await rm(join(dirname(path), name), { force: true });
    });
  }

  #endCopies(wanted: ReadonlySet<string>): void {
    for (const [id, copy] of this.#copies) {
      if (wanted.has(id)) continue;
      copy.stop();
      this.#copies.delete(id);
    }
  }

  async #removeOldFolders(): Promise<void> {
    const { workers } = this.#options;
    // List the log folders first and the pods second. The kubelet knows a pod before its folder exists, so this order never deletes a new
    // pod's folder as a leftover.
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
    return (
      hostPath !== undefined && (`${podDir}/`.startsWith(path) || path.startsWith('/var/log/containers/'))
    );
  });
}
