import { attempt } from '@kubelab/component-base';
import { invalid, notSupported, required } from '../../field-errors.ts';
import type { CronJob } from '../../generated/types.ts';
import { CronError, parseCron } from '../../helpers/cron-schedule.ts';
import type { KindRules } from '../../kind-rules.ts';
import { dns1123SubdomainErrors } from '../../names.ts';
import { formatLabelSelector } from '../../selectors/labels.ts';
import { ageOf } from '../shared/age.ts';
import { type Errors, nonNegative, oneOf } from '../shared/checks.ts';
import { boolText, containerCells, NONE, withNameAndAge } from '../shared/table.ts';
import { hostnameWarnings, onNewSpec } from '../shared/warnings.ts';
import { validateWorkloadPair } from '../shared/workload-annotations.ts';
import { WIDE } from '../shared/workloads.ts';
import { defaultJobSpec, jobWarnings } from './job/index.ts';
import { validateJobSpec } from './job/validation.ts';

/**
 * Job names are derived from the CronJob's name, and pod names from the Job's name, so the name must leave
 * room for suffixes.
 */
const CRON_JOB_NAME_MAX = 52;

export const cronJobRules: KindRules<CronJob> = {
  needsSpec: true,
  nameErrors: (name) => [
    ...dns1123SubdomainErrors(name),
    ...(name.length > CRON_JOB_NAME_MAX ? [`must be no more than ${CRON_JOB_NAME_MAX} characters`] : []),
  ],
  podSpecPath: 'spec.jobTemplate.spec.template.spec',
  applyDefaults: defaultCronJob,
  desiredState: ({ spec }) => spec,
  validate: validateCronJob,
  warnings: cronJobWarnings,
  printer: withNameAndAge(
    ['Name', 'Schedule', 'Timezone', 'Suspend:boolean', 'Active:integer', 'Last Schedule', 'Age', ...WIDE],
    ({ spec, status }, nowMs) => [
      spec.schedule,
      spec.timeZone ?? NONE,
      boolText(spec.suspend),
      (status?.active ?? []).length,
      status?.lastScheduleTime ? ageOf(status.lastScheduleTime, nowMs) : NONE,
      ...containerCells(spec.jobTemplate?.spec?.template?.spec),
      formatLabelSelector(spec.jobTemplate?.spec?.selector),
    ],
  ),
};

const specWarnings = onNewSpec<CronJob>((job, isNew) => [
  ...(isNew ? hostnameWarnings(job) : []),
  ...jobWarnings(job.spec?.jobTemplate.spec, 'spec.jobTemplate.spec'),
]);

function* cronJobWarnings(job: CronJob, old?: CronJob): Iterable<string> {
  yield* specWarnings(job, old);
  if (!job.spec.schedule?.includes('TZ')) return;
  const page = 'https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/';
  // The repeated `spec` is intentional: it matches upstream's text.
  yield `cannot use TZ or CRON_TZ in spec.spec.schedule, use timeZone instead, see ${page} for more details`;
}

function defaultCronJob(cronJob: CronJob): void {
  const spec = cronJob.spec;
  if (spec === undefined) return;
  spec.concurrencyPolicy ||= 'Allow';
  spec.suspend ??= false;
  spec.successfulJobsHistoryLimit ??= 3;
  spec.failedJobsHistoryLimit ??= 1;
  if (spec.jobTemplate?.spec !== undefined) defaultJobSpec(spec.jobTemplate.spec);
}

