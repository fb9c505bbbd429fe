import type { ScorePlugin } from '../core/framework.ts';
import type { NodeInfo } from '../core/node-info.ts';
import { scaleMinToMax } from '../core/normalize.ts';
import { termMatches, TopologyCounts } from '../core/pod-affinity.ts';
import type { PodInfo } from '../core/pod-info.ts';
import { relatedNodes } from '../core/related-nodes.ts';

export interface InterPodAffinityArgs {
  /**
   * The weight added to a node's score when an existing pod has a required affinity term that matches the new
   * pod.
   */
  readonly hardPodAffinityWeight?: number;
  /**
   * If true, the preferred affinity terms of existing pods are ignored, and only those of the new pod count.
   */
  readonly ignorePreferredTermsOfExistingPods?: boolean;
}

/**
 * Scores nodes by preferred pod affinity and anti-affinity. It counts the new pod's own terms, and also the
 * terms of existing pods that select the new pod.
 */
export const interPodAffinityScoreWith = ({
  hardPodAffinityWeight = 1,
  ignorePreferredTermsOfExistingPods = false,
}: InterPodAffinityArgs = {}): ScorePlugin => ({
  name: 'InterPodAffinity',
  score(pod, cluster) {
    const { objects } = cluster;
    const weights = new TopologyCounts();
    const weigh = (node: NodeInfo, { preferredAffinity, preferredAntiAffinity }: PodInfo, about: PodInfo) => {
      for (const { weight, term } of preferredAffinity)
        if (termMatches(term, about.pod, objects)) weights.add(node, term.topologyKey, weight);
      for (const { weight, term } of preferredAntiAffinity)
        if (termMatches(term, about.pod, objects)) weights.add(node, term.topologyKey, -weight);
    };
    const hasPreferences = pod.preferredAffinity.length + pod.preferredAntiAffinity.length > 0;
    for (const node of relatedNodes(pod, cluster)) {
      if (hasPreferences) for (const other of node.pods()) weigh(node, pod, other);
      for (const other of node.podsWithAffinity) {
        if (!ignorePreferredTermsOfExistingPods) weigh(node, other, pod);
        for (const term of other.affinity)
          if (termMatches(term, pod.pod, objects)) weights.add(node, term.topologyKey, hardPodAffinityWeight);
      }
    }
    return weights.isEmpty ? undefined : { score: (node) => weights.around(node), normalize: scaleMinToMax };
  },
});

export const interPodAffinityScore = interPodAffinityScoreWith();
