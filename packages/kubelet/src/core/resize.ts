/**
 * In-place resize: the resources of a pod may change while it runs. The node only accepts a change that fits;
 * until then the pod keeps its previous resources. Upstream: `kubelet/allocation`.
 */
import {
  amountOf,
  isMemoryEmptyDir,
  podQosClass,
  podRequests,
  type ResourceRequirements,
  resourceAmounts,
  semanticEqual,
} from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import type { AppliedResources, ContainerRecord, ContainerResources } from './runtime.ts';
import {
  type ContainerSpec,
  containerStatusesOf,
  type PodObject,
  podContainers,
  type VolumeSpec,
} from './types.ts';

export type Resources = DeepReadonly<ResourceRequirements> | undefined;

/** The key for pod-level resources in an allocation. It cannot be a container's name. */
const WHOLE_POD = '';

/** The key for a memory-backed volume in an allocation, where its `sizeLimit` is a memory limit. */
const volumeKey = (name: string) => `volume/${name}`;

/** Allocated resources, keyed by container name, `WHOLE_POD` or `volumeKey`. */
export type Allocation = ReadonlyMap<string, Resources>;

/**
 * Returns the pod's allocation. For a running pod, the resources are taken from its status, so that a
 * restarted kubelet does not treat a rejected resize as accepted.
 */
export function allocationOf(pod: PodObject): Map<string, Resources> {
  const statuses = containerStatusesOf(pod.status);
  const ofContainers = podContainers(pod).map(({ spec }): [string, Resources] => {
    const given = statuses.find(({ name, state }) => name === spec.name && state?.running !== undefined);
    return [spec.name, given?.resources ?? spec.resources];
  });
  return new Map([...ofContainers, ...volumeSizes(pod)]).set(
    WHOLE_POD,
    pod.status?.resources ??
      (statuses.some(({ resources }) => resources !== undefined) ? undefined : pod.spec.resources),
  );
}

/** Returns the allocation that matches the resources requested in the pod's spec. */
export function requestedAllocation(pod: PodObject): Allocation {
  const ofContainers = podContainers(pod).map(({ spec }): [string, Resources] => [spec.name, spec.resources]);
  return new Map([...ofContainers, ...volumeSizes(pod)]).set(WHOLE_POD, pod.spec.resources);
}

function volumeSizes({ spec: { volumes = [] } }: PodObject): [string, Resources][] {
  return volumes
    .filter(isMemoryEmptyDir)
    .map(({ name, emptyDir: { sizeLimit } = {} }) => [
      volumeKey(name),
      sizeLimit === undefined ? undefined : { limits: { memory: sizeLimit } },
    ]);
}

export interface ResizeProblem {
  /**
   * `Deferred` means that the resize may be possible later, and `Infeasible` that it is never possible on
   * this node.
   */
  readonly reason: 'Deferred' | 'Infeasible';
  readonly message: string;
}

export function isResized(pod: PodObject, allocation: Allocation): boolean {
  return [...requestedAllocation(pod)].some(
    ([name, resources]) => allocation.has(name) && !isSame(resources, allocation.get(name)),
  );
}

function isSame(a: Resources, b: Resources): boolean {
  return (
    semanticEqual(resourceAmounts(a?.limits), resourceAmounts(b?.limits)) &&
    semanticEqual(resourceAmounts(a?.requests), resourceAmounts(b?.requests))
  );
}

/** Returns the reason why the node cannot provide the requested resources, or undefined if it can. */
export function resizeProblem(
  pod: PodObject,
  others: readonly PodObject[],
  allocatable: Readonly<Record<string, number>>,
): ResizeProblem | undefined {
  const wanted = podRequests(pod);
  for (const name of ['cpu', 'memory']) {
    const [amount, capacity] = [wanted[name] ?? 0, allocatable[name] ?? 0];
    if (amount > capacity) {
      const numbers = `${name}, requested: ${amount}, capacity: ${capacity}`;
      return { reason: 'Infeasible', message: `Node didn't have enough capacity: ${numbers}` };
    }
  }
  for (const name of ['cpu', 'memory']) {
    const used = others.reduce((sum, other) => sum + (podRequests(other)[name] ?? 0), 0);
    const [amount, capacity] = [wanted[name] ?? 0, allocatable[name] ?? 0];
    if (amount > 0 && used + amount > capacity) {
      const numbers = `${name}, requested: ${amount}, used: ${used}, capacity: ${capacity}`;
      return { reason: 'Deferred', message: `Node didn't have enough resource: ${numbers}` };
    }
  }
  return undefined;
}

export interface PendingResize {
  /** The pod with its requested resources. */
  readonly wanted: PodObject;
  /** Undefined if the resize has not been deferred yet. */
  readonly deferredAtMs: number | undefined;
}

export interface ResizingPod {
  /** The pod with its allocated resources. */
  readonly pod: PodObject;
  readonly pendingResize: PendingResize | undefined;
}

/**
 * Returns the other pods with the resources that they will have once the resizes that take precedence over
 * `own` are accepted. RESIZE-3: resizes that increase no request come first, then higher priorities, then
 * pods that may preempt others, then Guaranteed pods, and then those that have waited longest.
 */
export function afterEarlierResizes(
  own: ResizingPod,
  others: readonly ResizingPod[],
  allocatable: Readonly<Record<string, number>>,
): PodObject[] {
  const pods = new Map([own, ...others].map((each) => [each, each.pod]));
  const without = (one: ResizingPod) => [...pods].flatMap(([each, pod]) => (each === one ? [] : [pod]));
  const queue = [own, ...others].flatMap((each) =>
    each.pendingResize === undefined
      ? []
      : [{ each, wanted: each.pendingResize.wanted, rank: rankOf(each.pod, each.pendingResize) }],
  );
  queue.sort((a, b) => a.rank.map((value, at) => value - (b.rank[at] ?? 0)).find((gap) => gap !== 0) ?? 0);
  for (const { each, wanted } of queue) {
    if (each === own) break;
    if (resizeProblem(wanted, without(each), allocatable) === undefined) pods.set(each, wanted);
  }
  return without(own);
}

