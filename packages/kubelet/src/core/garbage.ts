/**
 * Determines which images and containers can be removed from a node. Upstream: `images/image_gc_manager.go`
 * and `kuberuntime_gc.go`.
 */
import type { Measurement } from './eviction-thresholds.ts';
import type { ContainerRecord, ImageInfo } from './runtime.ts';

/**
 * How many runs of each container are kept: the current run and the previous one. The previous run is kept so
 * that its log can still be read.
 */
export const RUNS_KEPT = 2;

export interface ImageGcPolicy {
  /**
   * If disk usage exceeds this fraction, images are removed until usage is below `lowShare`. A value of 1
   * disables this.
   */
  readonly highShare: number;
  readonly lowShare: number;
  readonly minAgeMs: number;
  /** Images that were not used for longer than this are always removed; 0 for no limit. */
  readonly maxAgeMs: number;
  /** If true, an image that has lost its last name to a newer one is removed when unused for `minAgeMs`. */
  readonly removesUnnamed?: boolean;
}

export interface ImageUse extends ImageInfo {
  readonly isUsed: boolean;
  readonly firstSeenMs: number;
  /** When the image was last used, or 0 if this kubelet has not seen it in use. */
  readonly lastUsedMs: number;
}

export interface ImagesToRemove {
  readonly remove: readonly ImageUse[];
  /** True if disk usage stays too high even after all the selected images are removed. */
  readonly isShort: boolean;
}

export function imagesToRemove(
  images: readonly ImageUse[],
  disk: Measurement,
  { highShare, lowShare, minAgeMs, maxAgeMs, removesUnnamed }: ImageGcPolicy,
  nowMs: number,
): ImagesToRemove {
  const unused = images
    .filter(({ isUsed, isPinned }) => !isUsed && isPinned !== true)
    .toSorted((a, b) => a.lastUsedMs - b.lastUsedMs || a.firstSeenMs - b.firstSeenMs);
  const restedMs = ({ lastUsedMs, firstSeenMs }: ImageUse) => nowMs - Math.max(lastUsedMs, firstSeenMs);
  const restMsMax = ({ names, digests }: ImageUse) =>
    removesUnnamed && names.length + digests.length === 0 ? minAgeMs : maxAgeMs || Infinity;
  const tooOld = unused.filter((image) => restedMs(image) > restMsMax(image));
  const usedBytes = disk.capacity - disk.available;
  if (highShare >= 1 || usedBytes < highShare * disk.capacity) return { remove: tooOld, isShort: false };
  const remove = new Set(tooOld);
  let excess = usedBytes - lowShare * disk.capacity;
  for (const image of tooOld) excess -= image.sizeBytes;
  for (const image of unused) {
    if (excess <= 0) break;
    if (remove.has(image) || nowMs - image.firstSeenMs < minAgeMs) continue;
    remove.add(image);
    excess -= image.sizeBytes;
  }
  return { remove: [...remove], isShort: excess > 0 };
}

/**
 * Returns the exited containers to remove, oldest first, so that at most `max` remain. The latest run of a
 * container is only removed if there are no other runs to remove.
 */
export function deadContainersToRemove(
  containers: readonly ContainerRecord[],
  max: number,
): ContainerRecord[] {
  const dead = containers.filter(({ state }) => state === 'exited');
  const key = ({ pod, name }: ContainerRecord) => `${pod.uid}/${name}`;
  const newest = new Map<string, number>();
  for (const record of containers) {
    newest.set(key(record), Math.max(newest.get(key(record)) ?? 0, record.attempt));
  }
  const isNewest = (record: ContainerRecord) => newest.get(key(record)) === record.attempt;
  return dead
    .toSorted(
      (a, b) => Number(isNewest(a)) - Number(isNewest(b)) || (a.finishedAtMs ?? 0) - (b.finishedAtMs ?? 0),
    )
    .slice(0, Math.max(0, dead.length - max));
}
