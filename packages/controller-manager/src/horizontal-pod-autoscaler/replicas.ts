/** Calculates the desired replica count for a metric (upstream's replica calculator). Pure. */
import { cpuMillis, getCondition, isPodReady, isPodTerminal, isSidecar, isTerminating } from '@kubelab/api';
import { sum, timeMs } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import type { PodMetric, PodMetrics } from './metrics-client.ts';

export interface ReplicaLimits {
  /**
   * No scaling happens while the ratio of a metric to its target is between `1 - toleranceDown` and
   * `1 + toleranceUp`.
   */
  readonly toleranceUp: number;
  readonly toleranceDown: number;
}

export interface PodView extends ReplicaLimits {
  readonly currentReplicas: number;
  readonly pods: readonly CachedPod[];
  readonly metrics: PodMetrics;
  readonly nowMs: number;
  readonly start: StartPeriods;
}

/** How long a pod counts as starting up. During startup, its CPU usage does not reflect its real load. */
export interface StartPeriods {
  /**
   * For this long after a pod starts, its CPU samples only count if they were taken after it became ready.
   */
  readonly cpuInitializationMs: number;
  /**
   * If a pod became unready within this period after it started, it is treated as if it had never been ready.
   */
  readonly initialReadinessDelayMs: number;
}

export interface Proposal {
  readonly replicas: number;
  /** The current average usage per pod, in milli-units. */
  readonly averageValue: number;
  /** The resource usage as a percentage of the pods' resource requests. */
  readonly utilization?: number;
}

/** Computes the replica count for a target that is a percentage of the pods' requests. */
export function replicasByUtilization(
  view: PodView,
  resource: string,
  targetPercent: number,
  container?: string,
): Proposal {
  const known = group(view, resource === 'cpu');
  const requests = new Map(view.pods.map((pod) => [pod.metadata.name, requestOf(pod, resource, container)]));
  const of = (metrics: ReadonlyMap<string, number>): { ratio: number; percent: number; average: number } => {
    const counted = [...metrics].filter(([name]) => requests.has(name));
    const used = sum(counted, ([, value]) => value);
    const requested = sum(counted, ([name]) => requests.get(name) ?? 0);
    if (requested === 0) throw new Error('no metrics returned matched known pods');
    const percent = Math.min(Math.trunc((used * 100) / requested), INT32_MAX);
    const average = Math.trunc(used / counted.length);
    return { ratio: percent / targetPercent, percent, average };
  };
  const fallback = Math.max(100, targetPercent) / 100;
  const { replicas, first } = propose(view, known, of, (name) => (requests.get(name) ?? 0) * fallback);
  return { replicas, averageValue: first.average, utilization: first.percent };
}

/** Computes the replica count for a target that is an average value per pod. */
export function replicasByAverage(view: PodView, target: number, isCpu = false): Proposal {
  const of = (metrics: ReadonlyMap<string, number>) => {
    const total = [...metrics.values()].reduce((sum, value) => sum + value, 0);
    const average = Math.trunc(total / metrics.size);
    return { ratio: average / target, average };
  };
  const { replicas, first } = propose(view, group(view, isCpu), of, () => target);
  return { replicas, averageValue: first.average };
}

/**
 * Computes the replica count for a metric that is not per pod. `ratio` is the metric's value divided by its
 * target. The replica count is `ratio` times the number of ready pods, or just `ratio` when scaling up from
 * zero.
 */
export function replicasByRatio(
  view: Pick<PodView, 'currentReplicas' | 'pods' | 'toleranceUp' | 'toleranceDown'>,
  ratio: number,
): number {
  if (view.currentReplicas === 0) return replicaCount(ratio);
  if (isTolerable(ratio, view)) return view.currentReplicas;
  if (view.pods.length === 0) throw new Error(`unable to calculate ready pods: ${NO_PODS}`);
  const ready = view.pods.filter((pod) => pod.status?.phase === 'Running' && isPodReady(pod));
  return replicaCount(ratio * ready.length);
}

/** Computes the replica count for a metric whose value is divided among all existing pods. */
export function replicasByShare(
  view: ReplicaLimits & { readonly existingReplicas: number },
  total: number,
  target: number,
): number {
  return isTolerable(total / (target * view.existingReplicas), view)
    ? view.existingReplicas
    : replicaCount(total / target);
}

const INT32_MAX = 2 ** 31 - 1;
const NO_PODS = 'no pods returned by selector while calculating replica count';

function replicaCount(exact: number): number {
  return Math.min(Math.ceil(exact), INT32_MAX);
}

