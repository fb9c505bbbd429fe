import {
  isPodActive,
  isPodReady,
  isPodTerminal,
  isTerminating,
  type Job,
  type JobCondition,
  type JobStatus,
} from '@kubelab/api';
import { byUsefulness, podsToDelete } from '../shared/deletion-order.ts';
import { type Cached, withoutZeros } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { advanceLedger, hasFailed, isTracked, replacesOnlyEnded, tally } from './count.ts';
import { completedIndexes, failedIndexes, hasValidIndex, indexOf, isIndexed, rangesText } from './indexes.ts';
import { afterFailure, lastFailures, msUntilRetry } from './retry.ts';
import { type JobOutcome, msUntilDeadline, verdict } from './verdict.ts';

export type CachedJob = Cached<Job>;

export interface NewPod {
  /** The pod's completion index, or undefined if the Job is not Indexed. */
  readonly index?: number;
  /** Only with `backoffLimitPerIndex`: the number of earlier failures of the index. */
  readonly failures?: number;
  /** The number of earlier failures that the failure policy ignored. */
  readonly ignored?: number;
}

export interface JobPlan {
  readonly create: readonly NewPod[];
  readonly remove: readonly CachedPod[];
  /**
   * If true, the job has failed and the pods in `remove` count as failures. Otherwise they are surplus and do
   * not count.
   */
  readonly isFailing: boolean;
  /** Finished pods whose finalizer can be removed once `status` is written. */
  readonly release: readonly CachedPod[];
  /**
   * The status based on the pods that exist now. `statusAfterWrites` adjusts it for the planned creates and
   * deletes.
   */
  readonly status: JobStatus;
  readonly requeueAfterMs?: number;
  /**
   * The conditions that this pass adds. `SuccessCriteriaMet` or `FailureTarget` comes first. `Complete` or
   * `Failed` follows once no pod is left.
   */
  readonly outcomes: readonly JobOutcome[];
}

/** The maximum number of pods that one pass creates or deletes. */
const PODS_PER_PASS_MAX = 500;

const ENDS: Readonly<Record<string, string>> = { SuccessCriteriaMet: 'Complete', FailureTarget: 'Failed' };

/** Returns the Job's `Complete` or `Failed` condition, if the Job has finished. */
export function endCondition(job: CachedJob): Cached<JobCondition> | undefined {
  return trueCondition(job, 'Complete', 'Failed');
}

/** Returns the Job's `SuccessCriteriaMet` or `FailureTarget` condition, if its result is decided. */
export function decidedCondition(job: CachedJob): Cached<JobCondition> | undefined {
  return trueCondition(job, ...Object.keys(ENDS));
}

export function isFinished(job: CachedJob): boolean {
  return endCondition(job) !== undefined;
}

function trueCondition(job: CachedJob, ...types: readonly string[]): Cached<JobCondition> | undefined {
  return (job.status?.conditions ?? []).find(({ type, status }) => types.includes(type) && status === 'True');
}

/**
 * Plans the next step of an unfinished Job. The result is recorded as soon as it is known, but only becomes
 * final when the last pod has terminated and is counted (JOB-1, JOB-3).
 */
export function planJob(job: CachedJob, pods: readonly CachedPod[], nowMs: number, nowText: string): JobPlan {
  const active = pods.filter(isPodActive);
  const terminatingPods = pods.filter((pod) => isTerminating(pod) && !isPodTerminal(pod));
  const decided = decidedCondition(job);
  // Consider only pods with the tracking finalizer, because the others are already counted or no longer
  // tracked. Once the Job's result is decided, deleting a pod does not count as a failure of its completion
  // index.
  const tracked = pods.filter(isTracked);
  const failures = decided === undefined ? tracked.filter((pod) => hasFailed(job, pod)) : [];
  const indexes = isIndexed(job) ? completedIndexes(job, tracked) : undefined;
  const lost = indexes === undefined ? undefined : failedIndexes(job, failures, indexes);
  const finished = tally(job, pods);
  const succeeded = indexes?.size ?? finished.succeeded;
  const isSuspended = job.spec.suspend === true;
  const runningSince = isSuspended ? undefined : (job.status?.startTime ?? nowText);
  const startTime = decided === undefined ? runningSince : job.status?.startTime;
  const progress = {
    succeeded,
    failed: finished.failed,
    active: active.length,
    indexes,
    lost,
    startTime,
    nowMs,
  };
  const target = decided ?? verdict(job, pods, progress);
  // The pods of a job that is being deleted are left to the garbage collector.
  const isDeleted = job.metadata.deletionTimestamp !== undefined;
  const isOver = target !== undefined || isDeleted;
  const isFailing = target?.type === 'FailureTarget';

  const wanted = isOver || isSuspended ? 0 : wantedActive(job, succeeded, active.length);
  const remove = isDeleted && target === undefined ? [] : podsToRemove(job, active, wanted, nowMs);
  const isRemoved = new Set(remove);
  const busy = new Set([...(indexes ?? []), ...(lost ?? []), ...active.map(indexOf)]);
  const last = lost === undefined ? new Map<number, CachedPod>() : lastFailures(job, tracked, busy);
  // If the Job replaces pods only after they have finished, terminating pods still count towards its
  // parallelism.
  const held = active.length + (replacesOnlyEnded(job) ? terminatingPods.length : 0);
  const missing = remove.length > 0 ? 0 : Math.min(PODS_PER_PASS_MAX, Math.max(0, wanted - held));
  if (replacesOnlyEnded(job)) for (const pod of terminatingPods) busy.add(indexOf(pod));
  const { create, waitMs } = newPods(job, pods, { busy, last, missing, nowMs });

  // The pods that are about to be deleted are counted in the next pass, when their deletion has been
  // observed.
  const kept = new Set(last.values());
  const ledger = advanceLedger(
    job,
    pods.filter((pod) => !isRemoved.has(pod)),
    { isFailing, isOver, kept },
  );
  const isIdle = active.length + terminatingPods.length === 0 && ledger.isSettled;
  const deadlineMs = isOver ? undefined : msUntilDeadline(job, startTime, nowMs);
  const waits = [waitMs, deadlineMs].filter((ms) => ms !== undefined);
  return {
    create,
    remove,
    isFailing,
    release: ledger.release,
    status: {
      ...(startTime === undefined ? {} : { startTime }),
      ...withoutZeros({ active: active.length }),
      ready: active.filter(isPodReady).length,
      terminating: terminatingPods.length,
      ...withoutZeros({
        succeeded: indexes?.size ?? ledger.status.succeeded ?? 0,
        failed: ledger.status.failed ?? 0,
      }),
      ...(indexes === undefined || indexes.size === 0 ? {} : { completedIndexes: rangesText(indexes) }),
      ...(lost === undefined ? {} : { failedIndexes: rangesText(lost) }),
      uncountedTerminatedPods: ledger.status.uncountedTerminatedPods,
      conditions: (job.status?.conditions ?? []).map((condition) => ({ ...condition })),
    },
    outcomes: target === undefined ? [] : newOutcomes(job, target, isIdle),
    ...(waits.length === 0 ? {} : { requeueAfterMs: Math.max(1, Math.min(...waits)) }),
  };
}