function* validateCronJob({ spec }: CronJob, old?: CronJob): Errors {
  yield* validateSchedule(spec.schedule, spec.timeZone, old?.spec.schedule);
  if (old === undefined || old.spec.timeZone !== spec.timeZone) yield* validateTimeZone(spec.timeZone);
  yield* nonNegative('spec.startingDeadlineSeconds', spec.startingDeadlineSeconds);
  yield* oneOf('spec.concurrencyPolicy', spec.concurrencyPolicy, ['Allow', 'Forbid', 'Replace']);
  yield* nonNegative('spec.successfulJobsHistoryLimit', spec.successfulJobsHistoryLimit);
  yield* nonNegative('spec.failedJobsHistoryLimit', spec.failedJobsHistoryLimit);
  const template = spec.jobTemplate?.spec;
  if (template === undefined) {
    yield required('spec.jobTemplate.spec');
    return;
  }
  yield* validateJobSpec(template, 'spec.jobTemplate.spec');
  yield* validateWorkloadPair(spec.jobTemplate.metadata, 'spec.jobTemplate.metadata');
  if (template.selector !== undefined)
    yield invalid('spec.jobTemplate.spec.selector', template.selector, '`selector` will be auto-generated');
  if (template.manualSelector === true)
    yield notSupported('spec.jobTemplate.spec.manualSelector', true, ['nil', 'false']);
}

/**
 * Validates the schedule. `TZ` and `CRON_TZ` are rejected in new schedules. An update may use them if the
 * stored schedule already does, because older Kubernetes versions accepted them.
 */
function* validateSchedule(schedule: string | undefined, timeZone: string | undefined, old = ''): Errors {
  const path = 'spec.schedule';
  if (!schedule) {
    yield required(path);
    return;
  }
  const hasZone = schedule.includes('TZ');
  const why = cronError(schedule.replace(/^(CRON_)?TZ=\S+\s+/, ''));
  if (why !== undefined) yield invalid(path, schedule, why);
  if (hasZone && !old.includes('TZ'))
    yield invalid(path, schedule, 'cannot use TZ or CRON_TZ in schedule, use timeZone field instead');
  else if (hasZone && timeZone !== undefined)
    yield invalid(path, schedule, 'cannot use both timeZone field and TZ or CRON_TZ in schedule');
}

function* validateTimeZone(timeZone: string | undefined): Errors {
  if (timeZone === undefined) return;
  if (timeZone === '') yield invalid('spec.timeZone', timeZone, 'timeZone must be nil or non-empty string');
  else if (timeZone.toLowerCase() === 'local')
    yield invalid(
      'spec.timeZone',
      timeZone,
      'timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones',
    );
  else if (!isTimeZone(timeZone)) yield invalid('spec.timeZone', timeZone, `unknown time zone ${timeZone}`);
}

/** Patterns for IANA time zone names that are abbreviations, such as `CET`, rather than capitalized words. */
const ABBREVIATED = [
  /^(CET|EET|MET|WET|EST|HST|MST|EST5EDT|CST6CDT|MST7MDT|PST8PDT)$/,
  /^(PRC|ROC|ROK|GB(-Eire)?|NZ(-CHAT)?|W-SU|Australia\/(ACT|LHI|NSW))$/,
  /^(Etc\/)?(UTC|UCT|GMT([+-]?0)?|Greenwich|Universal|Zulu)$/,
];
const WORDS = /^(US|[A-Z][a-z]{3,})(\/[A-Z][a-z][\w-]*)*$/;

/**
 * Whether the IANA database has a zone with exactly this name. `Intl` alone is too lenient: it ignores case,
 * and accepts offsets such as `+02:00` and Java names such as `PST`. `Intl` reports the correct spelling only
 * for canonical names, so aliases are checked against patterns.
 */
function isTimeZone(name: string): boolean {
  if (!/^[A-Z]/.test(name) || name.startsWith('SystemV/')) return false;
  const main = attempt(() => new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone);
  if (main === undefined) return false;
  if (main.toLowerCase() === name.toLowerCase()) return main === name;
  return [WORDS, ...ABBREVIATED].some((form) => form.test(name));
}

/** Returns the reason why the schedule is invalid, or undefined if it is valid. */
export function cronError(schedule: string): string | undefined {
  try {
    parseCron(schedule);
    return undefined;
  } catch (error) {
    if (error instanceof CronError) return error.message;
    throw error;
  }
}
