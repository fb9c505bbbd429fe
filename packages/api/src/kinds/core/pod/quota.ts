import type { Container, Pod, PodSpec, ScopedResourceSelectorRequirement } from '../../../generated/types.ts';
import type { DeepReadonly } from '../../../helpers/deep-readonly.ts';
import { podQosClass } from '../../../helpers/pod-resources.ts';
import { isPodTerminal, isSidecar } from '../../../helpers/pods.ts';
import type { QuotaRules } from '../../../kind-rules.ts';
import {
  addLists,
  maxOfLists,
  type MutableResourceList,
  type ResourceList,
} from '../../../quota/resource-list.ts';
import { matchesName } from '../../shared/quota.ts';

type SeenPod = DeepReadonly<Pod>;
type SeenSpec = DeepReadonly<PodSpec>;
type Side = 'requests' | 'limits';

const NATIVE = ['cpu', 'memory', 'ephemeral-storage'] as const;
/** If a quota limits one of these resources, every container must specify a value for that resource. */
const REQUIRED_RESOURCES = new Set([
  'cpu',
  'memory',
  'requests.cpu',
  'requests.memory',
  'limits.cpu',
  'limits.memory',
]);

export const podQuota: QuotaRules<Pod> = {
  growsThrough: 'resize',
  usage: podUsage,
  concerns: isPodResource,
  isInScope: podMatchesScope,
  demand: missingResources,
};

/** Returns the quota usage of a pod. A terminated pod only counts towards `count/pods`. */
function podUsage(pod: SeenPod, nowMs: number): MutableResourceList {
  if (isPodTerminal(pod) || isPastGrace(pod, nowMs)) return {};
  const usage = computeUsage(podTotal(pod, 'requests'), podTotal(pod, 'limits'));
  return { pods: '1', ...usage };
}

function isPastGrace({ metadata }: SeenPod, nowMs: number): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds } = metadata;
  if (deletionTimestamp === undefined || deletionGracePeriodSeconds === undefined) return false;
  // The deletion timestamp already includes the grace period.
  return nowMs > Date.parse(deletionTimestamp);
}

/**
 * Returns the pod's total requests or limits, which is the larger of its usage during startup and its usage
 * while running. During startup, the pod uses one init container at a time, plus the sidecars started before
 * it. While running, it uses all regular containers and sidecars. Pod-level resources override the result.
 */
function podTotal({ spec, status }: SeenPod, side: Side): MutableResourceList {
  const statuses = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
  // Until a resize has taken effect, the quota is charged the larger of a container's old and new amounts.
  const amountsOf = ({ name, resources }: DeepReadonly<Container>) =>
    maxOfLists(resources?.[side], statuses.find((one) => one.name === name)?.resources?.[side]);
  let running: MutableResourceList = {};
  for (const container of spec.containers) running = addLists(running, amountsOf(container));
  let sidecars: MutableResourceList = {};
  let starting: MutableResourceList = {};
  for (const container of spec.initContainers ?? []) {
    const own = addLists(sidecars, amountsOf(container));
    if (isSidecar(container)) sidecars = own;
    starting = maxOfLists(starting, own);
  }
  const total = maxOfLists(addLists(running, sidecars), starting);
  // The same applies to a resize of the pod-level resources.
  const ofPod = maxOfLists(spec.resources?.[side], status?.resources?.[side]);
  for (const [name, amount] of Object.entries(ofPod))
    if (spec.resources?.[side]?.[name] !== undefined) total[name] = amount;
  return addLists(total, spec.overhead);
}

/**
 * Converts requests and limits to quota usage, keyed by `cpu`, `requests.cpu`, `limits.cpu` and so on. For
 * extended resources, only requests are counted.
 */
function computeUsage(requests: ResourceList, limits: ResourceList): MutableResourceList {
  const usage: MutableResourceList = {};
  for (const name of NATIVE) {
    const request = requests[name];
    if (request !== undefined) {
      usage[name] = String(request);
      usage[`requests.${name}`] = String(request);
    }
    const limit = limits[name];
    if (limit !== undefined) usage[`limits.${name}`] = String(limit);
  }
  for (const [name, request] of Object.entries(requests)) {
    if (name.startsWith('hugepages-')) usage[name] = String(request);
    if (name.startsWith('hugepages-') || name.includes('/')) usage[`requests.${name}`] = String(request);
  }
  return usage;
}

function isPodResource(name: string): boolean {
  if (name === 'pods') return true;
  const bare = name.replace(/^(?:requests|limits)\./, '');
  if ((NATIVE as readonly string[]).includes(bare)) return true;
  if (name.startsWith('hugepages-') || name.startsWith('requests.hugepages-')) return true;
  return name.startsWith('requests.') && bare.includes('/');
}

/**
 * Returns an error message that lists the containers missing a request or limit that the quota tracks, or
 * undefined if there are none.
 */
function missingResources({ spec }: SeenPod, names: readonly string[]): string | undefined {
  const required = names.filter((name) => REQUIRED_RESOURCES.has(name)).toSorted();
  const isSpecified = (
    resources: Container['resources'] | DeepReadonly<Container['resources']>,
    name: string,
  ) => computeUsage(resources?.requests ?? {}, resources?.limits ?? {})[name] !== undefined;
  const missing = required.flatMap((name) => {
    if (isSpecified(spec.resources, name)) return [];
    const silent = [...spec.containers, ...(spec.initContainers ?? [])].filter(
      ({ resources }) => !isSpecified(resources, name),
    );
    return silent.length === 0 ? [] : [`${name} for: ${silent.map((container) => container.name).join(',')}`];
  });
  return missing.length === 0 ? undefined : `must specify ${missing.join('; ')}`;
}

function podMatchesScope(
  pod: SeenPod,
  { scopeName, operator, values }: DeepReadonly<ScopedResourceSelectorRequirement>,
): boolean {
  switch (scopeName) {
    case 'Terminating':
      return (pod.spec.activeDeadlineSeconds ?? -1) >= 0;
    case 'NotTerminating':
      return (pod.spec.activeDeadlineSeconds ?? -1) < 0;
    case 'BestEffort':
      return podQosClass(pod) === 'BestEffort';
    case 'NotBestEffort':
      return podQosClass(pod) !== 'BestEffort';
    case 'PriorityClass':
      return matchesName(pod.spec.priorityClassName, operator, values);
    case 'CrossNamespacePodAffinity':
      return usesForeignNamespaces(pod.spec);
    default:
      return false;
  }
}

function usesForeignNamespaces({ affinity }: SeenSpec): boolean {
  const terms = [affinity?.podAffinity, affinity?.podAntiAffinity].flatMap((kind) => [
    ...(kind?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(kind?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map((one) => one.podAffinityTerm),
  ]);
  return terms.some((term) => (term.namespaces ?? []).length > 0 || term.namespaceSelector !== undefined);
}
