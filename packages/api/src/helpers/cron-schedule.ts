/**
 * Parses cron schedules and finds their next run time, like the standard parser of `robfig/cron`. A schedule
 * has five fields, or is a word such as `@daily`, or is `@every <duration>`. Both validation and the CronJob
 * controller use this module.
 */
import { parseDuration } from '@kubelab/component-base/duration';
import { zoneOffsets } from '@kubelab/component-base/time-zone';

export interface CronSchedule {
  /** Returns the first scheduled time after `ms`, or undefined if there is none within five years. */
  next(ms: number): number | undefined;
  /**
   * The interval of a schedule such as `@every 1h`, measured from the previous scheduled time. Unset for
   * other schedules.
   */
  readonly everyMs?: number;
}

export class CronError extends Error {}

interface Field {
  readonly min: number;
  readonly max: number;
  readonly names?: readonly string[];
}

const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const DAYS = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
const FIELDS: readonly Field[] = [
  { min: 0, max: 59 },
  { min: 0, max: 23 },
  { min: 1, max: 31 },
  { min: 1, max: 12, names: MONTHS },
  { min: 0, max: 6, names: DAYS },
];
const WORDS: Readonly<Record<string, string>> = {
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
  '@monthly': '0 0 1 * *',
  '@weekly': '0 0 * * 0',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@hourly': '0 * * * *',
};
const EVERY = /^@every (\d.*[hms])$/;

const SECOND_MS = 1_000;
const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const YEARS_MAX = 5;

/**
 * Parses a cron schedule. Throws `CronError` for an invalid schedule and `RangeError` for an unknown time
 * zone.
 */
export function parseCron(schedule: string, timeZone = 'Etc/UTC'): CronSchedule {
  if (schedule.startsWith('@')) {
    const everyMs = parseDuration(EVERY.exec(schedule)?.[1] ?? '');
    if (everyMs !== undefined) return everySchedule(everyMs);
    const fields = WORDS[schedule];
    if (fields === undefined) throw new CronError(`unrecognized descriptor: ${schedule}`);
    return parseCron(fields, timeZone);
  }
  const texts = schedule.trim().split(/\s+/);
  if (texts.length !== FIELDS.length)
    throw new CronError(`expected exactly 5 fields, found ${texts.length}: [${texts.join(' ')}]`);
  const [minutes, hours, days, months, weekdays] = FIELDS.map((field, index) =>
    parseField(texts[index] ?? '', field),
  ) as [Values, Values, Values, Values, Values];
  return fieldSchedule({ minutes, hours, days, months, weekdays }, cachedOffsets(timeZone));
}

/** The values that a field allows, and whether it contains `*` or `?`. */
interface Values {
  readonly allowed: ReadonlySet<number>;
  readonly isStar: boolean;
}

function parseField(text: string, field: Field): Values {
  const allowed = new Set<number>();
  let isStar = false;
  for (const part of text.split(',')) {
    const range = parseRange(part, field);
    isStar ||= range.isStar;
    for (let value = range.start; value <= range.end; value += range.step) allowed.add(value);
  }
  return { allowed, isStar };
}

/**
 * Parses a range such as `*`, `?`, `5`, `1-5` or `1-30/2`. A range like `5/10` goes from 5 to the field's
 * maximum, in steps of 10.
 */
function parseRange(
  part: string,
  field: Field,
): { readonly start: number; readonly end: number; readonly step: number; readonly isStar: boolean } {
  const [range = '', stepText, ...moreSteps] = part.split('/');
  if (moreSteps.length > 0) throw new CronError(`too many slashes: ${part}`);
  const step = stepText === undefined ? 1 : integer(stepText);
  if (step === 0) throw new CronError(`step of range should be a positive number: ${part}`);
  if (range === '*' || range === '?')
    return { start: field.min, end: field.max, step, isStar: stepText === undefined || step === 1 };
  const [from = '', to, ...moreEnds] = range.split('-');
  if (moreEnds.length > 0) throw new CronError(`too many hyphens: ${part}`);
  const start = valueOf(from, field);
  const single = stepText === undefined ? start : field.max;
  const end = to === undefined ? single : valueOf(to, field);
  if (start < field.min)
    throw new CronError(`beginning of range (${start}) below minimum (${field.min}): ${part}`);
  if (end > field.max) throw new CronError(`end of range (${end}) above maximum (${field.max}): ${part}`);
  if (start > end) throw new CronError(`beginning of range (${start}) beyond end of range (${end}): ${part}`);
  return { start, end, step, isStar: false };
}

