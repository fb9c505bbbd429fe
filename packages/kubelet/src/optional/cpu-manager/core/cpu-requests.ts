import { cpuMillis, podQosClass } from '@kubelab/api';
import { type ContainerSpec, podContainers, type PodObject } from '../../../core/types.ts';

/** The CPUs that a container has to have for itself: those of a Guaranteed pod, if it asks for whole ones. Otherwise 0. */
export function exclusiveCpus(pod: PodObject, { resources }: ContainerSpec): number {
  if (podQosClass(pod) !== 'Guaranteed') return 0;
  const millis = cpuMillis(resources?.requests?.['cpu'] ?? resources?.limits?.['cpu'] ?? 0);
  return millis % 1000 === 0 ? millis / 1000 : 0;
}

/** The most CPUs that the pod has for itself at a time. */
export function exclusivePodCpus(pod: PodObject): number {
  let [sidecars, most] = [0, 0];
  for (const { spec, kind } of podContainers(pod)) {
    if (kind === 'ephemeral') continue;
    const own = exclusiveCpus(pod, spec);
    most = Math.max(most, sidecars + own);
    if (kind !== 'init') sidecars += own;
  }
  return most;
}

/** Init containers end before others start, which then get their CPUs and memory. */
export function runsOnce(pod: PodObject): ReadonlySet<string> {
  return new Set(podContainers(pod).flatMap(({ spec, kind }) => (kind === 'init' ? [spec.name] : [])));
}
