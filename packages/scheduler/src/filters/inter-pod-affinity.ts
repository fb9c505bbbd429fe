import { type ClusterView, type FilterPlugin, unresolvable } from '../core/framework.ts';
import { termMatches, TopologyCounts } from '../core/pod-affinity.ts';
import type { PodInfo } from '../core/pod-info.ts';

/** Enforces the pod's required pod affinity and anti-affinity, and the required anti-affinity of existing pods against this pod. */
export const interPodAffinity: FilterPlugin = {
  name: 'InterPodAffinity',
  wakesOn: ['NodeAdd', 'NodeLabel', 'AssignedPodAdd', 'AssignedPodUpdate', 'AssignedPodDelete', 'Namespace'],
  filter(pod, cluster) {
    const repelled = repelledBy(pod, cluster);
    const { affinity, antiAffinity } = pod;
    if (repelled.isEmpty && affinity.length === 0 && antiAffinity.length === 0) return undefined;
    const { near, far } = countMatches(pod, cluster);
    // If no existing pod matches the affinity terms but this pod matches them itself, allow it. Otherwise the first pod of such a group
    // could never be scheduled.
    const isFirst = near.isEmpty && affinity.every((term) => termMatches(term, pod.pod, cluster.objects));

    return (node) => {
      const lacksKey = affinity.some(({ topologyKey }) => node.labels[topologyKey] === undefined);
      const isAlone = affinity.some(({ topologyKey }) => near.at(node, topologyKey) === 0);
      if (lacksKey || (isAlone && !isFirst)) {
        return unresolvable("node(s) didn't match pod affinity rules");
      }
      if (antiAffinity.some(({ topologyKey }) => far.at(node, topologyKey) > 0)) {
        return { reasons: ["node(s) didn't match pod anti-affinity rules"] };
      }
      for (const count of repelled.pairsOn(node)) {
        if (count > 0) return { reasons: ["node(s) didn't satisfy existing pods anti-affinity rules"] };
      }
      return undefined;
    };
  },
};

/** Returns the topology domains that contain pods whose anti-affinity excludes this pod. */
function repelledBy({ pod }: PodInfo, { nodes, objects }: ClusterView): TopologyCounts {
  const counts = new TopologyCounts();
  for (const node of nodes) {
    for (const other of node.podsWithAffinity) {
      for (const term of other.antiAffinity) {
        if (termMatches(term, pod, objects)) counts.add(node, term.topologyKey, 1);
      }
    }
  }
  return counts;
}

/** Counts the existing pods in each topology domain that match the pod's affinity (`near`) and anti-affinity (`far`). */
function countMatches({ affinity, antiAffinity }: PodInfo, { nodes, objects }: ClusterView) {
  const near = new TopologyCounts();
  const far = new TopologyCounts();
  if (affinity.length === 0 && antiAffinity.length === 0) return { near, far };
  for (const node of nodes) {
    for (const { pod: other } of node.pods()) {
      // A pod only counts for affinity if it matches every term.
      if (affinity.length > 0 && affinity.every((term) => termMatches(term, other, objects))) {
        for (const { topologyKey } of affinity) near.add(node, topologyKey, 1);
      }
      for (const term of antiAffinity)
        if (termMatches(term, other, objects)) far.add(node, term.topologyKey, 1);
    }
  }
  return { near, far };
}
