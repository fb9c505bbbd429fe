/** Explains why a Job does not complete, or why a CronJob does not run. */
import type { CronJob, Job, Pod } from '@kubelab/api';
import { humanDuration } from '@kubelab/api/age';
import { getCondition } from '@kubelab/api/conditions';
import { parseCron } from '@kubelab/api/cron';
import { controllerOf } from '@kubelab/api/owners';
import { isPodActive } from '@kubelab/api/pods';
import { attempt } from '@kubelab/component-base/errors';
import { gatherRejected, type Rejected, whyRejected } from './admission.ts';
import { advise, change } from './changes.ts';
import { PATIENCE_MS } from './elapsed.ts';
import {
  because,
  CHECK_CONTROLLER,
  conditionText,
  currentWarnings,
  type Explanation,
  eventText,
  healthy,
  kubectl,
  lastEditMs,
  newestFirst,
  patch,
  through,
  title,
  unknown,
} from './facts.ts';
import { JOBS, PODS } from './kinds.ts';
import { inTrouble, lastRestarted, oldest, ownedBy, selecting, START_MS } from './pods.ts';
import { type Known, type Rules, subjectOf } from './rules.ts';

const EXAMINED =
  "its conditions and events, its pods' readiness and restarts, and the controller manager; not whether it makes progress";

function trueCondition(job: Job, ...types: string[]) {
  return types
    .map((type) => getCondition(job.status?.conditions, type))
    .find((condition) => condition?.status === 'True');
}

export const jobRules: Rules<Job, Rejected & { active: readonly Pod[] }> = {
  needsController: true,
  async gather(job, look) {
    if (trueCondition(job, 'Complete') !== undefined) return {};
    const pods = (await look.list<Pod>(PODS, selecting(job.spec.selector))).filter(ownedBy(job));
    const unfinished = pods.filter(({ status }) => status?.phase !== 'Succeeded');
    return {
      active: pods.filter(isPodActive),
      awaited: await look.about(
        PODS,
        inTrouble(unfinished) ?? lastRestarted(unfinished) ?? oldest(unfinished)?.metadata.name,
      ),
      ...(await gatherRejected(look.events[0]?.message, look)),
    };
  },
  explain(facts, pod, notes = []) {
    const {
      object: job,
      active = [],
      events: [newest],
    } = facts;
    const { suspend, parallelism = 1, managedBy = 'kubernetes.io/job-controller' } = job.spec;
    const { succeeded = 0, failed = 0 } = job.status ?? {};
    const counts = `pods: ${active.length} active, ${succeeded} succeeded, ${failed} failed`;
    if (trueCondition(job, 'Complete') !== undefined)
      return healthy(`${title(facts)} has completed.`, 'its conditions');
    const failure = whyFailed(facts, counts, pod);
    if (failure !== undefined) return failure;
    if (suspend === true) return whySuspended(facts, counts);
    if (parallelism === 0) {
      const next = resumeStep(facts, { parallelism: 1 });
      return because(
        'suspended',
        `${title(facts)} starts no pods because its parallelism is 0.`,
        [counts],
        next,
      );
    }
    if (newest?.reason === 'FailedCreate' && active.length < parallelism)
      return whyRejected(facts, 'pods', newest.message ?? '', counts, eventText(newest));
    if (pod !== undefined) {
      const isRetrying = (facts.awaited?.object as Pod | undefined)?.status?.phase === 'Failed';
      return through(
        `${title(facts)} ${isRetrying ? 'is retrying after a pod failed' : 'is waiting for a pod'}.`,
        pod,
        counts,
      );
    }
    const runMs = Math.max(
      0,
      facts.nowMs - Date.parse(job.status?.startTime ?? job.metadata.creationTimestamp),
    );
    if (active.length > 0) {
      const long = because(
        'running',
        `${title(facts)} has been running for ${humanDuration(runMs)}, with ${succeeded} of ${job.spec.completions ?? 1} completions.`,
        [],
        `Read ${kubectl(facts, 'logs', `job/${facts.subject.name}`)} to see whether it makes progress.`,
      );
      const clear = healthy(
        `${title(facts)} is running (${counts}). It started ${humanDuration(runMs)} ago.`,
        EXAMINED,
      );
      return { ...clear, notes: runMs < START_MS ? notes : [...notes, long] };
    }
    if (managedBy === 'kubernetes.io/job-controller')
      return because(
        'starting',
        `${title(facts)} has no running pods at the moment.`,
        [counts],
        CHECK_CONTROLLER,
      );
    const next = 'Start that controller, or recreate the Job without `managedBy`.';
    return because(
      'controller',
      `${title(facts)} is managed by ${managedBy}, which has not started a pod.`,
      [counts],
      next,
    );
  },
};

