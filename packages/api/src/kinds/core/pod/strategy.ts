/** Changes that the server makes to a pod, and the fields that each subresource may change. */
import type { Container, Pod, PodAffinityTerm, PodCondition } from '../../../generated/types.ts';
import { ownValue } from '../../../helpers/own-value.ts';
import { keepMetadata, replaceAll } from '../../shared/subresources.ts';
import { defaultPodLevelResources } from './defaults.ts';

export function firstPodStatus(pod: Pod): Pod['status'] {
  const status: Pod['status'] = { phase: 'Pending' };
  if ((pod.spec.schedulingGates ?? []).length === 0) return status;
  const message = 'Scheduling is blocked due to non-empty scheduling gates';
  const lastTransitionTime = pod.metadata.creationTimestamp;
  status.conditions = [
    { type: 'PodScheduled', status: 'False', reason: 'SchedulingGated', message, lastTransitionTime },
  ];
  return status;
}

/**
 * Merges `matchLabelKeys` and `mismatchLabelKeys` into a new pod's label selectors, using the pod's own label
 * values. The scheduler and other clients then only need to read the selectors.
 */
export function mergeLabelKeys({ metadata, spec }: Pod): void {
  const { podAffinity, podAntiAffinity } = spec.affinity ?? {};
  for (const affinity of [podAffinity, podAntiAffinity]) {
    const required = affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
    const preferred = affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
    for (const term of [...required, ...preferred.map(({ podAffinityTerm }) => podAffinityTerm)])
      mergeInto(term, metadata.labels ?? {});
  }
  for (const constraint of spec.topologySpreadConstraints ?? []) mergeInto(constraint, metadata.labels ?? {});
}

function mergeInto(
  term: Partial<PodAffinityTerm> | undefined,
  labels: Readonly<Record<string, string>>,
): void {
  // A term without a `labelSelector` matches no pods, so there is no selector to merge `matchLabelKeys` and
  // `mismatchLabelKeys` into.
  if (term?.labelSelector === undefined) return;
  const { matchLabelKeys = [], mismatchLabelKeys = [] } = term;
  const added = [
    ...matchLabelKeys.map((key) => ({ key, operator: 'In' })),
    ...mismatchLabelKeys.map((key) => ({ key, operator: 'NotIn' })),
  ].flatMap(({ key, operator }) => {
    const value = ownValue(labels, key);
    return value === undefined ? [] : [{ key, operator, values: [value] }];
  });
  if (added.length === 0) return;
  term.labelSelector.matchExpressions = [...(term.labelSelector.matchExpressions ?? []), ...added];
}

/** An update cannot clear the pod-level resources, because older clients do not send them. */
export function keepOmittedResources({ spec }: Pod, old: Pod): void {
  if (old.spec.resources !== undefined) spec.resources ??= structuredClone(old.spec.resources);
}

/**
 * A status write cannot clear the QoS class, the names of generated claims or an observed generation, because
 * older clients do not send them.
 */
export function keepOmittedStatus(pod: Pod, { status: before = {} }: Pod): void {
  pod.status ??= {};
  const { status } = pod;
  if (!status.qosClass && before.qosClass) status.qosClass = before.qosClass;
  if (before.resourceClaimStatuses) status.resourceClaimStatuses ??= before.resourceClaimStatuses;
  if (before.extendedResourceClaimStatus)
    status.extendedResourceClaimStatus ??= before.extendedResourceClaimStatus;
  // Several conditions may have the same type. They are paired in order.
  const byType = Map.groupBy(before.conditions ?? [], ({ type }) => type);
  keepObservedGeneration(status, before);
  for (const condition of status.conditions ?? [])
    keepObservedGeneration(condition, byType.get(condition.type)?.shift());
}

type Observed = Pick<PodCondition, 'observedGeneration'>;

function keepObservedGeneration(target: Observed, before: Observed | undefined): void {
  if (!target.observedGeneration && before?.observedGeneration)
    target.observedGeneration = before.observedGeneration;
}

export function keepToEphemeralContainers(pod: Pod, old: Pod): void {
  const { ephemeralContainers } = pod.spec;
  replaceAll(pod, { ...old, metadata: pod.metadata, spec: { ...old.spec, ephemeralContainers } });
  keepMetadata(pod, old);
}

export function keepToResources(pod: Pod, old: Pod): void {
  // A container that was added, renamed or moved is kept as the client sent it, so that validation reports
  // it.
  const resized = (list: Container[] | undefined, before: Container[] | undefined) =>
    list?.map((wanted, index) => {
      const container = before?.[index];
      if (container?.name !== wanted.name) return wanted;
      return { ...container, resources: wanted.resources, resizePolicy: wanted.resizePolicy };
    });
  const containers = resized(pod.spec.containers, old.spec.containers) ?? [];
  const initContainers = resized(pod.spec.initContainers, old.spec.initContainers);
  const spec = {
    ...old.spec,
    resources: pod.spec.resources,
    containers,
    initContainers,
    volumes: pod.spec.volumes,
  };
  replaceAll(pod, { ...old, metadata: pod.metadata, spec });
  keepMetadata(pod, old);
  keepOmittedResources(pod, old);
  defaultPodLevelResources(pod.spec);
}
