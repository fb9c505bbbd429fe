import type { Result } from '@kubelab/client';

/** Passes over fewer pods than this are cheap and are not throttled. */
const PODS_MIN = 200;
const PODS_PER_MS = 20;

/**
 * Returns a reconcile result that throttles the key in proportion to `podCount`, the number of pods or nodes in the pass (half a second for
 * 10,000). Each change to one of them triggers a pass over all of them, so without throttling the total work would be quadratic. With
 * throttling, the next pass handles many changes at once.
 */
export function restAfter(podCount: number, requeueAfterMs?: number): Result {
  return {
    ...(requeueAfterMs !== undefined && { requeueAfterMs }),
    ...(podCount >= PODS_MIN && { restMs: podCount / PODS_PER_MS }),
  };
}