function whySuspended(facts: Known<Job | CronJob>, evidence: string): Explanation {
  return because(
    'suspended',
    `${title(facts)} is suspended.`,
    [evidence],
    resumeStep(facts, { suspend: false }),
  );
}

function resumeStep(facts: Known<Job | CronJob>, spec: object) {
  const owner = controllerOf(facts.object);
  return owner === undefined || owner.kind === 'CronJob'
    ? advise`If it is meant to run now, resume it with ${change('resume', patch(facts, { spec }))}.`
    : `${owner.kind} ${owner.name} decides when it runs, so check that object.`;
}

function whyFailed(facts: Known<Job>, counts: string, pod?: Explanation): Explanation | undefined {
  const failure = trueCondition(facts.object, 'Failed', 'FailureTarget');
  if (failure === undefined) return undefined;
  const evidence = [conditionText(failure), counts];
  const remove = change('delete-job', kubectl(facts, 'delete', 'job', facts.subject.name));
  const owner = controllerOf(facts.object);
  const again =
    owner === undefined
      ? advise`A failed Job is not retried: delete it with ${remove} and create it again.`
      : `A failed Job is not retried. Make the correction in ${owner.kind} ${owner.name}, which creates the next one.`;
  if (failure.reason === 'DeadlineExceeded') {
    const rejection = eventText(facts.events.find(({ reason }) => reason === 'FailedCreate'));
    const next = advise`Raise \`activeDeadlineSeconds\`, or find out what delayed it. ${again}`;
    return because(
      'deadline',
      `${title(facts)} has failed because it exceeded its deadline.`,
      [...evidence, rejection],
      next,
    );
  }
  if (pod !== undefined)
    return through(`${title(facts)} has failed.`, { ...pod, ...advise`${pod} ${again}` }, ...evidence);
  const next = advise`Its pods were deleted; with \`restartPolicy: Never\` they are kept, with their logs. ${again}`;
  return because('failed', `${title(facts)} has failed.`, evidence, next);
}

const SCHEDULE_ERRORS = ['UnparseableSchedule', 'InvalidSchedule', 'UnknownTimeZone'];

