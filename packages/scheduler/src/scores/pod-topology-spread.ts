import { countByDomain } from '../core/domain-counts.ts';
import { type ClusterView, type NodeScorer, SCORE_MAX, type ScorePlugin } from '../core/framework.ts';
import type { NodeInfo } from '../core/node-info.ts';
import type { AnyPod } from '../core/pod-info.ts';
import { type DefaultConstraint, type SpreadConstraint, spreadConstraints } from '../core/topology-spread.ts';

const HOSTNAME = 'kubernetes.io/hostname';
/**
 * Upstream's default constraints, for pods that have none of their own and belong to a Service or a
 * controller.
 */
const SYSTEM_DEFAULTS: readonly DefaultConstraint[] = [
  { topologyKey: HOSTNAME, maxSkew: 3, whenUnsatisfiable: 'ScheduleAnyway' },
  { topologyKey: 'topology.kubernetes.io/zone', maxSkew: 5, whenUnsatisfiable: 'ScheduleAnyway' },
];

/**
 * Scores soft constraints (ScheduleAnyway) by preferring domains with fewer matching pods. `given` holds the
 * default constraints from the scheduler configuration.
 */
export const podTopologySpreadScoreWith = (given?: readonly DefaultConstraint[]): ScorePlugin => ({
  name: 'PodTopologySpread',
  score({ pod }, cluster, nodes) {
    const isExplicit = (pod.spec.topologySpreadConstraints ?? []).length > 0;
    const constraints = spreadConstraints(pod, cluster, 'ScheduleAnyway', given ?? SYSTEM_DEFAULTS);
    if (constraints.length === 0) return undefined;
    return scorerOf(pod, constraints, { cluster, nodes, needsAllKeys: isExplicit || given !== undefined });
  },
});

export const podTopologySpreadScore = podTopologySpreadScoreWith();

interface SpreadInput {
  readonly cluster: ClusterView;
  readonly nodes: readonly NodeInfo[];
  /**
   * Whether to skip nodes that are missing one of the constraints' topology labels. It is false for
   * upstream's default constraints, which must also work on nodes without zones.
   */
  readonly needsAllKeys: boolean;
}

function scorerOf(pod: AnyPod, constraints: readonly SpreadConstraint[], input: SpreadInput): NodeScorer {
  const { cluster, nodes, needsAllKeys } = input;
  const neededKeys = needsAllKeys ? constraints.map(({ topologyKey }) => topologyKey) : [];
  const isLeftOut = (node: NodeInfo) => neededKeys.some((key) => node.labels[key] === undefined);
  const candidates = nodes.filter((node) => !isLeftOut(node));

  const rules = constraints.map((constraint) => {
    const { topologyKey, maxSkew } = constraint;
    const counts = countByDomain(cluster.nodes, { pod, constraint, neededKeys });
    // The more domains there are, the fewer pods each one has. The weight grows with the number of domains to
    // compensate for that.
    const domainCount = topologyKey === HOSTNAME ? candidates.length : countDomains(candidates, topologyKey);
    return { topologyKey, maxSkew, counts, weight: Math.log(domainCount + 2) };
  });

  return {
    score(node) {
      if (isLeftOut(node)) return Number.NaN;
      let score = 0;
      for (const { topologyKey, counts, weight, maxSkew } of rules) {
        const domain = node.labels[topologyKey];
        if (domain !== undefined) score += (counts.get(domain) ?? 0) * weight + (maxSkew - 1);
      }
      return Math.round(score);
    },
    normalize(scores) {
      const counted = scores.filter((score) => !Number.isNaN(score));
      const max = Math.max(0, ...counted);
      const min = Math.min(...counted);
      return scores.map((score) => {
        if (Number.isNaN(score)) return 0;
        return max === 0 ? SCORE_MAX : Math.floor((SCORE_MAX * (max + min - score)) / max);
      });
    },
  };
}

function countDomains(nodes: readonly NodeInfo[], topologyKey: string): number {
  const domains = new Set(nodes.map((node) => node.labels[topologyKey]));
  domains.delete(undefined);
  return domains.size;
}
