import { isPodTerminal } from '@kubelab/api';
import { errorMessage, logFailure } from '@kubelab/component-base';
import type { KubeletContext } from '../context.ts';
import type { Measurement } from '../core/eviction-thresholds.ts';
import {
  deadContainersToRemove,
  type ImageUse,
  imagesToRemove,
  type ImageGcPolicy,
} from '../core/garbage.ts';
import { every } from '../loops.ts';
import type { NodeReporter } from './node-reporter.ts';
import { diskSignals } from './node-signals.ts';

export interface GarbageCollectorOptions extends KubeletContext {
  readonly reporter: NodeReporter;
}

const COLLECT_MS = 60_000;

/** Removes unused images and old exited containers. */
export class GarbageCollector {
  readonly #options: GarbageCollectorOptions;
  readonly #policy: ImageGcPolicy;
  readonly #uses = new Map<string, ImageUse>();

  constructor(options: GarbageCollectorOptions) {
    const { flags } = options;
    const [high, low] = [flags['image-gc-high-threshold'], flags['image-gc-low-threshold']];
    if (high < 0 || high > 100 || low < 0 || low > high) {
      throw new Error(
        '--image-gc-low-threshold and --image-gc-high-threshold must be percentages, and the low threshold must not exceed the high one',
      );
    }
    this.#options = options;
    this.#policy = {
      highShare: high / 100,
      lowShare: low / 100,
      minAgeMs: flags['minimum-image-ttl-duration'],
      maxAgeMs: flags['image-maximum-gc-age'],
      // A lab's nodes have no disk threshold, so each load of a tag would leave an image behind forever.
      removesUnnamed: flags['images-endpoint'] !== undefined,
    };
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, flags, log, runtime } = this.#options;
    await every({ clock, log }, COLLECT_MS, signal, async () => {
      try {
        await this.#removeDeadContainers();
        const disk = await diskSignals((await runtime.imagePath()) ?? flags['root-dir']);
        if (disk !== undefined) await this.#removeImages(disk.bytes);
      } catch (err) {
        logFailure(log, 'garbage collection failed', err);
      }
    });
  }

  /**
   * Removes the containers of finished pods, and then all unused images. Called when the disk is nearly full.
   */
  async reclaim(): Promise<void> {
    const { runtime, workers } = this.#options;
    for (const { id, pod, state } of (await runtime.listPods()).containers) {
      const status = workers.byUid.get(pod.uid)?.status;
      if (state === 'exited' && isPodTerminal({ status })) await runtime.removeContainer(id);
    }
    const full = { available: 0, capacity: Number.MAX_SAFE_INTEGER };
    await this.#removeImages(full, { ...this.#policy, highShare: 0, lowShare: 0 });
  }

  async #removeImages(disk: Measurement, policy = this.#policy): Promise<void> {
    const { runtime, clock, log } = this.#options;
    await this.#recordImageUses();
    const { remove, isShort } = imagesToRemove([...this.#uses.values()], disk, policy, clock.now());
    let freed = 0;
    for (const { id, names, sizeBytes } of remove) {
      try {
        await runtime.removeImage(id);
        this.#uses.delete(id);
        freed += sizeBytes;
        log.info('unused image removed', { image: names[0] ?? id, sizeBytes });
      } catch (err) {
        log.debug('failed to remove an image', { image: names[0] ?? id, err: errorMessage(err) });
      }
    }
    if (isShort && policy === this.#policy) {
      const percent = Math.ceil(100 - (100 * disk.available) / disk.capacity);
      const used = `${percent}% of ${(disk.capacity / 2 ** 30).toFixed(1)} GiB used`;
      const message =
        `Insufficient free disk space on the node's image filesystem (${used}). ` +
        `Failed to free sufficient space by deleting unused images (freed ${freed} bytes).`;
      this.#options.reporter.recordEvent('Warning', 'FreeDiskSpaceFailed', message);
    }
  }

  async #recordImageUses(): Promise<void> {
    const { runtime, clock } = this.#options;
    const now = clock.now();
    const [images, { containers }] = await Promise.all([runtime.listImages(), runtime.listPods()]);
    const used = new Set(containers.flatMap(({ image, imageId }) => [image, imageId]));
    const known = new Set(images.map(({ id }) => id));
    for (const id of this.#uses.keys()) if (!known.has(id)) this.#uses.delete(id);
    for (const image of images) {
      const isUsed = [image.id, ...image.names, ...image.digests].some((name) => used.has(name));
      const before = this.#uses.get(image.id);
      this.#uses.set(image.id, {
        ...image,
        isUsed,
        firstSeenMs: before?.firstSeenMs ?? now,
        lastUsedMs: isUsed ? now : (before?.lastUsedMs ?? 0),
      });
    }
  }

  async #removeDeadContainers(): Promise<void> {
    const { runtime, flags } = this.#options;
    const deadContainersMax = flags['maximum-dead-containers'];
    if (deadContainersMax < 0) return;
    const { containers } = await runtime.listPods();
    for (const { id } of deadContainersToRemove(containers, deadContainersMax))
      await runtime.removeContainer(id);
  }
}
