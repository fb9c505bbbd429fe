import type { Pod, PodSpec, PodStatus, ResourceRequirements } from '../../../generated/types.ts';
import { podLimits, podRequests, quantityOf, type ResourceAmounts } from '../../../helpers/pod-resources.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import {
  defaultHostPorts,
  defaultPodSpec,
  dropInitContainerAnnotations,
} from '../../shared/pod-template/defaults.ts';
import { hasBadAmounts, isPageSize } from '../../shared/resources.ts';

/**
 * Sets a pod's defaults, including those that do not apply to pod templates: missing requests are copied from
 * limits, and service links are enabled.
 */
export function defaultPod(pod: Pod): void {
  pod.spec ??= { containers: [] };
  defaultPodSpec(pod.spec);
  for (const container of [...(pod.spec.containers ?? []), ...(pod.spec.initContainers ?? [])]) {
    requestWhatIsLimited(container.resources);
  }
  defaultPodLevelResources(pod.spec);
  if ((pod.spec.terminationGracePeriodSeconds ?? 0) < 0) pod.spec.terminationGracePeriodSeconds = 1;
  pod.spec.enableServiceLinks ??= true;
  if (pod.spec.hostNetwork === true) defaultHostPorts(pod.spec);
  dropInitContainerAnnotations(pod.metadata);
  if (pod.status !== undefined) mirrorPodIp(pod.status);
}

/**
 * `podIP` repeats the first of `podIPs`. If they disagree, it takes precedence, because older clients know
 * only this field.
 */
function mirrorPodIp(status: PodStatus): void {
  const first = status.podIPs?.[0]?.ip;
  if (status.podIP && status.podIP !== first) status.podIPs = [{ ip: status.podIP }];
  else if (first) status.podIP = first;
}

/**
 * Restores the stored pod-level resources if an update only adds defaults to them. Pods stored by older
 * kubelab versions lack some. Adding those would count as a change to the spec, and the update would be
 * rejected.
 */
export function keepStoredPodLevelResources({ spec }: Pod, old: Pod): void {
  const { resources } = old.spec;
  if (resources === undefined) return;
  const defaulted = { ...old.spec, resources: { ...resources } };
  defaultPodLevelResources(defaulted);
  if (semanticEqual(spec.resources, defaulted.resources)) spec.resources = resources;
}

function requestWhatIsLimited(resources: ResourceRequirements | undefined): void {
  if (resources?.limits === undefined) return;
  resources.requests = { ...resources.limits, ...resources.requests };
}

/**
 * Completes the pod-level resources, if the pod sets any. A huge pages limit defaults to the sum of the
 * containers' limits. If the pod then has limits, a request defaults to the sum of the containers' requests,
 * or to the pod-level limit if no container requests the resource.
 */
function defaultPodLevelResources(spec: PodSpec): void {
  const { resources, initContainers } = spec;
  if (resources === undefined || hasBadAmounts(spec)) return;
  const { limits, requests } = resources;
  if (Object.keys({ ...limits, ...requests }).length === 0) return;
  const ofContainers = { spec: { containers: spec.containers ?? [], initContainers } };
  const pages = quantitiesOf(
    podLimits(ofContainers),
    (name) => isPageSize(name) && requests?.[name] === undefined,
  );
  if (Object.keys({ ...pages, ...limits }).length === 0) return;
  resources.limits = { ...pages, ...limits };
  const totals = quantitiesOf(podRequests(ofContainers), (name) => name === 'cpu' || name === 'memory');
  resources.requests = { ...resources.limits, ...totals, ...requests };
}

function quantitiesOf(amounts: ResourceAmounts, isWanted: (name: string) => boolean): Record<string, string> {
  const wanted = Object.entries(amounts).filter(([name]) => isWanted(name));
  return Object.fromEntries(wanted.map(([name, amount]) => [name, quantityOf(name, amount)]));
}
