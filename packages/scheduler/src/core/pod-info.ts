import {
  type DeepReadonly,
  type HostPort,
  hostPortsOf,
  objectKey,
  type Pod,
  podRequests,
  type PodAffinityTerm,
  type ResourceAmounts,
  type WeightedPodAffinityTerm,
} from '@kubelab/api';
import { type AffinityTerm, affinityTermOf } from './pod-affinity.ts';
import { reservedRequests } from './resize.ts';

export type AnyPod = DeepReadonly<Pod>;

/** A pod with the precomputed requirements that plugins need. */
export interface PodInfo {
  readonly pod: AnyPod;
  readonly key: string;
  readonly priority: number;
  readonly requests: ResourceAmounts;
  /**
   * The CPU (millicores) and memory (bytes) requests used for scoring. Containers without requests count with
   * a default value.
   */
  readonly nonZero: { readonly cpu: number; readonly memory: number };
  readonly hostPorts: readonly HostPort[];
  readonly affinity: readonly AffinityTerm[];
  readonly antiAffinity: readonly AffinityTerm[];
  readonly preferredAffinity: readonly WeightedTerm[];
  readonly preferredAntiAffinity: readonly WeightedTerm[];
}

export interface WeightedTerm {
  readonly weight: number;
  readonly term: AffinityTerm;
}

/** Upstream's defaults for containers without requests, so that scores do not treat them as free. */
const DEFAULT_CPU_MILLIS = 100;
const DEFAULT_MEMORY_BYTES = 200 * 1024 * 1024;

export function podInfoOf(pod: AnyPod): PodInfo {
  const { affinity } = pod.spec;
  const terms = (list: readonly DeepReadonly<PodAffinityTerm>[] | undefined) =>
    (list ?? []).map((term) => affinityTermOf(pod, term));
  const weighted = (list: readonly DeepReadonly<WeightedPodAffinityTerm>[] | undefined) =>
    (list ?? []).map(({ weight, podAffinityTerm }) => ({
      weight,
      term: affinityTermOf(pod, podAffinityTerm),
    }));
  return {
    pod,
    key: objectKey(pod),
    priority: pod.spec.priority ?? 0,
    requests: reservedRequests(pod),
    nonZero: nonZeroRequests(pod),
    hostPorts: hostPortsOf(pod),
    affinity: terms(affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    antiAffinity: terms(affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    preferredAffinity: weighted(affinity?.podAffinity?.preferredDuringSchedulingIgnoredDuringExecution),
    preferredAntiAffinity: weighted(
      affinity?.podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution,
    ),
  };
}

export function hasPodAffinity(info: PodInfo): boolean {
  const { affinity, antiAffinity, preferredAffinity, preferredAntiAffinity } = info;
  return affinity.length + antiAffinity.length + preferredAffinity.length + preferredAntiAffinity.length > 0;
}

function nonZeroRequests(pod: AnyPod): { cpu: number; memory: number } {
  const withDefaults = (container: AnyPod['spec']['containers'][number]) => ({
    ...container,
    resources: {
      ...container.resources,
      requests: {
        cpu: `${DEFAULT_CPU_MILLIS}m`,
        memory: String(DEFAULT_MEMORY_BYTES),
        ...container.resources?.requests,
      },
    },
  });
  const requests = podRequests({ spec: { ...pod.spec, containers: pod.spec.containers.map(withDefaults) } });
  return { cpu: requests['cpu'] ?? 0, memory: requests['memory'] ?? 0 };
}
