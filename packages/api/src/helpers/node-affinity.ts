/**
 * Node affinity of pods, volumes and devices. It is shared by the scheduler, the kubelet and the DaemonSet
 * controller, which must agree.
 */
import type { NodeSelector, NodeSelectorTerm, PodSpec } from '../generated/kinds.ts';
import {
  hasKnownOperators,
  type Labels,
  labelSelectorMatcher,
  labelSetMatcher,
} from '../selectors/labels.ts';
import type { DeepReadonly } from './deep-readonly.ts';

type NodeLike = { readonly metadata: { readonly name: string; readonly labels?: Labels | undefined } };
type PodLike = { readonly spec: DeepReadonly<Pick<PodSpec, 'nodeSelector' | 'affinity'>> };
type NodeMatcher = (node: NodeLike) => boolean;

/**
 * Returns a matcher that requires all of the term's `matchExpressions` and `matchFields` to match. A term
 * that is empty or has an unknown operator matches nothing.
 */
export function nodeSelectorTermMatcher(term: DeepReadonly<NodeSelectorTerm>): NodeMatcher {
  const { matchExpressions = [], matchFields = [] } = term;
  const all = [...matchExpressions, ...matchFields];
  if (all.length === 0 || !hasKnownOperators(all)) return () => false;
  const labels = labelSelectorMatcher({ matchExpressions });
  const fields = labelSelectorMatcher({ matchExpressions: matchFields });
  return ({ metadata }) =>
    labels.matches(metadata.labels) && fields.matches({ 'metadata.name': metadata.name });
}

/** Returns a matcher that accepts a node if any of the selector's terms matches. */
export function nodeSelectorMatcher(selector: DeepReadonly<NodeSelector>): NodeMatcher {
  const terms = selector.nodeSelectorTerms.map(nodeSelectorTermMatcher);
  return (node) => terms.some((matches) => matches(node));
}

/**
 * Combines nodeSelector and required node affinity into one reusable matcher. Returns undefined if the pod
 * has neither.
 */
export function requiredNodeAffinity({ spec: { nodeSelector, affinity } }: PodLike): NodeMatcher | undefined {
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  if (nodeSelector === undefined && required === undefined) return undefined;
  const labels = labelSetMatcher(nodeSelector);
  const matchesAffinity = required === undefined ? () => true : nodeSelectorMatcher(required);
  return (node) => labels.matches(node.metadata.labels) && matchesAffinity(node);
}

export function nodeAffinityMatches(pod: PodLike, node: NodeLike): boolean {
  return requiredNodeAffinity(pod)?.(node) ?? true;
}
