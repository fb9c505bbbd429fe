/**
 * Chooses a node for one pod, in three steps that scheduler.ts calls in turn: `findFeasible` filters the
 * nodes, `scoreByRule` scores those that remain, and `pickBest` takes the one with the highest total. A
 * profile lists the filter and score plugins to use. The results depend only on the arguments.
 *
 * A pod that has preempted others is "nominated" to their node while they terminate. That room is reserved
 * for it, unless a pod with a higher priority needs it.
 *
 * In Kubernetes: `schedulePod` in pkg/scheduler/schedule_one.go, with `findNodesThatFitPod` and
 * `prioritizeNodes`.
 */
import type { Random } from '@kubelab/component-base';
import type { ClusterView, NodeFilter, Profile, Rejection } from './framework.ts';
import type { NodeInfo } from './node-info.ts';
import type { PodInfo } from './pod-info.ts';

/** The rejection of a node, and the plugin that rejected it. A node that fits has no verdict. */
export interface Verdict extends Rejection {
  readonly plugin: string;
}

/** Why no node fits. */
export interface Diagnosis {
  readonly nodeCount: number;
  /**
   * The reason why each node was rejected, keyed by node name. Empty if a plugin rejected the pod for all
   * nodes at once.
   */
  readonly verdicts: ReadonlyMap<string, Verdict>;
  /** The verdict that applies to all nodes, if any: a rejection of the pod itself, or a plugin's error. */
  readonly preFilter?: Verdict | undefined;
}

/** Pods that have preempted others and are waiting for room, by node name. */
export type Nominations = ReadonlyMap<string, readonly PodInfo[]>;

export interface SearchInput {
  readonly cluster: ClusterView;
  readonly nominations: Nominations;
  /** Index at which the search begins. Each search continues where the previous one stopped. */
  readonly firstIndex?: number;
  /** If false, the search continues even if the pod fits on its nominated node. */
  readonly prefersNominated?: boolean;
}

/** The result of filtering: either the feasible nodes, or a diagnosis if there are none. */
export type Search =
  | {
      readonly feasible: readonly NodeInfo[];
      readonly examined: number;
      /** For each node that does not fit, the reason why it was rejected. */
      readonly verdicts: ReadonlyMap<string, Verdict>;
      readonly diagnosis?: undefined;
    }
  | { readonly examined: number; readonly diagnosis: Diagnosis };

/** Finds nodes that pass all filters, and stops when there are enough. */
export function findFeasible(pod: PodInfo, profile: Profile, search: SearchInput): Search {
  const { cluster, firstIndex = 0, prefersNominated = true } = search;
  const nodeCount = cluster.nodes.length;
  const filters = prepareFilters(pod, profile, cluster);
  if (!Array.isArray(filters))
    return { examined: 0, diagnosis: { nodeCount, verdicts: new Map(), preFilter: filters } };

  // A nominated pod takes its node if it fits there, because other pods may have been preempted for it.
  const nominatedName = pod.pod.status?.nominatedNodeName;
  const preferred =
    nominatedName && prefersNominated ? cluster.nodes.find(({ name }) => name === nominatedName) : undefined;
  if (preferred !== undefined && runFiltersWithNominated(pod, preferred, filters, search) === undefined)
    return { examined: 0, feasible: [preferred], verdicts: new Map() };

  // #region filter
  const enough = nodesToFind(nodeCount, profile.percentageOfNodesToScore);
  const verdicts = new Map<string, Verdict>();
  const feasible: NodeInfo[] = [];
  let examined = 0;
  for (; examined < nodeCount && feasible.length < enough; examined++) {
    const node = cluster.nodes[(firstIndex + examined) % nodeCount] as NodeInfo;
    const verdict = runFiltersWithNominated(pod, node, filters, search);
    if (verdict === undefined) feasible.push(node);
    else verdicts.set(node.name, verdict);
  }
  // #endregion

  // A plugin's error fails the attempt even if another node fits, so that the error is not hidden.
  const error = verdicts.values().find(({ isError }) => isError === true);
  if (error !== undefined)
    return { examined, diagnosis: { nodeCount, verdicts: new Map(), preFilter: error } };

  return feasible.length === 0
    ? { examined, diagnosis: { nodeCount, verdicts } }
    : { examined, feasible, verdicts };
}

export interface PreparedFilter {
  readonly plugin: string;
  readonly check: NodeFilter;
}

