import type { Result } from '@kubelab/client';

/** A reconcile that handles fewer pods than this is cheap, so it is not throttled. */
const PODS_MIN = 200;
const PODS_PER_MS = 20;

/**
 * Returns a reconcile result that delays the next reconcile of the same key. The delay is proportional to
 * `podCount`, the number of pods or nodes that this reconcile handled: 10,000 pods give half a second.
 *
 * A change to one pod or node triggers a reconcile of all of them, so without the delay the total work would
 * be quadratic. With it, the next reconcile handles many changes at once.
 */
export function restAfter(podCount: number, requeueAfterMs?: number): Result {
  return {
    ...(requeueAfterMs !== undefined && { requeueAfterMs }),
    ...(podCount >= PODS_MIN && { restMs: podCount / PODS_PER_MS }),
  };
}

/** Reading an object from the API server costs about this many times as much as handling a cached one. */
const LIVE_COST = 10;

/** Like `restAfter`, for a reconcile that has listed `objectCount` objects from the API server. */
export function restAfterListing(objectCount: number, requeueAfterMs?: number): Result {
  return restAfter(objectCount < PODS_MIN ? 0 : objectCount * LIVE_COST, requeueAfterMs);
}
