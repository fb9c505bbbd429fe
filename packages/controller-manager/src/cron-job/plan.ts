import {
  CronJob,
  type CronSchedule,
  type Job,
  newControllerRef,
  type NewObject,
  parseCron,
} from '@kubelab/api';
import { rfc3339 } from '@kubelab/component-base';
import { compareText } from '@kubelab/component-base/text';
import { zoneOffsets } from '@kubelab/component-base/time-zone';
import { endCondition } from '../job/plan.ts';
import { copyOf, type Cached, timeMs } from '../shared/objects.ts';

export type CachedCronJob = Cached<CronJob>;
type CachedJob = Cached<Job>;

/**
 * CRJ-3: the maximum number of missed schedule times to count. There can be very many, for example after the
 * clock has jumped.
 */
const MISSED_TIMES_MAX = 100;
const INSTANTIATED = 'cronjob.kubernetes.io/instantiate';
const SCHEDULED_AT = 'batch.kubernetes.io/cronjob-scheduled-timestamp';

export interface CronPlan {
  /** The scheduled time of the run that is now due, if there is one. */
  readonly dueMs?: number;
  /** Running Jobs to delete first, if `concurrencyPolicy` is `Replace`. */
  readonly replace: readonly CachedJob[];
  /** Finished jobs beyond the history limits. */
  readonly forget: readonly CachedJob[];
  readonly nextMs?: number;
  readonly event?: { readonly type: 'Normal' | 'Warning'; readonly reason: string; readonly message: string };
}

/** Whether the job is running. Jobs created with `kubectl create job --from` do not count. */
export function isActive(job: CachedJob): boolean {
  return endOf(job) === undefined && job.metadata.annotations?.[INSTANTIATED] !== 'manual';
}

/** Returns `Complete` or `Failed`, or undefined if the Job has not finished. */
export function endOf(job: CachedJob): string | undefined {
  return endCondition(job)?.type;
}

/** Returns the Job's scheduled time from its annotation, or 0 if it is missing. */
export function scheduledMsOf(job: CachedJob): number {
  return Date.parse(job.metadata.annotations?.[SCHEDULED_AT] ?? '') || 0;
}

/**
 * Throws if the schedule or the time zone is invalid. `editedMs` is when one of them last changed. Earlier
 * times do not count as missed, because they were not scheduled then.
 */
export function planCronJob(
  cron: CachedCronJob,
  jobs: readonly CachedJob[],
  nowMs: number,
  editedMs = 0,
): CronPlan {
  const forget = [
    ...beyond(jobs, 'Complete', cron.spec.successfulJobsHistoryLimit ?? 3),
    ...beyond(jobs, 'Failed', cron.spec.failedJobsHistoryLimit ?? 1),
  ];
  const none = { replace: [], forget };
  if (cron.spec.suspend === true || cron.metadata.deletionTimestamp !== undefined) return none;
  const schedule = parseCron(cron.spec.schedule, cron.spec.timeZone);
  const { dueMs, missedCount, sinceMs } = lastMissed(cron, schedule, nowMs);
  const nextMs = schedule.next(dueMs ?? (schedule.everyMs === undefined ? nowMs : sinceMs));
  if (dueMs === undefined && nextMs === undefined) {
    const message = `invalid schedule: ${cron.spec.schedule} : no date matches it`;
    return { ...none, event: { type: 'Warning', reason: 'InvalidSchedule', message } };
  }
  const waiting = nextMs === undefined ? none : { ...none, nextMs };
  if (dueMs === undefined || dueMs < editedMs) return waiting;
  const deadlineMs =
    cron.spec.startingDeadlineSeconds === undefined ? undefined : cron.spec.startingDeadlineSeconds * 1000;
  if (deadlineMs !== undefined && dueMs + deadlineMs < nowMs) {
    const message = `Missed scheduled time to start a job: ${new Date(dueMs).toUTCString().replace('GMT', '+0000')}`;
    return { ...waiting, event: { type: 'Warning', reason: 'MissSchedule', message } };
  }
  const active = jobs.filter(isActive);
  if (active.some((job) => job.metadata.name === jobName(cron, dueMs))) return waiting;
  if (cron.spec.concurrencyPolicy === 'Forbid' && active.length > 0) {
    const message = 'Not starting job because prior execution is running and concurrency policy is Forbid';
    return { ...waiting, event: { type: 'Normal', reason: 'JobAlreadyActive', message } };
  }
  const replace = cron.spec.concurrencyPolicy === 'Replace' ? active : [];
  const message =
    'too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew';
  const tooMany = { type: 'Warning', reason: 'TooManyMissedTimes', message } as const;
  return { ...waiting, dueMs, replace, ...(missedCount > MISSED_TIMES_MAX ? { event: tooMany } : {}) };
}

