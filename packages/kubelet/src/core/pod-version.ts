import type { PodObject } from './types.ts';

export function versionOf(pod: PodObject | undefined): number {
  return Number(pod?.metadata.resourceVersion ?? 0);
}

/**
 * Reports whether the pod's resourceVersion has decreased, which means that etcd was restored from a
 * snapshot. The stored status is then older than the one that the kubelet last wrote.
 */
export function isRolledBack(before: PodObject, pod: PodObject): boolean {
  return versionOf(pod) < versionOf(before);
}
