import { type DeepReadonly, type NodeAffinity, nodeSelectorTermMatcher } from '@kubelab/api';
import type { ScorePlugin } from '../core/framework.ts';
import { scaleToMax } from '../core/normalize.ts';

/**
 * Sums the weights of the matching preferred node affinity terms: the pod's own, and those that the
 * configuration adds.
 */
export const nodeAffinityScoreWith = (added: DeepReadonly<NodeAffinity> = {}): ScorePlugin => ({
  name: 'NodeAffinity',
  dependsOn: ({ pod }) => [pod.spec.affinity?.nodeAffinity],
  score({ pod }) {
    const preferred = [added, pod.spec.affinity?.nodeAffinity].flatMap(
      (affinity) => affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [],
    );
    if (preferred.length === 0) return undefined;
    const terms = preferred.map(({ weight, preference }) => ({
      weight,
      matches: nodeSelectorTermMatcher(preference),
    }));
    return {
      score: ({ node }) => terms.reduce((sum, { weight, matches }) => sum + (matches(node) ? weight : 0), 0),
      normalize: (scores) => scaleToMax(scores),
    };
  },
});

export const nodeAffinityScore = nodeAffinityScoreWith();