/**
 * Proposes a replica count. A pod without a metric is assumed to use its full request when scaling down, and
 * nothing when scaling up. Missing data therefore always dampens the change.
 */
function propose<R extends { readonly ratio: number }>(
  view: PodView,
  { known, readyCount, unready, missing }: Groups,
  of: (metrics: ReadonlyMap<string, number>) => R,
  fullUseOf: (name: string) => number,
): { readonly replicas: number; readonly first: R } {
  // #region autoscale
  const first = of(known);
  const isUp = first.ratio > 1;
  if (missing.length === 0 && !(isUp && unready.length > 0)) {
    const replicas = isTolerable(first.ratio, view)
      ? view.currentReplicas
      : Math.ceil(first.ratio * readyCount);
    return { replicas, first };
  }
  // #endregion
  const all = new Map(known);
  for (const name of missing) if (first.ratio !== 1) all.set(name, isUp ? 0 : fullUseOf(name));
  if (isUp) for (const name of unready) all.set(name, 0);
  const { ratio } = of(all);
  const hasTurned = (first.ratio < 1 && ratio > 1) || (first.ratio > 1 && ratio < 1);
  if (isTolerable(ratio, view) || hasTurned) return { replicas: view.currentReplicas, first };
  const replicas = Math.ceil(ratio * all.size);
  const isAgainst =
    (ratio < 1 && replicas > view.currentReplicas) || (ratio > 1 && replicas < view.currentReplicas);
  return { replicas: isAgainst ? view.currentReplicas : replicas, first };
}

function isTolerable(ratio: number, { toleranceUp, toleranceDown }: ReplicaLimits): boolean {
  return ratio >= 1 - toleranceDown && ratio <= 1 + toleranceUp;
}

interface Groups {
  /** The metric values that are used in the calculation, by pod name. */
  readonly known: ReadonlyMap<string, number>;
  readonly readyCount: number;
  readonly unready: readonly string[];
  readonly missing: readonly string[];
}

/** Classifies pods as ready, unready or missing a metric. Throws if there is no usable metric. */
function group({ pods, metrics, nowMs, start }: PodView, isCpu: boolean): Groups {
  if (pods.length === 0) throw new Error(NO_PODS);
  const known = new Map([...metrics].map(([name, { value }]) => [name, value]));
  const unready: string[] = [];
  const missing: string[] = [];
  let readyCount = 0;
  for (const pod of pods) {
    const { name } = pod.metadata;
    const metric = metrics.get(name);
    if (isTerminating(pod) || isPodTerminal(pod)) known.delete(name);
    else if (pod.status?.phase === 'Pending') unready.push(name);
    else if (metric === undefined) missing.push(name);
    else if (isCpu && isStarting(pod, metric, start, nowMs)) unready.push(name);
    else readyCount += 1;
  }
  for (const name of unready) known.delete(name);
  if (known.size === 0) throw new Error('did not receive metrics for targeted pods (pods might be unready)');
  return { known, readyCount, unready, missing };
}

function isStarting(pod: CachedPod, metric: PodMetric, periods: StartPeriods, nowMs: number): boolean {
  const ready = getCondition(pod.status?.conditions, 'Ready');
  const startMs = timeMs(pod.status?.startTime);
  if (ready === undefined || startMs === 0) return true;
  const sinceMs = timeMs(ready.lastTransitionTime);
  if (startMs + periods.cpuInitializationMs > nowMs)
    return ready.status === 'False' || metric.atMs < sinceMs + metric.windowMs;
  return ready.status === 'False' && startMs + periods.initialReadinessDelayMs > sinceMs;
}

/** Returns the pod's request for a resource. Pod-level requests take precedence over container requests. */
function requestOf(pod: CachedPod, resource: string, container: string | undefined): number {
  const ofPod = pod.spec.resources?.requests?.[resource];
  if (container === undefined && ofPod !== undefined) return cpuMillis(ofPod);

  const counted = [...pod.spec.containers, ...(pod.spec.initContainers ?? []).filter(isSidecar)].filter(
    ({ name }) => container === undefined || name === container,
  );
  if (counted.length === 0) throw new Error(`container ${container} not found in Pod ${pod.metadata.name}`);
  return counted.reduce((total, { name, resources }) => {
    const request = resources?.requests?.[resource];
    if (request === undefined)
      throw new Error(`missing request for ${resource} in container ${name} of Pod ${pod.metadata.name}`);
    return total + cpuMillis(request);
  }, 0);
}
