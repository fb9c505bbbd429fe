/**
 * Computes the cgroup v2 settings that control memory below its limit: throttling (`memory.high`), protection
 * of requests from reclaim (`memory.min` and `memory.low`), and swap. All of them are off by default.
 *
 * In Kubernetes: the features MemoryQoS and NodeSwap, in pkg/kubelet/cm and pkg/kubelet/kuberuntime.
 */
import { amountOf, podQosClass, podRequests } from '@kubelab/api';
import { isCritical } from './eviction.ts';
import type { ContainerSpec, PodObject } from './types.ts';

export interface MemoryControls {
  /** Where throttling begins, as a fraction of the way from the request to the limit. */
  readonly throttlingFactor: number | undefined;
  /** Whether requests are protected: always for Guaranteed pods, and if possible for Burstable pods. */
  readonly protectsRequests: boolean;
  /** With `LimitedSwap`, the bytes of swap for each requested byte of memory. */
  readonly swapRatio: number | undefined;
  /** Stands in for the limit of a container that has none. */
  readonly allocatableBytes: number;
}

/** The content of cgroup files, by their names. */
export type MemoryFiles = Readonly<Record<string, string>>;

const PAGE_BYTES = 4096;

export function containerMemoryFiles(
  pod: PodObject,
  container: ContainerSpec,
  node: MemoryControls,
): MemoryFiles {
  const [request, limit] = [memoryOf(container, 'requests'), memoryOf(container, 'limits')];
  // A container without a limit is throttled by its pod's cgroup, if the pod has a limit.
  const ceiling = limit || (memoryOf(pod.spec, 'limits') > 0 ? 0 : node.allocatableBytes);
  const maySwap = podQosClass(pod) === 'Burstable' && !isCritical(pod) && request !== limit;

  return {
    ...throttling(request, ceiling, node),
    ...protection(pod, request, node),
    ...(node.swapRatio !== undefined && {
      'memory.swap.max': String(maySwap ? Math.floor(request * node.swapRatio) : 0),
    }),
  };
}

export function podMemoryFiles(pod: PodObject, node: MemoryControls): MemoryFiles {
  const request = podRequests(pod)['memory'] ?? 0;
  return { ...throttling(request, memoryOf(pod.spec, 'limits'), node), ...protection(pod, request, node) };
}

/**
 * Returns the settings of the cgroups of all pods and of the Burstable pods. The kernel protects a cgroup's
 * memory only as far as its ancestors are protected.
 */
export function classMemoryFiles(pods: readonly PodObject[]): Record<'all' | 'burstable', MemoryFiles> {
  const sum = (some: readonly PodObject[]) =>
    String(some.reduce((bytes, pod) => bytes + (podRequests(pod)['memory'] ?? 0), 0));
  const burstable = { 'memory.low': sum(pods.filter((pod) => podQosClass(pod) === 'Burstable')) };
  return { all: { ...burstable, 'memory.min': sum(pods) }, burstable };
}

function throttling(request: number, limit: number, { throttlingFactor }: MemoryControls): MemoryFiles {
  if (throttlingFactor === undefined) return {};
  const bytes = Math.floor((request + (limit - request) * throttlingFactor) / PAGE_BYTES) * PAGE_BYTES;
  return { 'memory.high': bytes > request ? String(bytes) : 'max' };
}

function protection(pod: PodObject, request: number, { protectsRequests }: MemoryControls): MemoryFiles {
  if (!protectsRequests) return {};
  return { [podQosClass(pod) === 'Guaranteed' ? 'memory.min' : 'memory.low']: String(request) };
}

function memoryOf({ resources }: Pick<ContainerSpec, 'resources'>, side: 'requests' | 'limits'): number {
  return amountOf('memory', resources?.[side]?.['memory'] ?? 0);
}
