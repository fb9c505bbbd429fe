import type { ClusterView, FilterPlugin, NodeFilter } from '../core/framework.ts';
import { podCounter } from '../core/pod-counts.ts';
import type { PodInfo } from '../core/pod-info.ts';
import {
  type DefaultConstraint,
  defaultConstraints,
  nodeCounter,
  type SpreadConstraint,
  spreadConstraints,
} from '../core/topology-spread.ts';

const REASON = "node(s) didn't match pod topology spread constraints";

/** Hard constraints (DoNotSchedule): no domain may have more than maxSkew pods more than the emptiest one. */
export const podTopologySpreadWith = (defaults: readonly DefaultConstraint[] = []): FilterPlugin => ({
  name: 'PodTopologySpread',
  wakesOn: ['NodeAdd', 'NodeLabel', 'NodeTaint', 'AssignedPodAdd', 'AssignedPodUpdate', 'AssignedPodDelete'],
  filter(pod, cluster) {
    const isExplicit = (pod.pod.spec.topologySpreadConstraints ?? []).length > 0;
    const constraints = isExplicit
      ? spreadConstraints(pod.pod, 'DoNotSchedule')
      : defaultConstraints(
          pod.pod,
          cluster,
          defaults.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule'),
        );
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
  const { namespace, labels } = pod.metadata;
  const counts = new Map<string, number>();
  const isCounted = nodeCounter(pod, constraint);
  const countOn = podCounter(namespace, selector);
  for (const node of cluster.nodes) {
    const domain = node.labels[topologyKey];
    // A node without all of the keys does not take part.
    if (domain === undefined || !isCounted(node) || allKeys.some((key) => node.labels[key] === undefined))
      continue;
    counts.set(domain, (counts.get(domain) ?? 0) + countOn(node));
  }
  const least = counts.size < minDomains ? 0 : Math.min(...counts.values());
  const self = selector.matches(labels) ? 1 : 0;

  return (node) => {
    const domain = node.labels[topologyKey];
    if (domain === undefined) {
      return { reasons: [`${REASON} (missing required label)`], isUnresolvable: true };
    }
    const skew = (counts.get(domain) ?? 0) + self - least;
    return skew > maxSkew ? { reasons: [REASON] } : undefined;
  };
}
