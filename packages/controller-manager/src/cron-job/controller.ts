/**
 * CronJob controller — starts a Job at each scheduled time.
 * Reads: cronjobs, jobs (cache; live if an active Job is missing there). Writes: jobs, cronjobs/status.
 * Invariants
 *   CRJ-1  each scheduled time starts at most one Job, because the Job's name is derived from that time. A
 *          finished Job is only deleted once the CronJob's cached status records the Job's scheduled time
 *   CRJ-2  with concurrencyPolicy Forbid, at most one Job runs
 *   CRJ-3  if several scheduled times were missed, only the latest one starts a Job
 */
import { controllerOf, CronJob, type CronJobStatus, isStatus, Job, semanticEqual } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done, type ObjectKey, type Result } from '@kubelab/client';
import { attempt, errorMessage, rfc3339 } from '@kubelab/component-base';
import { compareText } from '@kubelab/component-base/text';
import { type Cached, timeMs } from '../shared/objects.ts';
import { allOrThrow } from '../shared/slow-start.ts';
import { enqueueSelf, onOwned } from '../shared/watching.ts';
import { deleteSeen, ifThere, isNamespaceTerminating } from '../shared/writes.ts';
import {
  type CronPlan,
  endOf,
  isActive,
  jobFor,
  planCronJob,
  scheduledMsOf,
  type CachedCronJob,
} from './plan.ts';

/** The maximum time to wait before the schedule is checked again. */
const WAIT_MAX_MS = 3_600_000;
/** No event reports a Job that is deleted before the cache has shown it, so such a Job is checked again. */
const UNSEEN_RETRY_MS = 10_000;

/** The writes that have succeeded so far in a pass. The status reflects them even if later writes fail. */
interface Progress {
  readonly removed: Set<Cached<Job>>;
  started?: Job | undefined;
  scheduledMs?: number;
}

