/**
 * Protects a node's images from power failures. containerd and Docker record an image as present without
 * syncing the files that they have unpacked. After a power failure, they would keep starting containers from
 * empty files.
 * Invariants
 *   IMAGE-4  an image is on disk before a pod uses it, and one that was still being unpacked is fetched again
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { UNSYNCED_IMAGES, type UnsyncedImages } from '@kubelab/api/image-contents';
import { attempt, errorMessage, logFailure } from '@kubelab/component-base';
import { makeFolder, replaceFile, syncFileSystem, syncFolder } from '@kubelab/component-base/durable-files';
import { harmless } from '@kubelab/component-base/errors';
import type { KubeletContext } from '../context.ts';
import { type Runtime, RuntimeError } from '../core/runtime.ts';
import { namesIn, textOrEmpty } from '../files.ts';
import { onceWithRetry } from '../loops.ts';
import { PAUSE_IMAGE, pauseArchive } from '../runtime/pause-archive.ts';

interface Options extends Pick<KubeletContext, 'log' | 'random'> {
  /** The kubelet's folder, which must be on the same file system as the images. */
  readonly rootDir: string;
  readonly sync?: typeof syncFileSystem;
}

/** Returns the runtime that the kubelet must use instead. */
export async function withDurableImages(runtime: Runtime, options: Options): Promise<Runtime> {
  const { rootDir, log, random, sync = syncFileSystem } = options;
  const folder = join(rootDir, UNSYNCED_IMAGES);
  const syncing = new Map<string, Promise<void>>();

  async function settle(records: readonly string[], hasUnpacked = true): Promise<void> {
    if (hasUnpacked) await sync(rootDir);
    for (const record of records) await rm(record, { force: true });
    await syncFolder(folder);
  }

  const leftovers = (await namesIn(folder)).map((name) => join(folder, name));
  const recover = onceWithRetry(async () => {
    if (leftovers.length === 0) return;
    await discardUnsynced(runtime, leftovers);
    await settle(leftovers);
  });

  async function unpacking(image: string, unpack: () => Promise<void>): Promise<void> {
    await recover();
    const record = join(folder, random.uuid());
    const syncedIds = (await runtime.listImages()).map(({ id }) => id);
    await makeFolder(folder);
    await replaceFile(record, JSON.stringify({ names: [image], syncedIds } satisfies UnsyncedImages));

    await unpack().catch((error: unknown) => {
      // The next attempt reuses the layers that this one has finished.
      settle([record]).catch((err: unknown) => logFailure(log, 'failed to sync the images', err));
      throw error;
    });

    const synced = runtime
      .imageStatus(image)
      .then((info) => settle([record], !syncedIds.includes(info?.id ?? '')));
    syncing.set(image, synced);
    await synced.finally(() => syncing.delete(image));
  }

  // The runtime would load the pause image by itself, without a sync.
  const loadPauseImage = onceWithRetry(async () => {
    await recover();
    if ((await runtime.imageStatus(PAUSE_IMAGE)) === undefined)
      await unpacking(PAUSE_IMAGE, async () => runtime.loadImage(await pauseArchive(), PAUSE_IMAGE));
  });

  const calls: Partial<Runtime> = {
    // The kubelet calls this before the node is Ready. A later `kubelab load` would reuse the damaged layers.
    async version() {
      const version = await runtime.version();
      await recover().catch((err: unknown) => {
        // The kubelet has to run in order to free space. The calls below retry before any image is used.
        if (!/no space left on device|quota exceeded/i.test(errorMessage(err))) throw err;
        logFailure(log, 'failed to remove incomplete images', err);
      });
      return version;
    },
    pullImage: (image, ...rest) => unpacking(image, () => runtime.pullImage(image, ...rest)),
    loadImage(tar, image) {
      tar.on('error', harmless('the runtime reports it when it reads the stream'));
      return unpacking(image, () => runtime.loadImage(tar, image));
    },
    async imageStatus(image) {
      await recover();
      await syncing.get(image);
      return runtime.imageStatus(image);
    },
    async runPodSandbox(config) {
      await loadPauseImage();
      return runtime.runPodSandbox(config);
    },
  };
  return new Proxy(runtime, {
    get: (target, name): unknown => Reflect.get(Object.hasOwn(calls, name) ? calls : target, name),
  });
}

/** Removes the images and layers that were being unpacked when the node stopped. */
async function discardUnsynced(runtime: Runtime, records: readonly string[]): Promise<void> {
  // If a pod still runs, only the kubelet has restarted, and no file is lost.
  if ((await runtime.listPods()).sandboxes.some(({ isReady }) => isReady)) return;

  for (const record of records) {
    const text = await textOrEmpty(record);
    // Nothing is unpacked until the record is complete.
    const { names = [], syncedIds = [] } = attempt(() => JSON.parse(text) as UnsyncedImages) ?? {};
    for (const name of names) {
      const found = await runtime.imageStatus(name);
      if (found === undefined || syncedIds.includes(found.id)) continue;
      await runtime.removeImage(found.id).catch((error: unknown) => {
        // Docker keeps an image that a container has used.
        if (!(error instanceof RuntimeError) || error.reason === 'down') throw error;
      });
    }
  }

  await runtime.removeUnusedLayers?.();
}