export const cronJobRules: Rules<CronJob, Rejected & { jobs: readonly Job[] }> = {
  needsController: true,
  async gather(cronJob, look) {
    const jobs = (await look.list<Job>(JOBS)).filter(ownedBy(cronJob)).toSorted(newestFirst);
    // Ignore all finished Jobs except the latest, because only that Job shows whether the CronJob works now.
    const finished = jobs.filter((job) => trueCondition(job, 'Complete', 'Failed') !== undefined);
    const current = jobs.filter((job) => !finished.includes(job) || job === finished[0]);
    return {
      jobs,
      awaited: await look.firstProblem(current.map((job) => subjectOf(JOBS, job))),
      ...(await gatherRejected(look.events[0]?.message, look)),
    };
  },
  explain(facts, job) {
    const {
      object: { spec, status },
      jobs = [],
      events: [newest],
    } = facts;
    const schedule = `schedule: ${spec.schedule}, last run: ${status?.lastScheduleTime ?? 'never'}`;
    if (spec.suspend === true) return whySuspended(facts, schedule);
    const invalid = currentWarnings(facts).find(({ reason = '' }) => SCHEDULE_ERRORS.includes(reason));
    if (invalid !== undefined)
      return because(
        'schedule',
        `${title(facts)} never runs because its schedule is not valid.`,
        [schedule, eventText(invalid)],
        'Correct `schedule` or `timeZone`.',
      );
    if (newest?.reason === 'FailedCreate')
      return whyRejected(facts, 'Jobs', newest.message ?? '', schedule, eventText(newest));
    if (job !== undefined) return through(`A Job of ${title(facts)} has a problem.`, job, schedule);
    const running = status?.active?.[0]?.name;
    const lateMs = facts.nowMs - (dueTime(facts.object) ?? Infinity);
    const isSkipping =
      newest?.reason === 'JobAlreadyActive' ||
      (spec.concurrencyPolicy === 'Forbid' && lateMs > START_SLACK_MS);
    if (isSkipping && running !== undefined) {
      const next =
        `Read ${kubectl(facts, 'logs', `job/${running}`)} to see whether it makes progress. ` +
        `If it is only slow, change the schedule or \`concurrencyPolicy\`.`;
      return because(
        'concurrency',
        `${title(facts)} skips runs because Job ${running} is still running.`,
        [schedule, eventText(newest)],
        { next, whenOverdue: next },
      );
    }
    const missed = whyMissed(facts, schedule);
    if (missed !== undefined) return missed;
    const examined = 'its schedule, events and Jobs, and the controller manager';
    if (lateMs > PATIENCE_MS && spec.startingDeadlineSeconds === undefined)
      return unknown(
        `${title(facts)} was due ${humanDuration(lateMs)} ago, but has not started a Job. No cause was found.`,
        examined,
      );
    if (jobs[0] !== undefined)
      return healthy(
        `${title(facts)} is healthy: its last Job, ${jobs[0].metadata.name}, has no problem.`,
        examined,
      );
    return unknown(
      `${title(facts)} is scheduled, but has no Job to examine, so it is unknown whether its Jobs work.`,
      examined,
    );
  },
};

/** A tolerance for the delay of the controller's status update, and for a browser's clock skew. */
const START_SLACK_MS = 5000;

/**
 * Explains a run that missed `startingDeadlineSeconds`. The controller usually skips such a run without an
 * event, so this function checks the schedule itself.
 */
function whyMissed(facts: Known<CronJob>, schedule: string): Explanation | undefined {
  const { object, nowMs } = facts;
  const seconds = object.spec.startingDeadlineSeconds;
  if (seconds === undefined) return undefined;
  const dueMs = dueTime(object);
  if (dueMs === undefined || nowMs <= dueMs + seconds * 1000 + START_SLACK_MS) return undefined;
  const event = currentWarnings(facts).find(({ reason }) => reason === 'MissSchedule');
  const remove = change('remove-deadline', patch(facts, { spec: { startingDeadlineSeconds: null } }));
  return because(
    'deadline',
    `${title(facts)} missed a start, because it could not create a Job within ${seconds} s of the scheduled time.`,
    [schedule, `missed: ${new Date(dueMs).toISOString().replace('.000', '')}`, eventText(event)],
    advise`Raise \`startingDeadlineSeconds\`, or remove it with ${remove}.`,
  );
}

/**
 * Returns the first time in the schedule that is later than both the CronJob's last run and its last edit.
 */
function dueTime(cronJob: CronJob): number | undefined {
  const { metadata, spec, status } = cronJob;
  const afterMs = Math.max(
    Date.parse(status?.lastScheduleTime ?? metadata.creationTimestamp),
    lastEditMs(cronJob),
  );
  // Ignore an invalid schedule, because the controller already reports it in an event.
  return attempt(() => parseCron(spec.schedule, spec.timeZone).next(afterMs));
}