export function cronJobController({ client, informers, events, clock }: ControllerDeps): ControllerSpec {
  const crons = informers.of(CronJob);
  const jobs = informers.of(Job);
  /** When each CronJob's schedule was last seen to change, by uid. */
  const editedMs = new Map<string, number>();

  return {
    name: 'cronjob',
    workers: 2,
    watch(enqueue) {
      crons.addHandler({
        onUpdate: (old, { metadata, spec }) => {
          if (old.spec.schedule !== spec.schedule || old.spec.timeZone !== spec.timeZone)
            editedMs.set(metadata.uid, clock.now());
        },
        onDelete: ({ metadata }) => editedMs.delete(metadata.uid),
      });
      enqueueSelf(crons, enqueue);
      onOwned(jobs, crons, CronJob, enqueue);
    },
    reconcile,
  };

  async function reconcile(key: ObjectKey): Promise<Result> {
    const cron = crons.get(key);
    if (cron === undefined) return done;
    const cached = jobs.ownedBy(cron.metadata.uid);
    const unseen = await unseenJobs(cron, cached);
    const own = [...cached, ...unseen];
    const plan = tryPlan(cron, own);
    if (plan === undefined) return done;
    for (const job of own.filter((each) => endOf(each) === undefined && !isActive(each))) {
      const message = `Saw a job that the controller did not create or forgot: ${job.metadata.name}`;
      events.event(cron, 'Warning', 'UnexpectedJob', message);
    }
    if (plan.event !== undefined) events.event(cron, plan.event.type, plan.event.reason, plan.event.message);
    const progress: Progress = { removed: new Set() };
    let wasUpToDate;
    try {
      await carryOut(cron, plan, progress);
    } finally {
      wasUpToDate = await writeStatus(cron, own, progress);
    }
    // CRJ-1: delete finished Jobs only if the CronJob's status did not need an update. If the status was just
    // written, that write triggers another reconcile, which deletes the Jobs.
    if (wasUpToDate) await allOrThrow(plan.forget.map((job) => removeJob(cron, job)));
    if (plan.nextMs === undefined && unseen.length === 0) return done;
    const waitMaxMs = unseen.length > 0 ? UNSEEN_RETRY_MS : WAIT_MAX_MS;
    return { requeueAfterMs: Math.max(1, Math.min(waitMaxMs, (plan.nextMs ?? Infinity) - clock.now())) };
  }

  /**
   * CRJ-2: reads the active Jobs that the cache does not show from the API server, because the cache may be
   * stale.
   */
  async function unseenJobs(cron: CachedCronJob, cached: readonly Cached<Job>[]): Promise<Job[]> {
    const { namespace, uid } = cron.metadata;
    const unseen: Job[] = [];
    for (const ref of cron.status?.active ?? []) {
      if (cached.some(({ metadata }) => metadata.uid === ref.uid)) continue;
      const job = await ifThere(() => client.get(Job, { namespace, name: ref.name ?? '' }));
      if (job !== undefined && job.metadata.uid === ref.uid && controllerOf(job)?.uid === uid)
        unseen.push(job);
    }
    return unseen;
  }

  async function carryOut(cron: CachedCronJob, plan: CronPlan, progress: Progress): Promise<void> {
    await allOrThrow(
      plan.replace.map(async (job) => {
        await removeJob(cron, job);
        progress.removed.add(job);
      }),
    );
    if (plan.dueMs === undefined) return;
    progress.started = await startJob(cron, plan.dueMs);
    progress.scheduledMs = plan.dueMs;
  }

  /**
   * Calls `planCronJob`. If the schedule or time zone is invalid, records an event and returns undefined. The
   * sync is not retried, so the error is reported once per change.
   */
  function tryPlan(cron: CachedCronJob, own: readonly Cached<Job>[]): CronPlan | undefined {
    try {
      return planCronJob(cron, own, clock.now(), editedMs.get(cron.metadata.uid));
    } catch (error) {
      const { schedule, timeZone = 'UTC' } = cron.spec;
      if (isTimeZone(timeZone)) {
        const message = `unparseable schedule: "${schedule}" : ${errorMessage(error)}`;
        events.event(cron, 'Warning', 'UnparseableSchedule', message);
      } else {
        const message = `invalid timeZone: "${timeZone}": unknown time zone ${timeZone}`;
        events.event(cron, 'Warning', 'UnknownTimeZone', message);
      }
      return undefined;
    }
  }

  async function startJob(cron: CachedCronJob, dueMs: number): Promise<Job | undefined> {
    try {
      const job = await client.create(Job, jobFor(cron, dueMs)); // CRJ-1
      events.event(cron, 'Normal', 'SuccessfulCreate', `Created job ${job.metadata.name}`);
      return job;
    } catch (error) {
      if (isStatus(error, 'AlreadyExists') || isNamespaceTerminating(error)) return undefined;
      events.event(cron, 'Warning', 'FailedCreate', `Error creating job: ${errorMessage(error)}`);
      throw error;
    }
  }

  async function removeJob(cron: CachedCronJob, job: Cached<Job>): Promise<void> {
    try {
      if (!(await deleteSeen(client, Job, job, { propagationPolicy: 'Background' }))) return;
    } catch (error) {
      if (!isStatus(error, 'Conflict'))
        events.event(cron, 'Warning', 'FailedDelete', `Deleted job: ${errorMessage(error)}`);
      throw error;
    }
    events.event(cron, 'Normal', 'SuccessfulDelete', `Deleted job ${job.metadata.name}`);
  }

  /** Updates the CronJob's status. Returns true if it was already up to date. */
  async function writeStatus(
    cron: CachedCronJob,
    own: readonly Cached<Job>[],
    { removed, started, scheduledMs = 0 }: Progress,
  ): Promise<boolean> {
    const running = own.filter((job) => isActive(job) && !removed.has(job));
    const active = [...running, ...(started === undefined ? [] : [started])]
      .map(({ metadata: { name, namespace, uid, resourceVersion } }) => ({
        apiVersion: Job.apiVersion,
        kind: Job.kind,
        name,
        namespace,
        uid,
        // Keep the Job's resourceVersion as it was first recorded, so that changes to the Job do not cause
        // writes to the CronJob's status.
        resourceVersion:
          cron.status?.active?.find((ref) => ref.uid === uid)?.resourceVersion ?? resourceVersion,
      }))
      .toSorted((a, b) => compareText(a.name, b.name));
    const successes = own
      .filter((job) => endOf(job) === 'Complete')
      .map((job) => timeMs(job.status?.completionTime));
    const lastSuccessMs = Math.max(timeMs(cron.status?.lastSuccessfulTime), ...successes);
    const lastScheduleMs = Math.max(
      timeMs(cron.status?.lastScheduleTime),
      scheduledMs,
      ...own.map(scheduledMsOf),
    );
    const status: CronJobStatus = {
      ...(active.length === 0 ? {} : { active }),
      ...(lastScheduleMs === 0 ? {} : { lastScheduleTime: rfc3339(lastScheduleMs) }),
      ...(lastSuccessMs === 0 ? {} : { lastSuccessfulTime: rfc3339(lastSuccessMs) }),
    };
    if (semanticEqual(cron.status ?? {}, status)) return true;
    await client.updateStatus(CronJob, { ...cron, status });
    reportEndedJobs(cron, own);
    return false;
  }

  /** Records an event for each Job that the status lists as active, but that has finished or is missing. */
  function reportEndedJobs(cron: CachedCronJob, own: readonly Cached<Job>[]): void {
    for (const { uid, name = '' } of cron.status?.active ?? []) {
      const job = own.find(({ metadata }) => metadata.uid === uid);
      const end = job === undefined ? undefined : endOf(job);
      if (job === undefined) events.event(cron, 'Normal', 'MissingJob', `Active job went missing: ${name}`);
      if (end !== undefined)
        events.event(cron, 'Normal', 'SawCompletedJob', `Saw completed job: ${name}, condition: ${end}`);
    }
  }
}

function isTimeZone(timeZone: string): boolean {
  return attempt(() => new Intl.DateTimeFormat('en', { timeZone })) !== undefined;
}
