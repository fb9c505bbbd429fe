import { cpuMillis, podQosClass } from '@kubelab/api';
import { type ContainerSpec, podContainers, type PodObject } from '../../../core/types.ts';

/** The number of exclusive CPUs for a container: its request if the pod is Guaranteed and the request is an integer, otherwise 0. */
export function exclusiveCpus(pod: PodObject, { resources }: ContainerSpec): number {
  if (podQosClass(pod) !== 'Guaranteed') return 0;
  const millis = cpuMillis(resources?.requests?.['cpu'] ?? resources?.limits?.['cpu'] ?? 0);
  return millis % 1000 === 0 ? millis / 1000 : 0;
}

/** The maximum number of exclusive CPUs that the pod uses at any time. */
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

/** Init containers exit before the others start, so their CPUs and memory can be reused. */
export function runsOnce(pod: PodObject): ReadonlySet<string> {
  return new Set(podContainers(pod).flatMap(({ spec, kind }) => (kind === 'init' ? [spec.name] : [])));
}
