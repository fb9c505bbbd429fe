/**
 * Counts the finished pods of a Job in three steps (JOB-1): add their uids to `uncountedTerminatedPods`,
 * remove their finalizers, then move them from that list into the counters.
 *
 * Successful pods of an Indexed Job bypass `uncountedTerminatedPods`. They are recorded in the set of
 * completed indexes, so they cannot be counted twice.
 */
import { isPodTerminal, isTerminating, type Job, type JobStatus } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { judgeFailure } from './failure-policy.ts';
import { hasValidIndex, isIndexed } from './indexes.ts';

/** The finalizer that keeps a finished pod until it is counted (JOB-1). */
export const TRACKING = 'batch.kubernetes.io/job-tracking';

/** The maximum number of uids in `uncountedTerminatedPods`, to keep the status small. */
const LISTED_MAX = 500;

export function isTracked(pod: CachedPod): boolean {
  return pod.metadata.finalizers?.includes(TRACKING) === true;
}

/**
 * Whether the Job waits for a terminating pod to finish, as it does with a `podFailurePolicy` or
 * `podReplacementPolicy: Failed`. By default, a terminating pod immediately counts as failed.
 */
export function replacesOnlyEnded({ spec }: Cached<Job>): boolean {
  return spec.podReplacementPolicy === 'Failed' || spec.podFailurePolicy !== undefined;
}

export function hasFailed(job: Cached<Job>, pod: CachedPod): boolean {
  if (isPodTerminal(pod)) return pod.status?.phase === 'Failed';
  return isTerminating(pod) && !replacesOnlyEnded(job);
}

function countsAsFailed(job: Cached<Job>, pod: CachedPod): boolean {
  return judgeFailure(job, pod).action !== 'Ignore';
}

/**
 * Counts all finished pods. The total includes the Job's status counters, the pods in
 * `uncountedTerminatedPods`, and finished pods that the status does not include yet.
 */
export function tally(job: Cached<Job>, pods: readonly CachedPod[]): { succeeded: number; failed: number } {
  const { succeeded = 0, failed = 0, uncountedTerminatedPods: listed = {} } = job.status ?? {};
  const known = new Set([...(listed.succeeded ?? []), ...(listed.failed ?? [])]);
  const fresh = pods.filter(
    (pod) => isTracked(pod) && !known.has(pod.metadata.uid) && hasValidIndex(job, pod),
  );
  const failures = fresh.filter((pod) => hasFailed(job, pod) && countsAsFailed(job, pod));
  return {
    succeeded:
      succeeded +
      (listed.succeeded?.length ?? 0) +
      fresh.filter(({ status }) => status?.phase === 'Succeeded').length,
    failed: failed + (listed.failed?.length ?? 0) + failures.length,
  };
}

export function uncountedUids({ status }: Cached<Job>): Set<string> {
  const { succeeded = [], failed = [] } = status?.uncountedTerminatedPods ?? {};
  return new Set([...succeeded, ...failed]);
}

export interface Ledger {
  /** Pods whose finalizer can be removed once the status is written. */
  readonly release: readonly CachedPod[];
  readonly status: Pick<JobStatus, 'succeeded' | 'failed' | 'uncountedTerminatedPods'>;
  /** Whether all finished pods have been counted in the Job's `succeeded` and `failed` counters. */
  readonly isSettled: boolean;
}

export interface LedgerOptions {
  /** Whether the Job has failed. If so, pods that are still running count as failures. */
  readonly isFailing: boolean;
  /** The Job is finishing or being deleted, so it needs no more pods. */
  readonly isOver: boolean;
  /**
   * Failed pods that keep their finalizer until their completion index has a replacement pod. The replacement
   * inherits their failure count.
   */
  readonly kept: ReadonlySet<CachedPod>;
}

/**
 * Adds newly finished pods to `status.uncountedTerminatedPods`. Once a listed pod's finalizer has been
 * removed, the pod leaves that list and is counted in `status.succeeded` or `status.failed`.
 */
export function advanceLedger(
  job: Cached<Job>,
  pods: readonly CachedPod[],
  { isFailing, isOver, kept }: LedgerOptions,
): Ledger {
  const listed = job.status?.uncountedTerminatedPods ?? {};
  const tracked = pods.filter(isTracked);
  const uids = new Set(tracked.map(({ metadata }) => metadata.uid));
  const succeeded = new Set((listed.succeeded ?? []).filter((uid) => uids.has(uid)));
  const failed = new Set((listed.failed ?? []).filter((uid) => uids.has(uid)));
  const moved = {
    succeeded: (job.status?.succeeded ?? 0) + (listed.succeeded?.length ?? 0) - succeeded.size,
    failed: (job.status?.failed ?? 0) + (listed.failed?.length ?? 0) - failed.size,
  };
  const release: CachedPod[] = [];
  for (const pod of tracked) {
    if (succeeded.size + failed.size >= LISTED_MAX) break;
    const { uid } = pod.metadata;
    const isSuccess = pod.status?.phase === 'Succeeded';
    const isFailure = hasFailed(job, pod);
    if (!isOver && !isSuccess && (!isFailure || kept.has(pod))) continue;
    release.push(pod);
    if (isSuccess && !failed.has(uid)) {
      if (!isIndexed(job)) succeeded.add(uid);
    } else if ((isFailure || isFailing) && hasValidIndex(job, pod) && countsAsFailed(job, pod)) {
      failed.add(uid);
    }
  }
  return {
    release,
    status: {
      ...moved,
      uncountedTerminatedPods: { ...list('succeeded', succeeded), ...list('failed', failed) },
    },
    isSettled: succeeded.size + failed.size + release.length === 0,
  };
}

function list(name: 'succeeded' | 'failed', uids: ReadonlySet<string>) {
  return uids.size === 0 ? {} : { [name]: [...uids].sort((a, b) => (a < b ? -1 : 1)) };
}
