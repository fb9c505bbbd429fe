import type { ClusterView, ScorePlugin } from '../core/framework.ts';
import type { NodeInfo } from '../core/node-info.ts';
import { scaleMinToMax } from '../core/normalize.ts';
import { termMatches, TopologyCounts } from '../core/pod-affinity.ts';
import type { PodInfo, WeightedTerm } from '../core/pod-info.ts';

export interface InterPodAffinityArgs {
  /** The weight added to a node's score when an existing pod has a required affinity term that matches the new pod. */
  readonly hardPodAffinityWeight?: number;
  /** If true, the preferred affinity terms of existing pods are ignored, and only those of the new pod count. */
  readonly ignorePreferredTermsOfExistingPods?: boolean;
}

/**
 * Scores nodes by preferred pod affinity and anti-affinity. It counts the new pod's own terms, and also the terms of existing pods that
 * select the new pod.
 */
export const interPodAffinityScoreWith = (args: InterPodAffinityArgs = {}): ScorePlugin => ({
  name: 'InterPodAffinity',
  score(pod, cluster) {
    const weights = new TopologyCounts();
    const hasPreferences = pod.preferredAffinity.length + pod.preferredAntiAffinity.length > 0;
    for (const node of cluster.nodes) {
      const others = hasPreferences ? [...node.pods()] : node.podsWithAffinity;
      for (const other of others) weigh({ pod, other, node }, cluster, weights, args);
    }
    if (weights.isEmpty) return undefined;
    return {
      score(node) {
        let sum = 0;
        for (const weight of weights.pairsOn(node)) sum += weight;
        return sum;
      },
      normalize: scaleMinToMax,
    };
  },
});

export const interPodAffinityScore = interPodAffinityScoreWith();

function weigh(
  { pod, other, node }: { readonly pod: PodInfo; readonly other: PodInfo; readonly node: NodeInfo },
  { objects }: ClusterView,
  weights: TopologyCounts,
  { hardPodAffinityWeight = 1, ignorePreferredTermsOfExistingPods = false }: InterPodAffinityArgs,
): void {
  const addAll = (terms: readonly WeightedTerm[], about: PodInfo, sign: 1 | -1) => {
    for (const { weight, term } of terms) {
      if (termMatches(term, about.pod, objects)) weights.add(node, term.topologyKey, sign * weight);
    }
  };
  addAll(pod.preferredAffinity, other, 1);
  addAll(pod.preferredAntiAffinity, other, -1);
  if (!ignorePreferredTermsOfExistingPods) {
    addAll(other.preferredAffinity, pod, 1);
    addAll(other.preferredAntiAffinity, pod, -1);
  }
  const required = other.affinity.map((term) => ({ weight: hardPodAffinityWeight, term }));
  addAll(required, pod, 1);
}
