import { countByDomain, sharesFor } from '../core/domain-counts.ts';
import { type ClusterView, type FilterPlugin, type NodeFilter, unresolvable } from '../core/framework.ts';
import type { PodInfo } from '../core/pod-info.ts';
import {
  countMatching,
  type DefaultConstraint,
  type SpreadConstraint,
  spreadConstraints,
} from '../core/topology-spread.ts';

const REASON = "node(s) didn't match pod topology spread constraints";

/**
 * Enforces hard (DoNotSchedule) constraints: a domain's pod count may exceed the lowest count by at most
 * maxSkew.
 */
export const podTopologySpreadWith = (defaults: readonly DefaultConstraint[] = []): FilterPlugin => ({
  name: 'PodTopologySpread',
  wakesOn: [
    'NodeAdd',
    'NodeDelete',
    'NodeLabel',
    'NodeTaint',
    'AssignedPodAdd',
    'AssignedPodUpdate',
    'AssignedPodDelete',
  ],
  hints: {
    assignedPod({ pod }, { before, after }, objects) {
      const constraints = spreadConstraints(pod, { objects }, 'DoNotSchedule', []);
      // The default constraints depend on Services and controllers, whose changes requeue no pod.
      if (constraints.length === 0) return true;
      return constraints.some(({ selector }) => {
        const count = (other?: PodInfo) =>
          countMatching(other ? [other] : [], pod.metadata.namespace, selector);
        return count(before) !== count(after);
      });
    },
  },
  isPreparedOnce: true,
  filter(pod, cluster) {
    const constraints = spreadConstraints(pod.pod, cluster, 'DoNotSchedule', defaults);
    if (constraints.length === 0) return undefined;
    const keys = constraints.map(({ topologyKey }) => topologyKey);
    const checks = constraints.map((constraint) => checkOf(pod, constraint, keys, cluster));
    return (node, removed) => {
      for (const check of checks) {
        const rejection = check(node, removed);
        if (rejection !== undefined) return rejection;
      }
      return undefined;
    };
  },
});

export const podTopologySpread = podTopologySpreadWith();

function checkOf(
  { pod }: PodInfo,
  constraint: SpreadConstraint,
  allKeys: readonly string[],
  cluster: ClusterView,
): NodeFilter {
  const { topologyKey, maxSkew, minDomains, selector } = constraint;
  const question = { pod, constraint, neededKeys: allKeys };
  const counts = countByDomain(cluster.nodes, question);
  const shareOf = sharesFor(question);
  const least = counts.size < minDomains ? 0 : Math.min(...counts.values());
  const self = selector.matches(pod.metadata.labels) ? 1 : 0;

  return (node, removed) => {
    const domain = node.labels[topologyKey];
    if (domain === undefined) {
      return unresolvable(`${REASON} (missing required label)`);
    }
    const gone = removed === undefined ? 0 : (shareOf(node, removed)?.count ?? 0);
    const count = (counts.get(domain) ?? 0) - gone;
    // Removing pods may make this domain the one with the fewest.
    const skew = count + self - (gone > 0 ? Math.min(least, count) : least);
    return skew > maxSkew ? { reasons: [REASON] } : undefined;
  };
}