/**
 * Finds the most recent scheduled time that has passed without starting a Job. Earlier missed times are
 * skipped.
 */
function lastMissed(
  cron: CachedCronJob,
  schedule: CronSchedule,
  nowMs: number,
): { readonly dueMs?: number; readonly missedCount: number; readonly sinceMs: number } {
  const lastMs = timeMs(cron.status?.lastScheduleTime ?? cron.metadata.creationTimestamp);
  const deadlineSeconds = cron.spec.startingDeadlineSeconds;
  const { everyMs } = schedule;
  if (everyMs !== undefined) {
    const missedCount = Math.max(0, Math.floor((nowMs - lastMs) / everyMs));
    const sinceMs = lastMs + missedCount * everyMs;
    return missedCount === 0 ? { missedCount, sinceMs } : { dueMs: sinceMs, missedCount, sinceMs };
  }
  const sinceMs = deadlineSeconds === undefined ? lastMs : Math.max(lastMs, nowMs - deadlineSeconds * 1000);
  let dueMs: number | undefined;
  let missedCount = 0;
  for (let at = schedule.next(sinceMs); at !== undefined && at <= nowMs; at = schedule.next(at)) {
    dueMs = at;
    if (++missedCount > MISSED_TIMES_MAX)
      return { dueMs: latestBefore(schedule, dueMs, nowMs), missedCount, sinceMs };
  }
  return dueMs === undefined ? { missedCount, sinceMs } : { dueMs, missedCount, sinceMs };
}

/**
 * Finds the latest scheduled time by searching backwards from now in doubling steps, instead of iterating
 * over all missed times.
 */
function latestBefore(schedule: CronSchedule, sinceMs: number, nowMs: number): number {
  for (let backMs = 60_000; nowMs - backMs > sinceMs; backMs *= 2) {
    let at = schedule.next(nowMs - backMs);
    if (at === undefined || at > nowMs) continue;
    let latest = at;
    for (let n = 0; n < MISSED_TIMES_MAX; n++) {
      at = schedule.next(at);
      if (at === undefined || at > nowMs) break;
      latest = at;
    }
    return latest;
  }
  return sinceMs;
}

/**
 * CRJ-1: returns a deterministic Job name for a scheduled time, so that each scheduled time starts only one
 * Job.
 */
export function jobName(cron: CachedCronJob, scheduledMs: number): string {
  return `${cron.metadata.name}-${Math.floor(scheduledMs / 60_000)}`;
}

export function jobFor(cron: CachedCronJob, scheduledMs: number): NewObject<Job> {
  const { metadata, spec } = copyOf<CronJob['spec']['jobTemplate']>(cron.spec.jobTemplate);
  const annotations = {
    ...metadata?.annotations,
    [SCHEDULED_AT]: zonedTime(scheduledMs, cron.spec.timeZone),
  };
  return {
    metadata: {
      ...(metadata?.labels === undefined ? {} : { labels: metadata.labels }),
      name: jobName(cron, scheduledMs),
      namespace: cron.metadata.namespace,
      annotations,
      ownerReferences: [newControllerRef(cron, CronJob)],
    },
    spec,
  };
}

/** Formats a time as RFC 3339, with the UTC offset of `timeZone`. */
function zonedTime(ms: number, timeZone = 'UTC'): string {
  // RFC 3339 has no seconds in an offset.
  const offsetMs = Math.trunc(zoneOffsets(timeZone)(ms) / 60_000) * 60_000;
  if (offsetMs === 0) return rfc3339(ms);
  const hoursAndMinutes = rfc3339(Math.abs(offsetMs)).slice(11, 16);
  return rfc3339(ms + offsetMs).replace('Z', `${offsetMs < 0 ? '-' : '+'}${hoursAndMinutes}`);
}

function beyond(jobs: readonly CachedJob[], end: string, limit: number): CachedJob[] {
  const ended = jobs.filter((job) => endOf(job) === end && job.metadata.deletionTimestamp === undefined);
  // A Job that never started counts as the newest.
  const startMs = ({ status }: CachedJob) => timeMs(status?.startTime) || Number.MAX_SAFE_INTEGER;
  return ended
    .toSorted((a, b) => startMs(a) - startMs(b) || compareText(a.metadata.name, b.metadata.name))
    .slice(0, Math.max(0, ended.length - limit));
}