/** Returns the status that the Job will have once the planned pods have been created and deleted. */
export function statusAfterWrites({ status, create, remove }: JobPlan): JobStatus {
  const { active = 0, ready = 0, terminating = 0, ...rest } = status;
  return {
    ...rest,
    ...withoutZeros({ active: active - remove.length + create.length }),
    ready: ready - remove.filter(isPodReady).length,
    terminating: terminating + remove.length,
  };
}

/**
 * JOB-3: returns the conditions to add to the Job. `Complete` or `Failed` is only added when no pod is left.
 */
function newOutcomes(job: CachedJob, target: JobOutcome, isIdle: boolean): JobOutcome[] {
  const { type, reason, message } = target;
  const first = trueCondition(job, type) === undefined ? [{ type, reason, message }] : [];
  return isIdle ? [...first, { type: ENDS[type] ?? type, reason, message }] : first;
}

// #region job-wanted
function wantedActive(job: CachedJob, succeeded: number, active: number): number {
  const { parallelism = 1, completions } = job.spec;
  // If `completions` is not set, no more pods are started after the first success, and the running pods are
  // left to finish.
  if (completions === undefined) return succeeded > 0 ? active : parallelism;
  return Math.max(0, Math.min(parallelism, completions - succeeded));
}
// #endregion

/**
 * Selects the pods to delete. First come all pods whose index is missing, out of range or duplicated. If
 * there are still too many pods, those that have made the least progress follow.
 */
function podsToRemove(
  job: CachedJob,
  active: readonly CachedPod[],
  wanted: number,
  nowMs: number,
): readonly CachedPod[] {
  const excess = active.length - wanted;
  const isOrderly =
    !isIndexed(job) ||
    (new Set(active.map(indexOf)).size === active.length && active.every((pod) => hasValidIndex(job, pod)));
  if (isOrderly) return podsToDelete(active, [], Math.min(excess, PODS_PER_PASS_MAX), nowMs);
  const best = new Map<number | undefined, CachedPod>();
  for (const pod of byUsefulness(active, [], nowMs)) {
    if (hasValidIndex(job, pod)) best.set(indexOf(pod), pod);
  }
  const left = [...best.values()];
  const wrong = active.filter((pod) => !left.includes(pod));
  const more = podsToDelete(left, [], excess - wrong.length, nowMs);
  return [...wrong, ...more].slice(0, PODS_PER_PASS_MAX);
}

interface Demand {
  /** The completion indexes that already have a pod or have finished. */
  readonly busy: ReadonlySet<number | undefined>;
  /**
   * The last failed pod of each index. Only used with `backoffLimitPerIndex`, where each index has its own
   * backoff.
   */
  readonly last: ReadonlyMap<number, CachedPod>;
  readonly missing: number;
  readonly nowMs: number;
}

function newPods(
  job: CachedJob,
  pods: readonly CachedPod[],
  { busy, last, missing, nowMs }: Demand,
): { readonly create: readonly NewPod[]; readonly waitMs?: number } {
  if (missing === 0) return { create: [] };
  const isPerIndex = job.spec.backoffLimitPerIndex !== undefined;
  const backoffMs = isPerIndex ? 0 : msUntilRetry(pods, nowMs);
  if (backoffMs > 0) return { create: [], waitMs: backoffMs };
  if (!isIndexed(job)) return { create: Array.from({ length: missing }, () => ({})) };
  const free: number[] = [];
  for (let index = 0; index < (job.spec.completions ?? 0) && free.length < missing; index++)
    if (!busy.has(index)) free.push(index);
  if (!isPerIndex) return { create: free.map((index) => ({ index })) };
  const next = free.map((index) => ({ index, ...afterFailure(job, last.get(index), nowMs) }));
  const create = next
    .filter(({ waitMs }) => waitMs === 0)
    .map(({ index, failures, ignored }) => ({ index, failures, ignored }));
  const waits = next.map(({ waitMs }) => waitMs).filter((waitMs) => waitMs > 0);
  return waits.length === 0 ? { create } : { create, waitMs: Math.min(...waits) };
}
