import { countByDomain } from '../core/domain-counts.ts';
import { type ClusterView, type FilterPlugin, type NodeFilter, unresolvable } from '../core/framework.ts';
import type { PodInfo } from '../core/pod-info.ts';
import { type DefaultConstraint, type SpreadConstraint, spreadConstraints } from '../core/topology-spread.ts';

const REASON = "node(s) didn't match pod topology spread constraints";

/** Enforces hard (DoNotSchedule) constraints: a domain's pod count may exceed the lowest count by at most maxSkew. */
export const podTopologySpreadWith = (defaults: readonly DefaultConstraint[] = []): FilterPlugin => ({
  name: 'PodTopologySpread',
  wakesOn: ['NodeAdd', 'NodeLabel', 'NodeTaint', 'AssignedPodAdd', 'AssignedPodUpdate', 'AssignedPodDelete'],
  filter(pod, cluster) {
    const constraints = spreadConstraints(pod.pod, cluster, 'DoNotSchedule', defaults);
    if (constraints.length === 0) return undefined;
    const keys = constraints.map(({ topologyKey }) => topologyKey);
    const checks = constraints.map((constraint) => checkOf(pod, constraint, keys, cluster));
    return (node) => {
      for (const check of checks) {
        const rejection = check(node);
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
  const counts = countByDomain(cluster.nodes, { pod, constraint, neededKeys: allKeys });
  const least = counts.size < minDomains ? 0 : Math.min(...counts.values());
  const self = selector.matches(pod.metadata.labels) ? 1 : 0;

  return (node) => {
    const domain = node.labels[topologyKey];
    if (domain === undefined) {
      return unresolvable(`${REASON} (missing required label)`);
    }
    const skew = (counts.get(domain) ?? 0) + self - least;
    return skew > maxSkew ? { reasons: [REASON] } : undefined;
  };
}
