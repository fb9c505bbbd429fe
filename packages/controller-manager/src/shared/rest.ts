import type { Result } from '@kubelab/client';

/** Passes over fewer pods than this are cheap and are not throttled. */
const PODS_MIN = 200;
const PODS_PER_MS = 20;

/**
 * The result of a pass over this many pods or nodes. Every change to one of them triggers another pass over all of them, so the
 * total work would be quadratic. To avoid that, the key is throttled in proportion to the count (half a second for 10,000 pods), and
 * the next pass handles many changes at once.
 */
export function restAfter(podCount: number, requeueAfterMs?: number): Result {
  return {
    ...(requeueAfterMs !== undefined && { requeueAfterMs }),
    ...(podCount >= PODS_MIN && { restMs: podCount / PODS_PER_MS }),
  };
}
