/**
 * Plans a preemption: when a pod fits no node, it finds pods of lower priority (victims) whose eviction would
 * make room. PodDisruptionBudgets are respected where possible.
 *
 * `planPreemption` tries several nodes. On each, `victimsOn` removes all pods of lower priority, and puts
 * back as many as the room allows. `compareCandidates` then picks the node with the least harm. Nothing here
 * does I/O: shell/preempt.ts deletes the victims.
 *
 * In Kubernetes: `SelectVictimsOnNode` in
 * pkg/scheduler/framework/plugins/defaultpreemption/default_preemption.go, and `pickOneNodeForPreemption` in
 * pkg/scheduler/framework/preemption/preemption.go.
 */
import {
  type DeepReadonly,
  getCondition,
  isTerminating,
  labelSelectorMatcher,
  type PodDisruptionBudget,
} from '@kubelab/api';
import { countReasons } from './fit-message.ts';
import type { ClusterObjects, ClusterView, FilterPlugin, PreemptionSearch, Profile } from './framework.ts';
import type { NodeInfo } from './node-info.ts';
import type { PodInfo } from './pod-info.ts';
import {
  type Diagnosis,
  runFiltersWithNominated,
  type Nominations,
  prepareFilters,
  type Verdict,
} from './select-node.ts';

export interface PreemptionInput {
  readonly profile: Profile;
  readonly cluster: ClusterView;
  readonly nominations: Nominations;
  readonly diagnosis: Diagnosis;
}

export interface Candidate {
  readonly nodeName: string;
  /** Most important first. */
  readonly victims: readonly PodInfo[];
  /** Number of victims whose disruption budgets do not allow another disruption. */
  readonly violationCount: number;
}

export interface NoPreemption {
  readonly nodeName?: undefined;
  readonly message: string;
  /**
   * True if the pod was not eligible to preempt. Such a pod keeps its nomination, unlike one for which no
   * node was found.
   */
  readonly isIneligible?: boolean;
  /** The plugins that rejected a node even without its lower-priority pods. */
  readonly rejectedBy?: readonly string[];
}

export type PreemptionPlan = Candidate | NoPreemption;

/** The reason in the `DisruptionTarget` condition of a victim. */
export const PREEMPTED = 'PreemptionByScheduler';

/**
 * Upstream's defaults for how many candidate nodes to compare. The number is limited because, on each
 * candidate, the filters run once for every possible victim.
 */
const CANDIDATES_PERCENTAGE = 10;
const CANDIDATES_MIN = 100;

interface NoCandidate {
  readonly reasons: readonly string[];
  readonly plugin?: string;
}

/** A pod that has a node already wants room for a resize. */
const notHelpful = ({ pod }: PodInfo): NoCandidate => ({
  reasons: [`Preemption is not helpful for ${pod.spec.nodeName ? 'pod resize' : 'scheduling'}`],
});
const noVictims = ({ pod }: PodInfo): NoCandidate => ({
  reasons: [`No preemption victims found for ${pod.spec.nodeName ? 'pod resize' : 'incoming pod'}`],
});

export function planPreemption(pod: PodInfo, input: PreemptionInput): PreemptionPlan {
  const { cluster, diagnosis } = input;
  if (pod.pod.spec.preemptionPolicy === 'Never')
    return { message: 'not eligible due to preemptionPolicy=Never.', isIneligible: true };
  if (waitsForVictims(pod, input)) {
    const which = pod.pod.spec.nodeName ? 'assigned' : 'nominated';
    return { message: `not eligible due to a terminating pod on the ${which} node.`, isIneligible: true };
  }
  const candidates: Candidate[] = [];
  const enough = candidatesWanted(cluster.nodes.length, input.profile.preemption);
  // Keep searching until there are enough candidates and at least one of them violates no disruption budget.
  const isSearching = () =>
    candidates.length < enough || candidates.every(({ violationCount }) => violationCount > 0);
  const verdicts: NoCandidate[] = [];
  let check: TrialFilter | undefined;
  for (const node of cluster.nodes) {
    if (isHopeless(node, diagnosis)) verdicts.push(notHelpful(pod));
    else if (isSearching()) {
      const found = victimsOn(node, pod, (check ??= trialFilter(pod, input)), cluster.objects);
      if ('nodeName' in found) candidates.push(found);
      else verdicts.push(found);
    }
  }
  const best = candidates.sort(compareCandidates)[0];
  if (best !== undefined) return best;
  const message = `0/${cluster.nodes.length} nodes are available: ${countReasons(verdicts)}.`;
  return { message, rejectedBy: [...new Set(verdicts.flatMap(({ plugin }) => plugin ?? []))] };
}

function candidatesWanted(nodeCount: number, search: PreemptionSearch = {}): number {
  const { minCandidateNodesPercentage = CANDIDATES_PERCENTAGE, minCandidateNodesAbsolute = CANDIDATES_MIN } =
    search;
  const share = Math.trunc((nodeCount * minCandidateNodesPercentage) / 100);
  return Math.max(share, minCandidateNodesAbsolute);
}

/**
 * Reports whether preempted pods are still terminating on the pod's own or nominated node, and their deletion
 * can still help.
 */
function waitsForVictims({ pod, priority }: PodInfo, { cluster, diagnosis }: PreemptionInput): boolean {
  const nodeName = pod.spec.nodeName || pod.status?.nominatedNodeName;
  const node = cluster.nodes.find(({ name }) => name === nodeName);
  if (node === undefined || isHopeless(node, diagnosis)) return false;
  return node.pods().some((other) => other.priority < priority && isPreempted(other));
}

