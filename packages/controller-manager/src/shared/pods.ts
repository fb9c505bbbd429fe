import { getCondition, type Pod } from '@kubelab/api';
import { type Cached, timeMs } from './objects.ts';

/** Pure functions about pods that several controllers use. */
export type CachedPod = Cached<Pod>;

/**
 * Returns the milliseconds until a pod has been ready for `minReadySeconds`: 0 if it is already available,
 * undefined if it is not ready.
 */
export function msUntilAvailable(pod: CachedPod, minReadySeconds: number, nowMs: number): number | undefined {
  const ready = getCondition(pod.status?.conditions, 'Ready');
  if (ready?.status !== 'True') return undefined;
  if (minReadySeconds === 0) return 0;
  if (!ready.lastTransitionTime) return undefined;
  return Math.max(0, timeMs(ready.lastTransitionTime) + minReadySeconds * 1000 - nowMs);
}

export function restartCount(pod: CachedPod): number {
  return Math.max(0, ...(pod.status?.containerStatuses ?? []).map((status) => status.restartCount ?? 0));
}

/** Returns the time at which the pod became ready, in ms since the epoch, or 0 if unknown. */
export function readySinceMs(pod: CachedPod): number {
  const ready = getCondition(pod.status?.conditions, 'Ready');
  return ready?.status === 'True' ? timeMs(ready.lastTransitionTime) : 0;
}