/** Returns a resize's sort keys. Lower values come first. */
function rankOf(pod: PodObject, { wanted, deferredAtMs = Number.MAX_SAFE_INTEGER }: PendingResize): number[] {
  const [before, after] = [podRequests(pod), podRequests(wanted)];
  const increases = ['cpu', 'memory'].some((name) => (after[name] ?? 0) > (before[name] ?? 0));
  return [
    Number(increases),
    -(pod.spec.priority ?? 0),
    Number(pod.spec.preemptionPolicy === 'Never'),
    Number(podQosClass(pod) !== 'Guaranteed'),
    deferredAtMs,
  ];
}

/** Returns the pod with its allocated resources in place of the requested ones. */
export function withAllocation(pod: PodObject, allocation: Allocation): PodObject {
  if (!isResized(pod, allocation)) return pod;
  const given = (container: ContainerSpec): ContainerSpec => ({
    ...container,
    resources: allocation.get(container.name),
  });
  const sized = (volume: VolumeSpec): VolumeSpec => {
    const sizeLimit = allocation.get(volumeKey(volume.name))?.limits?.['memory'];
    return isMemoryEmptyDir(volume) ? { ...volume, emptyDir: { ...volume.emptyDir, sizeLimit } } : volume;
  };

  return {
    ...pod,
    spec: {
      ...pod.spec,
      ...(pod.spec.volumes && { volumes: pod.spec.volumes.map(sized) }),
      resources: allocation.get(WHOLE_POD),
      containers: pod.spec.containers.map(given),
      ...(pod.spec.initContainers === undefined
        ? {}
        : { initContainers: pod.spec.initContainers.map(given) }),
    },
  };
}

export interface ResourceChange {
  readonly resources: AppliedResources;
  readonly lowersMemory: boolean;
  /** True if the container's resize policy requires a restart for this change. */
  readonly needsRestart: boolean;
}

/**
 * Returns the change that brings a running container from its `applied` resources to its allocated ones, or
 * undefined if none is needed.
 */
export function resourceChange(
  container: ContainerSpec,
  record: ContainerRecord,
  wanted: ContainerResources,
  applied: Resources,
): ResourceChange | undefined {
  const now = record.resources;
  if (now === undefined) return undefined;
  const resources: AppliedResources = {
    cpuShares: wanted.cpuShares ?? 0,
    cpuQuotaUs: wanted.cpuQuotaUs ?? 0,
    ...(wanted.cpuPeriodUs !== undefined && { cpuPeriodUs: wanted.cpuPeriodUs }),
    memoryBytes: wanted.memoryBytes ?? 0,
  };
  // Compares the specs, because some changes, such as a new memory request, are not visible in the cgroup.
  const differs = (name: string) =>
    (['requests', 'limits'] as const).some(
      (side) =>
        amountOf(name, applied?.[side]?.[name] ?? 0) !==
        amountOf(name, container.resources?.[side]?.[name] ?? 0),
    );
  const changesCpu =
    differs('cpu') || now.cpuShares !== resources.cpuShares || now.cpuQuotaUs !== resources.cpuQuotaUs;
  const changesMemory = differs('memory') || now.memoryBytes !== resources.memoryBytes;
  if (!changesCpu && !changesMemory) return undefined;
  const restartsFor = (name: string) =>
    (container.resizePolicy ?? []).some(
      ({ resourceName, restartPolicy }) => resourceName === name && restartPolicy === 'RestartContainer',
    );
  return {
    resources,
    lowersMemory: isLower(resources.memoryBytes, now.memoryBytes),
    needsRestart: (changesCpu && restartsFor('cpu')) || (changesMemory && restartsFor('memory')),
  };
}

/**
 * Rejects a resize that changes a request of a Guaranteed pod, on a node that assigns CPUs or memory to
 * containers exclusively.
 */
export function exclusiveResizeProblem(
  wanted: PodObject,
  allocated: PodObject,
  name: 'CPU' | 'memory',
): string | undefined {
  const resource = name.toLowerCase();
  const requests = (pod: PodObject) =>
    podContainers(pod).map(({ spec }) => amountOf(resource, spec.resources?.requests?.[resource] ?? 0));
  if (podQosClass(wanted) !== 'Guaranteed' || semanticEqual(requests(wanted), requests(allocated)))
    return undefined;
  return `Resize is infeasible for Guaranteed Pods when ${name} allocation mode is exclusive`;
}

/** Reports whether `limit` is lower than `before`. A value of 0 means unlimited. */
export function isLower(limit: number, before: number): boolean {
  return limit > 0 && (before === 0 || limit < before);
}

/** Returns the message of a resize event, which ends with the containers' resources as JSON. */
export function resizeMessage(stage: string, { metadata, spec }: PodObject, error?: string): string {
  const summary = ({ name, resources = {} }: ContainerSpec) => ({ name, resources });
  const volumes = spec.volumes?.filter(isMemoryEmptyDir).map(({ name, emptyDir }) => ({ name, emptyDir }));
  const details = {
    initContainers: spec.initContainers?.map(summary),
    containers: spec.containers.map(summary),
    volumes: volumes?.length ? volumes : undefined,
    generation: metadata.generation ?? 0,
    error,
  };
  return `Pod resize ${stage}: ${JSON.stringify(details)}`;
}
