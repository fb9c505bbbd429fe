/**
 * Validates updates to a pod that has scheduling gates. Such a pod has no node yet, so its node selector and
 * node affinity may still be narrowed. Its pod affinity cannot change, because `matchLabelKeys` may already
 * have merged label values into the affinity's selectors.
 */
import { invalid } from '../../../field-errors.ts';
import type { NodeAffinity, NodeSelectorTerm, PodSpec } from '../../../generated/types.ts';
import { ownValue } from '../../../helpers/own-value.ts';
import { semanticEqual } from '../../../helpers/semantic-equal.ts';
import type { Errors } from '../../shared/checks.ts';

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';

export function isGated(spec: PodSpec): boolean {
  return (spec.schedulingGates ?? []).length > 0;
}

export function* validateGatedUpdate(spec: PodSpec, old: PodSpec): Errors {
  const selector = spec.nodeSelector ?? {};
  if (Object.entries(old.nodeSelector ?? {}).some(([key, value]) => ownValue(selector, key) !== value))
    yield invalid(
      'spec.nodeSelector',
      spec.nodeSelector,
      'only additions to spec.nodeSelector are allowed (no mutations or deletions)',
    );
  const [now, before] = [spec.affinity?.nodeAffinity, old.affinity?.nodeAffinity];
  if (!semanticEqual(now, before)) yield* validateNodeAffinityUpdate(now, before);
}

function* validateNodeAffinityUpdate(now: NodeAffinity | undefined, old: NodeAffinity | undefined): Errors {
  const before = old?.[REQUIRED]?.nodeSelectorTerms ?? [];
  if (before.length === 0) return;
  const terms = now?.[REQUIRED]?.nodeSelectorTerms ?? [];
  const path = `spec.affinity.nodeAffinity.${REQUIRED}.nodeSelectorTerms`;
  // Terms are ORed, so adding one would allow more nodes.
  if (terms.length !== before.length) {
    yield invalid(path, terms, 'no additions/deletions to non-empty NodeSelectorTerms list are allowed');
    return;
  }
  for (const [index, term] of terms.entries()) {
    if (!isNarrowed(term, before[index] ?? {}))
      yield invalid(`${path}[${index}]`, term, 'only additions are allowed (no mutations or deletions)');
  }
}

/**
 * Reports whether `term` only adds requirements to `old`, and so cannot match more nodes. An empty `old` is a
 * special case: it matches no node, so any added requirement would widen it. `term` must then be empty too.
 */
function isNarrowed(term: NodeSelectorTerm, old: NodeSelectorTerm): boolean {
  const wasEmpty = (old.matchExpressions ?? []).length + (old.matchFields ?? []).length === 0;
  if (wasEmpty) return (term.matchExpressions ?? []).length + (term.matchFields ?? []).length === 0;
  return (['matchExpressions', 'matchFields'] as const).every((field) =>
    (old[field] ?? []).every((requirement, index) => semanticEqual(term[field]?.[index], requirement)),
  );
}

/**
 * Returns `spec` with its node selector and node affinity reset to the old values, so that the caller can see
 * what else has changed.
 */
export function withPlacementOf(spec: PodSpec, old: PodSpec): PodSpec {
  const { nodeAffinity: _, ...others } = spec.affinity ?? {};
  const before = old.affinity?.nodeAffinity;
  const affinity = { ...others, ...(before !== undefined && { nodeAffinity: before }) };
  const isNothing = Object.values(affinity).every((value) => value === undefined);
  return {
    ...spec,
    nodeSelector: old.nodeSelector,
    affinity: isNothing && old.affinity === undefined ? undefined : affinity,
  };
}
