import type { Job, JobCondition } from '@kubelab/api';
import { type Cached, timeMs } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { hasFailed } from './count.ts';
import { judgeFailure } from './failure-policy.ts';
import { parseIndexes } from './indexes.ts';

export type JobOutcome = Pick<JobCondition, 'type' | 'reason' | 'message'>;

export interface Progress {
  readonly succeeded: number;
  readonly failed: number;
  readonly active: number;
  /** Completed indexes; undefined for jobs without indexes. */
  readonly indexes: ReadonlySet<number> | undefined;
  /** Indexes that count as failed. */
  readonly lost: ReadonlySet<number> | undefined;
  readonly startTime: string | undefined;
  readonly nowMs: number;
}

/**
 * Returns the Job's result, if it is already known. The conditions are checked in the same order as upstream.
 */
export function verdict(
  job: Cached<Job>,
  pods: readonly CachedPod[],
  progress: Progress,
): JobOutcome | undefined {
  return failure(job, pods, progress) ?? success(job, progress);
}

function failure(job: Cached<Job>, pods: readonly CachedPod[], progress: Progress): JobOutcome | undefined {
  const { completions = 0, backoffLimit = 6, maxFailedIndexes } = job.spec;
  const fail = (reason: string, message: string) => ({ type: 'FailureTarget', reason, message });
  for (const pod of pods) {
    if (!hasFailed(job, pod)) continue;
    const { action, message = '' } = judgeFailure(job, pod);
    if (action === 'FailJob') return fail('PodFailurePolicy', message);
  }
  if (progress.failed > backoffLimit || hasRestartedTooOften(job, pods))
    return fail('BackoffLimitExceeded', 'Job has reached the specified backoff limit');
  const deadlineMs = msUntilDeadline(job, progress.startTime, progress.nowMs);
  if (deadlineMs !== undefined && deadlineMs <= 0)
    return fail('DeadlineExceeded', 'Job was active longer than specified deadline');
  const lostCount = progress.lost?.size ?? 0;
  if (maxFailedIndexes !== undefined && lostCount > maxFailedIndexes) {
    const message = 'Job has exceeded the specified maximal number of failed indexes';
    return fail('MaxFailedIndexesExceeded', message);
  }
  if (lostCount > 0 && progress.succeeded + lostCount >= completions)
    return fail('FailedIndexes', 'Job has failed indexes');
  return undefined;
}

function success(job: Cached<Job>, { indexes, succeeded, active }: Progress): JobOutcome | undefined {
  const { completions, suspend } = job.spec;
  const succeed = (reason: string, message: string) => ({ type: 'SuccessCriteriaMet', reason, message });
  const rule = metSuccessRule(job, indexes);
  if (rule !== undefined) return succeed('SuccessPolicy', `Matched rules at index ${rule}`);
  const isComplete =
    completions === undefined
      ? succeeded > 0 && (active === 0 || suspend === true)
      : succeeded >= completions;
  return isComplete ? succeed('CompletionsReached', 'Reached expected number of succeeded pods') : undefined;
}

/** Returns the position of the first `successPolicy` rule that the completed indexes satisfy. */
function metSuccessRule(job: Cached<Job>, completed: ReadonlySet<number> | undefined): number | undefined {
  if (completed === undefined || completed.size === 0) return undefined;
  const index = (job.spec.successPolicy?.rules ?? []).findIndex(({ succeededIndexes, succeededCount }) => {
    const named =
      succeededIndexes === undefined ? undefined : parseIndexes(succeededIndexes, job.spec.completions);
    const met = named === undefined ? completed.size : [...named].filter((one) => completed.has(one)).length;
    return met >= (succeededCount ?? named?.size ?? Number.POSITIVE_INFINITY);
  });
  return index < 0 ? undefined : index;
}

/**
 * With `restartPolicy: OnFailure`, the container restarts of pending and running pods count against the
 * backoff limit.
 */
function hasRestartedTooOften({ spec }: Cached<Job>, pods: readonly CachedPod[]): boolean {
  if (spec.template.spec.restartPolicy !== 'OnFailure') return false;
  const restarts = pods
    .filter(({ status }) => status?.phase === 'Running' || status?.phase === 'Pending')
    .flatMap(({ status }) => [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])])
    .reduce((total, { restartCount }) => total + restartCount, 0);
  return restarts > 0 && restarts >= (spec.backoffLimit ?? 6);
}

export function msUntilDeadline(
  job: Cached<Cached<Job>>,
  startTime: string | undefined,
  nowMs: number,
): number | undefined {
  const seconds = job.spec.activeDeadlineSeconds;
  return seconds === undefined || startTime === undefined
    ? undefined
    : timeMs(startTime) + seconds * 1000 - nowMs;
}