/** Returns the filters that apply to this pod, or a verdict if a filter rejects the pod for all nodes. */
export function prepareFilters(
  pod: PodInfo,
  profile: Profile,
  cluster: ClusterView,
): PreparedFilter[] | Verdict {
  const prepared: PreparedFilter[] = [];
  for (const plugin of profile.filters) {
    // If the plugin can name the only possible nodes, check that first, because it is cheap.
    const names = plugin.nodeNames?.(pod);
    if (names !== undefined) {
      const reasons = [`node(s) didn't satisfy plugin(s) [${plugin.name}]`];
      const check: NodeFilter = ({ name }) =>
        names.has(name) ? undefined : { reasons, isUnresolvable: true };
      prepared.unshift({ plugin: plugin.name, check });
    }

    try {
      const check = plugin.filter(pod, cluster);
      if (typeof check === 'function') prepared.push({ plugin: plugin.name, check });
      else if (check !== undefined) return { plugin: plugin.name, ...check };
    } catch (error) {
      throw named(error, plugin.name, 'filter');
    }
  }
  return prepared;
}

/**
 * Runs the filters on a node and, like upstream, returns only the first rejection. Preemption passes
 * `removed`, the pods that it would evict.
 */
export function runFilters(
  node: NodeInfo,
  filters: readonly PreparedFilter[],
  removed?: readonly PodInfo[],
): Verdict | undefined {
  for (const { plugin, check } of filters) {
    try {
      const rejection = check(node, removed);
      if (rejection !== undefined) return { plugin, ...rejection };
    } catch (error) {
      throw named(error, plugin, 'filter');
    }
  }
  return undefined;
}

/**
 * Like `runFilters`, but also reserves room for pods that are nominated to this node. Only nominated pods of
 * equal or higher priority count.
 */
export function runFiltersWithNominated(
  pod: PodInfo,
  node: NodeInfo,
  filters: readonly PreparedFilter[],
  { nominations, removed }: { readonly nominations: Nominations; readonly removed?: readonly PodInfo[] },
): Verdict | undefined {
  const nominated = nominations
    .get(node.name)
    ?.filter(({ key, priority }) => key !== pod.key && priority >= pod.priority);
  if (nominated !== undefined && nominated.length > 0) {
    const withNominated = node.clone();
    for (const nominatedPod of nominated) withNominated.addPod(nominatedPod);
    const verdict = runFilters(withNominated, filters, removed);
    if (verdict !== undefined) return verdict;
  }

  // The pod must also fit without the nominated pods, because they may never arrive.
  return runFilters(node, filters, removed);
}

/** The weighted scores that one score plugin (a "rule") gives to all nodes. */
export interface RuleScores {
  readonly plugin: string;
  readonly scores: readonly number[];
}

/** Returns each plugin's weighted node scores, or an empty list if there is only one node to choose from. */
export function scoreByRule(
  pod: PodInfo,
  profile: Profile,
  cluster: ClusterView,
  nodes: readonly NodeInfo[],
): RuleScores[] {
  if (nodes.length === 1) return [];

  return profile.scores.flatMap(({ plugin, weight }) => {
    try {
      const scorer = plugin.score(pod, cluster, nodes);
      if (scorer === undefined) return [];

      const raw = nodes.map((node) => scorer.score(node));
      const scores = scorer.normalize?.(raw) ?? raw;
      return [{ plugin: plugin.name, scores: scores.map((score) => score * weight) }];
    } catch (error) {
      throw named(error, plugin.name, 'score');
    }
  });
}

/** Adds the plugin's name to an error that it has thrown. The error keeps its class and its stack. */
function named(error: unknown, plugin: string, type: 'filter' | 'score'): unknown {
  if (error instanceof Error) error.message = `running "${plugin}" ${type} plugin: ${error.message}`;
  return error;
}

/** Returns each node's total score, in the order of the nodes. */
export function totalsOf(rules: readonly RuleScores[], count: number): number[] {
  const totals: number[] = [];
  for (let index = 0; index < count; index++) {
    let total = 0;
    for (const { scores } of rules) total += scores[index] ?? 0;
    totals.push(total);
  }
  return totals;
}

/** Returns the highest-scoring node. Ties are broken at random, so that nodes fill evenly. */
export function pickBest(nodes: readonly NodeInfo[], totals: readonly number[], random: Random): NodeInfo {
  const max = Math.max(...totals);
  const best = nodes.filter((_, index) => totals[index] === max);
  return best[random.int(best.length)] as NodeInfo;
}

/** In clusters with fewer nodes than this, every node is examined. */
const NODES_MIN = 100;
const PERCENT_MIN = 5;

/**
 * Returns the number of feasible nodes after which the search stops (upstream's numFeasibleNodesToFind). If
 * `percentage` is 0 or absent, this is about half of a small cluster, and a smaller share of a larger
 * cluster.
 */
export function nodesToFind(nodeCount: number, percentage = 0): number {
  if (nodeCount < NODES_MIN || percentage >= 100) return nodeCount;
  const adaptive = Math.max(PERCENT_MIN, 50 - Math.floor(nodeCount / 125));
  return Math.max(NODES_MIN, Math.floor((nodeCount * (percentage > 0 ? percentage : adaptive)) / 100));
}
