import { invalid, required } from '../field-errors.ts';
import type { CronJob } from '../generated/types.ts';
import { type Errors, nonNegative, oneOf } from '../kinds/shared/checks.ts';
import { cronError } from './cron.ts';
import { validateJobSpec } from './job.ts';

export function* validateCronJob({ spec }: CronJob, old?: CronJob): Errors {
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
  if (template.selector !== undefined)
    yield invalid('spec.jobTemplate.spec.selector', template.selector, '`selector` will be auto-generated');
  if (template.manualSelector === true) {
    yield {
      type: 'FieldValueNotSupported',
      field: 'spec.jobTemplate.spec.manualSelector',
      badValue: true,
      detail: 'supported values: "nil", "false"',
    };
  }
}

/** Older versions accepted a time zone in the schedule, so one may stay where it is. */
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

/** The names of the IANA database that are not made of capitalized words. */
const ABBREVIATED = [
  /^(CET|EET|MET|WET|EST|HST|MST|EST5EDT|CST6CDT|MST7MDT|PST8PDT)$/,
  /^(PRC|ROC|ROK|GB(-Eire)?|NZ(-CHAT)?|W-SU|Australia\/(ACT|LHI|NSW))$/,
  /^(Etc\/)?(UTC|UCT|GMT([+-]?0)?)$/,
];
const WORDS = /^(US|[A-Z][a-z]{3,})(\/[A-Z][a-z][\w-]*)*$/;

/**
 * Whether the IANA database has a zone with exactly this name. `Intl` takes more: any case, offsets such as `+02:00`, and Java's names such
 * as `PST`. It only tells the spelling of a zone's main name, so that of an alias is judged by its form.
 */
function isTimeZone(name: string): boolean {
  if (!/^[A-Z]/.test(name) || name.startsWith('SystemV/')) return false;
  try {
    const main = new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone;
    if (main.toLowerCase() === name.toLowerCase()) return main === name;
    return [WORDS, ...ABBREVIATED].some((form) => form.test(name));
  } catch {
    return false;
  }
}
