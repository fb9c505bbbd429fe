/**
 * Helpers shared by the PodTopologySpread filter and score plugins. They determine a pod's constraints, and
 * which pods and nodes count towards them.
 */
import {
  isTerminating,
  type LabelMatcher,
  requiredNodeAffinity,
  type TopologySpreadConstraint,
  untolerated,
} from '@kubelab/api';
import type { ClusterView } from './framework.ts';
import type { NodeInfo } from './node-info.ts';
import { selectorOf } from './pod-affinity.ts';
import type { AnyPod, PodInfo } from './pod-info.ts';

export interface SpreadConstraint {
  readonly topologyKey: string;
  readonly maxSkew: number;
  readonly minDomains: number;
  readonly selector: LabelMatcher;
  readonly honorsAffinity: boolean;
  readonly honorsTaints: boolean;
}

/** Returns the pod's hard or soft constraints. `defaults` only apply to a pod without any constraints. */
export function spreadConstraints(
  pod: AnyPod,
  cluster: Pick<ClusterView, 'objects'>,
  whenUnsatisfiable: 'DoNotSchedule' | 'ScheduleAnyway',
  defaults: readonly DefaultConstraint[],
): SpreadConstraint[] {
  const own = pod.spec.topologySpreadConstraints ?? [];
  const all: typeof own = own.length === 0 ? defaults : own;
  const constraints = all.filter((constraint) => constraint.whenUnsatisfiable === whenUnsatisfiable);
  if (constraints.length === 0) return [];
  // The default constraints spread the pods of the same Service or controller, so they do not apply to a pod
  // that has neither.
  const siblings = own.length === 0 ? cluster.objects.ownerSelector(pod) : undefined;
  if (own.length === 0 && siblings === undefined) return [];
  return constraints.map((constraint) => ({
    topologyKey: constraint.topologyKey,
    maxSkew: constraint.maxSkew,
    minDomains: constraint.minDomains ?? 1,
    selector: siblings ?? selectorOf(constraint, pod.metadata.labels),
    honorsAffinity: constraint.nodeAffinityPolicy !== 'Ignore',
    honorsTaints: constraint.nodeTaintsPolicy === 'Honor',
  }));
}

/** A default constraint from the scheduler configuration, for pods that specify no constraints. */
export type DefaultConstraint = Pick<
  TopologySpreadConstraint,
  'maxSkew' | 'topologyKey' | 'whenUnsatisfiable'
>;

/** Returns a predicate that tells whether the pods on a node count towards the constraint. */
export function nodeCounter(pod: AnyPod, constraint: SpreadConstraint): (node: NodeInfo) => boolean {
  const isWanted = (constraint.honorsAffinity ? requiredNodeAffinity(pod) : undefined) ?? (() => true);
  return ({ node }) =>
    isWanted(node) &&
    !(
      constraint.honorsTaints &&
      untolerated(node.spec?.taints, pod.spec.tolerations, ['NoSchedule', 'NoExecute']) !== undefined
    );
}

/** Counts the pods in `namespace` that match the selector, excluding terminating pods. */
export function countMatching(
  pods: Iterable<PodInfo>,
  namespace: string | undefined,
  selector: LabelMatcher,
): number {
  let count = 0;
  for (const { pod } of pods) {
    if (pod.metadata.namespace === namespace && !isTerminating(pod) && selector.matches(pod.metadata.labels))
      count++;
  }
  return count;
}
