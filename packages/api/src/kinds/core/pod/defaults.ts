import type {
  Container,
  HTTPGetAction,
  Pod,
  PodSpec,
  PodStatus,
  ResourceRequirements,
} from '../../../generated/types.ts';
import { podLimits, podRequests, quantityOf, type ResourceAmounts } from '../../../helpers/pod-resources.ts';
import { compareQuantities } from '../../../quantity.ts';
import {
  defaultHostPorts,
  defaultPodSpec,
  dropInitContainerAnnotations,
} from '../../shared/pod-template/defaults.ts';
import { hasBadAmounts, isLimitOnly, isPageSize } from '../../shared/resources.ts';

/**
 * Sets a pod's defaults, including those that do not apply to pod templates: missing requests are copied from
 * limits, probes use HTTP/1.1, and service links are enabled.
 */
export function defaultPod(pod: Pod): void {
  pod.spec ??= { containers: [] };
  defaultPodSpec(pod.spec);
  for (const container of runningContainers(pod.spec)) {
    requestWhatIsLimited(container.resources);
    for (const action of httpActions(container)) if (action !== undefined) action.protocol ??= 'HTTP1';
  }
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

function runningContainers({ containers, initContainers }: PodSpec): Container[] {
  return [...(containers ?? []), ...(initContainers ?? [])];
}

function httpActions(container: Container | undefined): (HTTPGetAction | undefined)[] {
  const { livenessProbe, readinessProbe, startupProbe, lifecycle } = container ?? {};
  const handlers = [livenessProbe, readinessProbe, startupProbe, lifecycle?.postStart, lifecycle?.preStop];
  return handlers.map((handler) => handler?.httpGet);
}

/**
 * Removes the default `protocol` where the stored pod has none, because it predates the field. Adding it
 * would count as a change to the spec, and the update would be rejected.
 */
export function keepStoredProtocols({ spec }: Pod, old: Pod): void {
  const stored = runningContainers(old.spec).flatMap(httpActions);
  for (const [index, action] of runningContainers(spec).flatMap(httpActions).entries())
    if (action?.protocol === 'HTTP1' && stored[index]?.protocol === undefined) delete action.protocol;
}

function requestWhatIsLimited(resources: ResourceRequirements | undefined): void {
  if (resources?.limits === undefined) return;
  const limits = Object.entries(resources.limits).filter(([name]) => !isLimitOnly(name));
  if (limits.length > 0) resources.requests = { ...Object.fromEntries(limits), ...resources.requests };
}

const isCompute = (name: string) => name === 'cpu' || name === 'memory';
const isPodLevel = (name: string) => isCompute(name) || isPageSize(name);

/**
 * Completes the pod-level resources, if the pod sets any. This runs after mutating admission, so that it
 * counts injected containers and a LimitRange's defaults.
 */
export function defaultPodLevelResources(spec: PodSpec): void {
  const { resources, initContainers } = spec;
  if (resources === undefined || hasBadAmounts(spec)) return;
  if (!Object.keys({ ...resources.limits, ...resources.requests }).some(isPodLevel)) return;
  const ofContainers = { spec: { containers: spec.containers ?? [], initContainers } };
  const totalLimits = podLimits(ofContainers);

  // A huge pages limit defaults to the sum of the containers' limits.
  const isOpenPageSize = (name: string) => isPageSize(name) && resources.requests?.[name] === undefined;
  const limits = { ...quantitiesOf(totalLimits, isOpenPageSize), ...resources.limits };

  // A request defaults to the sum of the containers' requests, or else to the pod's limit.
  const requests = {
    ...Object.fromEntries(Object.entries(limits).filter(([name]) => isPodLevel(name))),
    ...quantitiesOf(podRequests(ofContainers), isCompute),
    ...resources.requests,
  };

  // If every container has a limit, the pod's limit defaults to their sum, but is not below its request.
  const containers = [...runningContainers(spec), ...(spec.ephemeralContainers ?? [])];
  const isLimited = (name: string) => containers.every((one) => one.resources?.limits?.[name] !== undefined);
  for (const [name, total] of Object.entries(quantitiesOf(totalLimits, isPodLevel))) {
    const request = requests[name];
    if (request !== undefined && isLimited(name))
      limits[name] ??= compareQuantities(request, total) > 0 ? request : total;
  }

  resources.requests = requests;
  if (Object.keys(limits).length > 0) resources.limits = limits;
}

function quantitiesOf(amounts: ResourceAmounts, isWanted: (name: string) => boolean): Record<string, string> {
  const wanted = Object.entries(amounts).filter(([name]) => isWanted(name));
  return Object.fromEntries(wanted.map(([name, amount]) => [name, quantityOf(name, amount)]));
}