function valueOf(text: string, { min, names }: Field): number {
  const index = names?.indexOf(text.toLowerCase()) ?? -1;
  return index === -1 ? integer(text) : index + min;
}

function integer(text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  throw new CronError(
    `failed to parse int from ${text}: strconv.Atoi: parsing ${JSON.stringify(text)}: invalid syntax`,
  );
}

function everySchedule(ms: number): CronSchedule {
  const everyMs = Math.max(SECOND_MS, Math.floor(ms / SECOND_MS) * SECOND_MS);
  return { everyMs, next: (afterMs) => Math.floor(afterMs / SECOND_MS) * SECOND_MS + everyMs };
}

interface Fields {
  readonly minutes: Values;
  readonly hours: Values;
  readonly days: Values;
  readonly months: Values;
  readonly weekdays: Values;
}

/**
 * Builds a schedule from the five cron fields. Days advance by calendar date, but hours and minutes advance
 * in elapsed time. As a result, nothing is scheduled in an hour that daylight saving time skips, and times in
 * a repeated hour are scheduled twice.
 */
function fieldSchedule(fields: Fields, offsetMs: (ms: number) => number): CronSchedule {
  const { minutes, hours, days, months, weekdays } = fields;
  const isDay = (day: Date): boolean => {
    const isDate = days.allowed.has(day.getUTCDate());
    const isWeekday = weekdays.allowed.has(day.getUTCDay());
    // If both the day of the month and the day of the week are restricted, either one may match.
    return days.isStar || weekdays.isStar ? isDate && isWeekday : isDate || isWeekday;
  };
  /** Returns the time at which a calendar day begins in the schedule's time zone. */
  const startOf = (day: number): number => {
    const guess = day - offsetMs(day);
    return day - offsetMs(guess);
  };
  return {
    next(afterMs) {
      let ms = (Math.floor(afterMs / MINUTE_MS) + 1) * MINUTE_MS;
      const untilMs = ms + YEARS_MAX * 366 * DAY_MS;
      while (ms <= untilMs) {
        const wall = new Date(ms + offsetMs(ms));
        const today = Date.UTC(wall.getUTCFullYear(), wall.getUTCMonth(), wall.getUTCDate());
        if (!months.allowed.has(wall.getUTCMonth() + 1)) {
          ms = startOf(Date.UTC(wall.getUTCFullYear(), wall.getUTCMonth() + 1, 1));
        } else if (!isDay(wall)) {
          ms = Math.max(ms + MINUTE_MS, startOf(today + DAY_MS));
        } else if (!hours.allowed.has(wall.getUTCHours())) {
          ms += HOUR_MS - (wall.getTime() % HOUR_MS);
        } else if (minutes.allowed.has(wall.getUTCMinutes())) return ms;
        else ms += MINUTE_MS;
      }
      return undefined;
    },
  };
}

/** Caches a time zone's offset per quarter of an hour, because offsets only change on those boundaries. */
function cachedOffsets(timeZone: string): (ms: number) => number {
  const offsetMs = zoneOffsets(timeZone);
  let known = { quarter: Number.NaN, ms: 0 };
  return (ms) => {
    const quarter = Math.floor(ms / (HOUR_MS / 4));
    if (quarter !== known.quarter) known = { quarter, ms: offsetMs(ms) };
    return known.ms;
  };
}
