/**
 * How finished pods get into the counters of a Job (JOB-1). Their uids are listed in `uncountedTerminatedPods`, then their finalizers are
 * removed, then they move from the list into the counters. The indexes of an Indexed Job need no list: a set cannot count one twice.
 */
import { isPodTerminal, isTerminating, type Job, type JobStatus } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { judgeFailure } from './failure-policy.ts';
import { hasValidIndex, isIndexed } from './indexes.ts';

/** The finalizer that keeps a finished pod until it is counted (JOB-1). */
export const TRACKING = 'batch.kubernetes.io/job-tracking';

/** Pods that the list holds at once, so that the status stays small. */
const LISTED_MAX = 500;

export function isTracked(pod: CachedPod): boolean {
  return pod.metadata.finalizers?.includes(TRACKING) === true;
}

/**
 * By default a pod that is being deleted counts as failed at once. With a failure policy, or if only failed pods are replaced, its end is
 * awaited.
 */
export function replacesOnlyEnded({ spec }: Cached<Job>): boolean {
  return spec.podReplacementPolicy === 'Failed' || spec.podFailurePolicy !== undefined;
}

export function hasFailed(job: Cached<Job>, pod: CachedPod): boolean {
  if (isPodTerminal(pod)) return pod.status?.phase === 'Failed';
  if (!isTerminating(pod)) return false;
  // A pod that was never on a node has no kubelet that would report its end.
  return !replacesOnlyEnded(job) || (pod.spec.nodeName ?? '') === '';
}

function countsAsFailed(job: Cached<Job>, pod: CachedPod): boolean {
  return judgeFailure(job, pod).action !== 'Ignore';
}

/** The finished pods so far: those in the counters, in the list, and those that are in neither yet. */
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

export interface Ledger {
  /** Pods whose finalizer can be removed once the status is written. */
  readonly release: readonly CachedPod[];
  readonly status: Pick<JobStatus, 'succeeded' | 'failed' | 'uncountedTerminatedPods'>;
  /** Whether all finished pods are in the counters. */
  readonly isSettled: boolean;
}

export interface LedgerOptions {
  /** The Job has failed: pods that still run count as failures. */
  readonly isFailing: boolean;
  /** The Job ends or is deleted: no pod is needed any more. */
  readonly isOver: boolean;
  /** Failed pods that are kept until their index has a new pod, which takes over their number of failures. */
  readonly kept: ReadonlySet<CachedPod>;
}

/** Lists further finished pods, and moves those that are free of their finalizer into the counters. */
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
