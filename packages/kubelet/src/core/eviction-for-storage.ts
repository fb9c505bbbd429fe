/**
 * Checks whether a pod writes more to the node's disk than its limits allow. Upstream:
 * `localStorageEviction`.
 */
import { bytesOf, isSidecar, podLimits, quantityOf } from '@kubelab/api';
import { type PodObject } from './types.ts';

export interface LocalUsage {
  /** Size of each emptyDir by volume name. */
  readonly volumeBytes: ReadonlyMap<string, number>;
  /** The size of each container's own files and log, keyed by container name. */
  readonly containerBytes: ReadonlyMap<string, number>;
}

/** Reports whether the pod has any storage limit, in which case its usage has to be measured. */
export function hasStorageLimit(pod: PodObject): boolean {
  return (
    (pod.spec.volumes ?? []).some(({ emptyDir }) => emptyDir?.sizeLimit !== undefined) ||
    podLimits(pod)['ephemeral-storage'] !== undefined
  );
}

/** Returns the reason why the pod has to be evicted, or undefined if it is within its storage limits. */
export function storageProblem(pod: PodObject, usage: LocalUsage): string | undefined {
  for (const { name, emptyDir } of pod.spec.volumes ?? []) {
    const limit = emptyDir?.sizeLimit;
    // The kernel enforces the limit of a tmpfs. It holds more only while a resize cannot shrink it.
    if (limit === undefined || bytesOf(limit) === 0 || emptyDir?.medium === 'Memory') continue;
    if ((usage.volumeBytes.get(name) ?? 0) > bytesOf(limit)) {
      return `Usage of EmptyDir volume "${name}" exceeds the limit "${limit}". `;
    }
  }
  // The total applies to the whole pod, even if only some of its containers have a limit.
  const total = podLimits(pod)['ephemeral-storage'];
  const used = [...usage.volumeBytes.values(), ...usage.containerBytes.values()];
  if (total !== undefined && used.reduce((sum, bytes) => sum + bytes, 0) > total) {
    const text = quantityOf('ephemeral-storage', total);
    return `Pod ephemeral local storage usage exceeds the total limit of containers ${text}. `;
  }
  for (const { name, resources } of [
    ...(pod.spec.initContainers?.filter(isSidecar) ?? []),
    ...pod.spec.containers,
  ]) {
    const limit = resources?.limits?.['ephemeral-storage'] ?? 0;
    if (bytesOf(limit) > 0 && (usage.containerBytes.get(name) ?? 0) > bytesOf(limit)) {
      return `Container ${name} exceeded its local ephemeral storage limit "${limit}". `;
    }
  }
  return undefined;
}
