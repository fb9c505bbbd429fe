import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { bytesOf } from '@kubelab/api';
import { type Clock, errorMessage, type Logger } from '@kubelab/component-base';
import { expecting, ifMissing } from '@kubelab/component-base/errors';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { Semaphore } from '@kubelab/component-base/semaphore';
import { containerLogPath, podLogFolder } from '../core/names.ts';
import type { PodWorkerRegistry } from '../core/pod-worker-registry.ts';
import type { ContainerRecord, PodIdentity, Runtime } from '../core/runtime.ts';
import { namesIn } from '../files.ts';
import type { KubeletFlags } from '../flags.ts';
import { LogCopy } from './log-copy.ts';

export interface RemovedLogsOptions {
  readonly flags: KubeletFlags;
  readonly runtime: Runtime;
  readonly clock: Clock;
  readonly log: Logger;
  readonly workers: Pick<PodWorkerRegistry, 'pods'>;
}

interface Store extends RemovedLogsOptions {
  readonly folder: string;
  /** The limit on the total size of all files. */
  readonly bytesMax: number;
  /** The size of each pod's folder, oldest first. */
  readonly sizes: Map<string, number>;
}

/**
 * Returns the log folder (`/var/log`) and the folder for the logs of removed pods (`/var/log/removed-pods`).
 * The second folder has the same layout as `/var/log/pods`.
 */
export function logPlaces(flags: KubeletFlags): { readonly folder: string; readonly removedPods: string } {
  const folder = dirname(flags['pod-logs-dir']);
  return { folder, removedPods: join(folder, 'removed-pods') };
}

/** Information about a pod whose logs are kept, including its labels for searches. */
export interface RemovedPod extends PodIdentity {
  readonly labels: Readonly<Record<string, string>>;
}

/** The file that stores the `RemovedPod` information next to the pod's logs. */
const POD_FILE = 'pod.json';
/**
 * The log of one container instance may use at most 1/RUN_SHARE of the total space. A longer log is cut to
 * its last lines.
 */
const RUN_SHARE = 4;
const BLOCK_BYTES = 512;

/**
 * Wraps a runtime so that it retains the log of every removed container, which can then be read after the pod
 * is deleted. If there is not enough space, the logs of the oldest pods are deleted.
 */
export function keepingLogs(options: RemovedLogsOptions): Runtime {
  const { flags, runtime, log } = options;
  const bytesMax = bytesOf(flags['removed-pod-logs-max']);
  if (runtime.isHollow || bytesMax === 0) return runtime;
  const store: Store = { ...options, bytesMax, folder: logPlaces(flags).removedPods, sizes: new Map() };
  /** Serializes cleanups, so that one does not delete files while another measures their size. */
  const clearing = new Semaphore(1);
  // Inherit from the runtime instead of copying it, because a CRI runtime sets some of its properties only
  // after it has started.
  return Object.assign(Object.create(runtime) as Runtime, {
    async removeContainer(id: string) {
      try {
        const record = await runtime.containerStatus(id);
        if (record.startedAtMs !== undefined && record.state === 'exited') {
          await keep(store, record);
          await clearing.run(() => makeRoom(store, podLogFolder(record.pod)));
        }
      } catch (error) {
        // The container is removed even if its log could not be kept.
        log.debug('failed to keep the log of a removed container', { id, err: errorMessage(error) });
      }
      await runtime.removeContainer(id);
    },
  });
}

async function keep(options: Store, record: ContainerRecord): Promise<void> {
  const { runtime, clock, folder, bytesMax } = options;
  const { pod } = record;
  const place = join(folder, podLogFolder(pod));
  await mkdir(place, { recursive: true });
  const labels =
    options.workers.pods().find(({ metadata }) => metadata.uid === pod.uid)?.metadata.labels ?? {};
  const { namespace, name, uid } = pod;
  await writeFile(
    join(place, POD_FILE),
    JSON.stringify({ namespace, name, uid, labels } satisfies RemovedPod),
  );
  const path = containerLogPath(folder, record);
  await new LogCopy({ runtime, record, path, fileBytesMax: bytesMax / RUN_SHARE, filesMax: 1, clock }).run();
}

/**
 * Deletes the oldest pods' logs until the total is within `bytesMax`. Only the changed pod is measured again,
 * so that removals do not get slower as more pods are retained.
 */
async function makeRoom({ folder, bytesMax, sizes }: Store, changed: string): Promise<void> {
  if (sizes.size === 0) {
    const names = await readdir(folder);
    const times = await Promise.all(
      names.map(async (name) => [name, (await stat(join(folder, name))).mtimeMs] as const),
    );
    for (const [name] of times.toSorted(([, a], [, b]) => a - b))
      sizes.set(name, await sizeOf(join(folder, name)));
  }
  sizes.delete(changed);
  sizes.set(changed, await sizeOf(join(folder, changed)));
  let total = sizes.values().reduce((sum, bytes) => sum + bytes, 0);
  for (const [name, bytes] of sizes) {
    if (total <= bytesMax) return;
    await removeTree(join(folder, name));
    sizes.delete(name);
    total -= bytes;
  }
}

/** Returns the disk usage of a small folder. Unlike running `du`, this does not start a process. */
async function sizeOf(folder: string): Promise<number> {
  const paths = ['.', ...((await readdir(folder, { recursive: true }).catch(ifMissing)) ?? [])];
  const stats = await Promise.all(paths.map((path) => stat(join(folder, path)).catch(ifMissing)));
  return stats.reduce((sum, info) => sum + (info?.blocks ?? 0) * BLOCK_BYTES, 0);
}

/** Lists all retained log files, each with its pod and its path relative to the folder. */
export async function listRemovedLogs(
  folder: string,
): Promise<{ readonly pod: RemovedPod; readonly container: string; readonly path: string }[]> {
  const names = await namesIn(folder);
  const found = names.map(async (name) => {
    const text = await readFile(join(folder, name, POD_FILE), 'utf8').catch(expecting('ENOENT', 'ENOTDIR'));
    if (text === undefined) return [];
    const pod = JSON.parse(text) as RemovedPod;
    const files = await readdir(join(folder, name), { recursive: true });
    return files
      .filter((file) => file.includes('/'))
      .toSorted()
      .map((file) => ({ pod, container: file.split('/')[0] ?? '', path: `${name}/${file}` }));
  });
  return (await Promise.all(found)).flat();
}
