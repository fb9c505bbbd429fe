import {
  type DeepReadonly,
  type HostPort,
  hostPortsOf,
  type LabelMatcher,
  type LabelSelector,
  labelSelectorMatcher,
  nothing,
  objectKey,
  type Pod,
  podRequests,
  type PodAffinityTerm,
  type ResourceAmounts,
} from '@kubelab/api';

export type AnyPod = DeepReadonly<Pod>;

/** A pod with the requirements that rules need, derived once. */
export interface PodInfo {
  readonly pod: AnyPod;
  readonly key: string;
  readonly priority: number;
  readonly requests: ResourceAmounts;
  /** CPU (milli) and memory (bytes) as scores count them, with a default for containers without requests. */
  readonly nonZero: { readonly cpu: number; readonly memory: number };
  readonly hostPorts: readonly HostPort[];
  readonly affinity: readonly AffinityTerm[];
  readonly antiAffinity: readonly AffinityTerm[];
  readonly preferredAffinity: readonly WeightedTerm[];
  readonly preferredAntiAffinity: readonly WeightedTerm[];
}

export interface AffinityTerm {
  readonly topologyKey: string;
  readonly selector: LabelMatcher;
  readonly namespaces: ReadonlySet<string>;
  /** Matches the labels of namespaces. Matches nothing if the term has no namespaceSelector. */
  readonly namespaceSelector: LabelMatcher;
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
  const weighted = (
    list: readonly { weight: number; podAffinityTerm: DeepReadonly<PodAffinityTerm> }[] | undefined,
  ) =>
    (list ?? []).map(({ weight, podAffinityTerm }) => ({
      weight,
      term: affinityTermOf(pod, podAffinityTerm),
    }));
  return {
    pod,
    key: objectKey(pod),
    priority: pod.spec.priority ?? 0,
    requests: podRequests(pod),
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

function affinityTermOf(pod: AnyPod, term: DeepReadonly<PodAffinityTerm>): AffinityTerm {
  const listed = term.namespaces ?? [];
  const isOwnOnly = listed.length === 0 && term.namespaceSelector === undefined;
  return {
    topologyKey: term.topologyKey,
    selector: labelSelectorMatcher(selectorOf(term, pod.metadata.labels)),
    namespaces: new Set(isOwnOnly ? [pod.metadata.namespace ?? ''] : listed),
    namespaceSelector:
      term.namespaceSelector === undefined ? nothing : labelSelectorMatcher(term.namespaceSelector),
  };
}

/**
 * `matchLabelKeys` select pods with the same value as this pod, e.g. of `pod-template-hash`; `mismatchLabelKeys` select pods with any other
 * value.
 */
function selectorOf(
  { labelSelector, matchLabelKeys = [], mismatchLabelKeys = [] }: DeepReadonly<PodAffinityTerm>,
  labels: DeepReadonly<Record<string, string>> = {},
): DeepReadonly<LabelSelector> | undefined {
  if (labelSelector === undefined) return undefined;
  const byKeys = (keys: readonly string[], operator: string) =>
    keys.flatMap((key) => (labels[key] === undefined ? [] : [{ key, operator, values: [labels[key]] }]));
  const added = [...byKeys(matchLabelKeys, 'In'), ...byKeys(mismatchLabelKeys, 'NotIn')];
  if (added.length === 0) return labelSelector;
  return { ...labelSelector, matchExpressions: [...(labelSelector.matchExpressions ?? []), ...added] };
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