function isPreempted({ pod }: PodInfo): boolean {
  const disruption = getCondition(pod.status?.conditions, 'DisruptionTarget');
  return isTerminating(pod) && disruption?.status === 'True' && disruption.reason === PREEMPTED;
}

/** Reports whether the node was rejected for a reason that removing pods does not change. */
function isHopeless({ name }: NodeInfo, { verdicts, preFilter }: Diagnosis): boolean {
  return (verdicts.get(name) ?? preFilter)?.isUnresolvable === true;
}

/**
 * Finds the fewest and least important pods on the node whose removal makes the pod fit, or returns the
 * reasons why preemption cannot help.
 */
function victimsOn(
  node: NodeInfo,
  pod: PodInfo,
  check: TrialFilter,
  objects: ClusterObjects,
): Candidate | NoCandidate {
  const lesser = [...node.pods()].filter(({ priority }) => priority < pod.priority).sort(byImportance);
  if (lesser.length === 0) return noVictims(pod);
  const trial = node.clone();
  for (const { key } of lesser) trial.removePod(key);
  const verdict = check(trial, lesser);
  if (verdict !== undefined) return verdict;

  // All lower-priority pods are now removed. Add them back one by one, keeping each if the incoming pod still
  // fits. Try the pods whose eviction would violate a disruption budget first, then the others by importance.
  const { violating, others } = splitByBudgets(lesser, objects);
  const victims: PodInfo[] = [];
  let violationCount = 0;
  const untried = [...violating, ...others];
  for (const [index, spared] of untried.entries()) {
    trial.addPod(spared);
    if (check(trial, [...victims, ...untried.slice(index + 1)]) === undefined) continue;
    trial.removePod(spared.key);
    victims.push(spared);
    if (index < violating.length) violationCount++;
  }
  return { nodeName: node.name, victims: victims.sort(byImportance), violationCount };
}

/**
 * Splits pods by whether evicting them would violate a disruption budget. Each pod uses up one allowed
 * disruption of every budget that matches it.
 */
function splitByBudgets(pods: readonly PodInfo[], objects: ClusterObjects) {
  const left = new Map<DeepReadonly<PodDisruptionBudget>, number>();
  const violating: PodInfo[] = [];
  const others: PodInfo[] = [];
  for (const info of pods) {
    const { namespace = '', name, labels } = info.pod.metadata;
    let isViolating = false;
    for (const budget of objects.disruptionBudgets(namespace)) {
      // Skip the budget if the pod is in `disruptedPods`, because its disruption has already been counted.
      const isCounted = budget.status?.disruptedPods?.[name] !== undefined;
      if (isCounted || !labelSelectorMatcher(budget.spec?.selector).matches(labels)) continue;
      const allowed = (left.get(budget) ?? budget.status?.disruptionsAllowed ?? 0) - 1;
      left.set(budget, allowed);
      if (allowed < 0) isViolating = true;
    }
    (isViolating ? violating : others).push(info);
  }
  return { violating, others };
}

/** Runs the filters on `trial`, a copy of a node without the pods in `removed`. */
type TrialFilter = (trial: NodeInfo, removed: readonly PodInfo[]) => Verdict | undefined;

/**
 * Prepares the pod's filters once for all trials. If a plugin does not support this, they are prepared for
 * each trial, with a cluster view in which the copy replaces the node.
 */
function trialFilter(pod: PodInfo, { profile, cluster, nominations }: PreemptionInput): TrialFilter {
  const isReusable = ({ isPreparedOnce, isNodeLocal }: FilterPlugin) =>
    isPreparedOnce ?? isNodeLocal ?? false;
  const once = profile.filters.every(isReusable) ? prepareFilters(pod, profile, cluster) : undefined;
  return (trial, removed) => {
    const withTrial = () => ({
      ...cluster,
      nodes: cluster.nodes.map((node) => (node.name === trial.name ? trial : node)),
    });
    const filters = once ?? prepareFilters(pod, profile, withTrial());
    if (!Array.isArray(filters)) return filters;
    return runFiltersWithNominated(pod, trial, filters, once ? { nominations, removed } : { nominations });
  };
}

/** Orders pods by descending priority, and then by earliest start time. */
function byImportance(a: PodInfo, b: PodInfo): number {
  return b.priority - a.priority || startOf(a) - startOf(b);
}

function startOf({ pod }: PodInfo): number {
  const start = Date.parse(pod.status?.startTime ?? '');
  return Number.isNaN(start) ? Number.POSITIVE_INFINITY : start;
}

/**
 * Orders candidate nodes by least harm. The criteria, in order, are: fewest violated disruption budgets,
 * lowest priority of the most important victim, lowest sum of victim priorities, fewest victims, and latest
 * victim start time.
 */
function compareCandidates(a: Candidate, b: Candidate): number {
  const highest = ({ victims }: Candidate) => victims[0]?.priority ?? Number.NEGATIVE_INFINITY;
  // Add 2^31 to each priority, as upstream does. Otherwise, with negative priorities, more victims would
  // yield a lower sum.
  const sum = ({ victims }: Candidate) =>
    victims.reduce((total, { priority }) => total + priority + 2 ** 31, 0);
  const latest = ({ victims }: Candidate) => (victims[0] === undefined ? 0 : startOf(victims[0]));
  return (
    a.violationCount - b.violationCount ||
    difference(highest(a), highest(b)) ||
    sum(a) - sum(b) ||
    a.victims.length - b.victims.length ||
    difference(latest(b), latest(a))
  );
}

/** Like `a - b`, but returns 0 instead of NaN for two equal infinities. */
function difference(a: number, b: number): number {
  return a === b ? 0 : a - b;
}
