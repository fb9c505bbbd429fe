import type { Pod, PodSpec, ResourceRequirements } from '../../../generated/types.ts';
import { defaultHostPorts, defaultPodSpec } from '../../shared/pod-template/defaults.ts';

/** Defaults that only apply to pods and not to templates: requests equal to limits, and service links. */
export function defaultPod(pod: Pod): void {
  pod.spec ??= { containers: [] };
  defaultPodSpec(pod.spec);
  for (const container of [...(pod.spec.containers ?? []), ...(pod.spec.initContainers ?? [])]) {
    requestWhatIsLimited(container.resources);
  }
  defaultPodLevelRequests(pod.spec);
  if ((pod.spec.terminationGracePeriodSeconds ?? 0) < 0) pod.spec.terminationGracePeriodSeconds = 1;
  pod.spec.enableServiceLinks ??= true;
  if (pod.spec.hostNetwork === true) defaultHostPorts(pod.spec);
}

function requestWhatIsLimited(resources: ResourceRequirements | undefined): void {
  if (resources?.limits === undefined) return;
  resources.requests = { ...resources.limits, ...resources.requests };
}

/** Resources for which the pod as a whole has limits but no container has requests: the pod's requests equal its limits. */
function defaultPodLevelRequests(spec: PodSpec): void {
  const { resources } = spec;
  if (resources?.limits === undefined) return;
  const asked = [...spec.containers, ...(spec.initContainers ?? [])].flatMap((container) =>
    Object.keys(container.resources?.requests ?? {}),
  );
  for (const [name, limit] of Object.entries(resources.limits)) {
    if (asked.includes(name)) continue;
    resources.requests ??= {};
    resources.requests[name] ??= limit;
  }
}
