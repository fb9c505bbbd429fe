import type { Pod, PodSpec, ResourceRequirements } from '../../../generated/types.ts';
import { podRequests, quantityOf } from '../../../helpers/pod-resources.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import { defaultHostPorts, defaultPodSpec } from '../../shared/pod-template/defaults.ts';
import { hasBadAmounts } from '../../shared/resources.ts';

/**
 * Sets a pod's defaults, including those that do not apply to pod templates: missing requests are copied from limits, and service links are
 * enabled.
 */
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

/**
 * Restores the stored pod-level requests if an update only adds defaults to them. Pods stored by older kubelab versions lack some defaults.
 * Adding those would count as a change to the spec, and the update would be rejected.
 */
export function keepStoredPodLevelRequests({ spec }: Pod, old: Pod): void {
  const { resources } = old.spec;
  if (resources === undefined) return;
  const defaulted = { ...old.spec, resources: { ...resources } };
  defaultPodLevelRequests(defaulted);
  if (semanticEqual(spec.resources, defaulted.resources)) spec.resources = resources;
}

function requestWhatIsLimited(resources: ResourceRequirements | undefined): void {
  if (resources?.limits === undefined) return;
  resources.requests = { ...resources.limits, ...resources.requests };
}

/**
 * Sets default pod-level requests for a pod that has pod-level limits. For each resource, the default is the sum of the containers'
 * requests. If no container requests the resource, the default is the pod-level limit.
 */
function defaultPodLevelRequests(spec: PodSpec): void {
  const { resources, initContainers } = spec;
  if (resources === undefined || Object.keys(resources.limits ?? {}).length === 0 || hasBadAmounts(spec))
    return;
  const totals = Object.entries(podRequests({ spec: { containers: spec.containers ?? [], initContainers } }))
    .filter(([name]) => name === 'cpu' || name === 'memory')
    .map(([name, amount]) => [name, quantityOf(name, amount)] as const);
  resources.requests = { ...resources.limits, ...Object.fromEntries(totals), ...resources.requests };
}
