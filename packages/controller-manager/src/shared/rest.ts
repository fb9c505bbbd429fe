import type { Result } from '@kubelab/client';

/** Passes over fewer pods cost too little to delay anything for them. */
const PODS_MIN = 200;
const PODS_PER_MS = 20;

/**
 * The result of a pass that has looked at this many pods or nodes. Each change of one asks for another pass over all of them, so the work
 * would grow with the square of their number. Instead the key rests for a time that grows with it, half a second for 10,000 pods, and the
 * next pass sees many changes at once.
 */
export function restAfter(podCount: number, requeueAfterMs?: number): Result {
  return {
    ...(requeueAfterMs !== undefined && { requeueAfterMs }),
    ...(podCount >= PODS_MIN && { restMs: podCount / PODS_PER_MS }),
  };
}
