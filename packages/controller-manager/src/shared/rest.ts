import type { Result } from '@kubelab/client';

/** A reconcile that handles fewer pods than this is cheap, so it is not throttled. */
const PODS_MIN = 200;
const PODS_PER_MS = 20;

/**
 * Returns a reconcile result that delays the key's next reconcile in proportion to `podCount` (half a second for 10,000). `podCount` is the
 * number of pods or nodes that the reconcile handled.
 *
 * A change to any one pod or node triggers a reconcile of all of them, so the total work would be quadratic. The delay lets the next
 * reconcile handle many changes at once.
 */
export function restAfter(podCount: number, requeueAfterMs?: number): Result {
  return {
    ...(requeueAfterMs !== undefined && { requeueAfterMs }),
    ...(podCount >= PODS_MIN && { restMs: podCount / PODS_PER_MS }),
  };
}
