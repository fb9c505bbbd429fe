import { parseDurationNanos } from '@kubelab/component-base/duration';
import { zoneOffsets } from '@kubelab/component-base/time-zone';
import { EvaluationError } from './errors.ts';
import { Duration, Timestamp } from './values.ts';

export const NANOS_PER_SECOND = 1_000_000_000n;
/** Timestamps are limited to the years 1 to 9999. */
const TIMESTAMP_SECONDS_MIN = -62_135_596_800n;
const TIMESTAMP_SECONDS_MAX = 253_402_300_799n;

/** Parses `1h30m` or `-1.5s`, like Go's time.ParseDuration. */
export function parseDuration(text: string): Duration {
  const nanos = parseDurationNanos(text);
  if (nanos === undefined || nanos >= 1n << 63n || -nanos >= 1n << 63n)
    throw new EvaluationError(`time: invalid duration "${text}"`);
  return new Duration(nanos);
}

/** Formats a duration in seconds with the necessary decimals: `5400s`. */
export function formatDuration({ nanos }: Duration): string {
  const size = nanos < 0n ? -nanos : nanos;
  const fraction = (size % NANOS_PER_SECOND).toString().padStart(9, '0').replace(/0+$/, '');
  return `${nanos < 0n ? '-' : ''}${size / NANOS_PER_SECOND}${fraction === '' ? '' : `.${fraction}`}s`;
}

/** Parses an RFC 3339 timestamp. */
export function parseTimestamp(text: string): Timestamp {
  const match = /^(\d{4}-\d\d-\d\d)[Tt](\d\d:\d\d:\d\d)(?:\.(\d+))?([Zz]|[+-]\d\d:\d\d)$/.exec(text);
  const [, date = '', time = '', fraction = '', zone = ''] = match ?? [];
  const milliseconds = match === null ? Number.NaN : Date.parse(`${date}T${time}${zone.toUpperCase()}`);
  if (Number.isNaN(milliseconds)) throw new EvaluationError(`parsing time "${text}" as RFC 3339 failed`);
  return timestampOf(
    BigInt(milliseconds / 1000) * NANOS_PER_SECOND + BigInt(fraction.slice(0, 9).padEnd(9, '0')),
  );
}

/** Creates a Timestamp. Throws if the time is outside the years 1 to 9999. */
export function timestampOf(nanos: bigint): Timestamp {
  const seconds = nanos / NANOS_PER_SECOND;
  if (seconds < TIMESTAMP_SECONDS_MIN || seconds > TIMESTAMP_SECONDS_MAX)
    throw new EvaluationError('timestamp overflow');
  return new Timestamp(nanos);
}

export function formatTimestamp({ nanos }: Timestamp): string {
  const fraction = ((nanos % NANOS_PER_SECOND) + NANOS_PER_SECOND) % NANOS_PER_SECOND;
  const seconds = new Date(Number((nanos - fraction) / 1_000_000n)).toISOString().slice(0, 19);
  const digits = fraction.toString().padStart(9, '0').replace(/0+$/, '');
  return `${seconds}${digits === '' ? '' : `.${digits}`}Z`;
}

/**
 * Returns a Date whose UTC fields show the local time in a zone. The zone is a name (`Europe/Berlin`) or an
 * offset (`+02:00`).
 */
export function dateIn({ nanos }: Timestamp, zone = 'UTC'): Date {
  const timeMs = Number(nanos / 1_000_000n);
  return new Date(timeMs + offsetMs(timeMs, zone));
}

function offsetMs(timeMs: number, zone: string): number {
  const fixed = /^([+-]?)(\d\d):(\d\d)$/.exec(zone);
  if (fixed !== null)
    return (fixed[1] === '-' ? -1 : 1) * (Number(fixed[2]) * 60 + Number(fixed[3])) * 60_000;
  try {
    return zoneOffsets(zone)(timeMs);
  } catch {
    throw new EvaluationError(`unknown time zone ${zone}`);
  }
}
