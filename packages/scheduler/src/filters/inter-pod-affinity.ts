import { type ClusterObjects, type FilterPlugin, unresolvable } from '../core/framework.ts';
import type { NodeInfo } from '../core/node-info.ts';
import { type AffinityTerm, termMatches, TopologyCounts } from '../core/pod-affinity.ts';
import type { PodInfo } from '../core/pod-info.ts';
import { relatedNodes } from '../core/related-nodes.ts';

/**
 * Enforces the pod's required pod affinity and anti-affinity, and the required anti-affinity of existing pods
 * against this pod.
 */
export const interPodAffinity: FilterPlugin = {
  name: 'InterPodAffinity',
  wakesOn: [
    'NodeAdd',
    'NodeDelete',
    'NodeLabel',
    'AssignedPodAdd',
    'AssignedPodUpdate',
    'AssignedPodDelete',
    'Namespace',
  ],
  hints: {
    assignedPod(pod, { before, after }, objects) {
      // Losing the last match can help too, because the pod may then be the first of its group.
      if (attracts(before, pod, objects) !== attracts(after, pod, objects)) return true;
      const matches = (term: AffinityTerm, other?: PodInfo) =>
        other !== undefined && termMatches(term, other.pod, objects);
      if (pod.antiAffinity.some((term) => matches(term, before) && !matches(term, after))) return true;
      return after === undefined && before?.antiAffinity.some((term) => matches(term, pod)) === true;
    },
  },
  isPreparedOnce: true,
  filter(pod, cluster) {
    const { objects } = cluster;
    const { affinity, antiAffinity } = pod;
    const hasTerms = affinity.length + antiAffinity.length > 0;
    const all = new Matches(pod, objects);
    for (const node of relatedNodes(pod, cluster))
      all.count(node, hasTerms ? node.pods() : node.podsWithAffinity);
    if (!hasTerms && all.repelled.isEmpty) return undefined;
    const matchesItself = attracts(pod, pod, objects);
    const none = new Matches(pod, objects);

    return (node, removed) => {
      const gone = removed === undefined ? none : new Matches(pod, objects).count(node, removed);
      // If no existing pod matches the affinity terms but this pod matches them itself, allow it. Otherwise
      // the first pod of such a group could never be scheduled.
      const isFirst = matchesItself && all.near.total === gone.near.total;
      const lacksKey = affinity.some(({ topologyKey }) => node.labels[topologyKey] === undefined);
      const isAlone = affinity.some(
        ({ topologyKey: key }) => all.near.at(node, key) === gone.near.at(node, key),
      );
      if (lacksKey || (isAlone && !isFirst)) return unresolvable("node(s) didn't match pod affinity rules");
      if (all.far.around(node) > gone.far.around(node))
        return { reasons: ["node(s) didn't match pod anti-affinity rules"] };
      if (all.repelled.around(node) > gone.repelled.around(node))
        return { reasons: ["node(s) didn't satisfy existing pods anti-affinity rules"] };
      return undefined;
    };
  },
};

/** Another pod only counts for the pod's affinity if it matches every term. */
function attracts(other: PodInfo | undefined, { affinity }: PodInfo, objects: ClusterObjects): boolean {
  return (
    other !== undefined &&
    affinity.length > 0 &&
    affinity.every((term) => termMatches(term, other.pod, objects))
  );
}

/** Counts the existing pods that matter to one incoming pod, in each topology domain. */
class Matches {
  /** The pods that match its affinity. */
  readonly near = new TopologyCounts();
  /** The pods that match its anti-affinity. */
  readonly far = new TopologyCounts();
  /** The pods whose anti-affinity matches it. */
  readonly repelled = new TopologyCounts();
  readonly #pod: PodInfo;
  readonly #objects: ClusterObjects;

  constructor(pod: PodInfo, objects: ClusterObjects) {
    this.#pod = pod;
    this.#objects = objects;
  }

  count(node: NodeInfo, others: Iterable<PodInfo>): this {
    const pod = this.#pod;
    const objects = this.#objects;
    for (const other of others) {
      if (attracts(other, pod, objects))
        for (const { topologyKey } of pod.affinity) this.near.add(node, topologyKey, 1);
      for (const term of pod.antiAffinity)
        if (termMatches(term, other.pod, objects)) this.far.add(node, term.topologyKey, 1);
      for (const term of other.antiAffinity)
        if (termMatches(term, pod.pod, objects)) this.repelled.add(node, term.topologyKey, 1);
    }
    return this;
  }
}
