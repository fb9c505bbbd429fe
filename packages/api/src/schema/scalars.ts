import { canonicalQuantity, QuantityError } from '../quantity.ts';
import { DecodeError } from './decode-error.ts';
import type { ScalarType } from './table.ts';

const INT32_MAX = 2 ** 31 - 1;
const INT32_MIN = -(2 ** 31);
/**
 * The largest magnitude of an int64. It is inclusive, because earlier versions stored the largest int64
 * rounded up to this value.
 */
const INT64_ABS_MAX = 2 ** 63;

/** Returned for a value of the wrong JSON type. The caller builds the error, because it knows the field. */
export const WRONG_TYPE: unique symbol = Symbol('wrong type');

type Convert = (value: unknown) => unknown;

/**
 * For each scalar type: returns the value in its stored form, or WRONG_TYPE. Throws DecodeError for invalid
 * content of the right type.
 */
const CONVERT: Readonly<Record<ScalarType, Convert>> = {
  any: withoutPrototypeKeys,
  json: withoutPrototypeKeys,
  boolean: (value) => (typeof value === 'boolean' ? value : WRONG_TYPE),
  bytes: (value) => (typeof value === 'string' ? base64(value) : WRONG_TYPE),
  double: (value) => (typeof value === 'number' || typeof value === 'bigint' ? Number(value) : WRONG_TYPE),
  int32: (value) => (isIntegerWithin(value, INT32_MIN, INT32_MAX) ? value : WRONG_TYPE),
  int64: (value) => (isIntegerWithin(value, -INT64_ABS_MAX, INT64_ABS_MAX) ? value : WRONG_TYPE),
  'int-or-string': (value) =>
    typeof value === 'string' || isIntegerWithin(value, INT32_MIN, INT32_MAX) ? value : WRONG_TYPE,
  'micro-time': (value) => (typeof value === 'string' ? rfc3339(value, MICRO_DIGITS) : WRONG_TYPE),
  quantity: (value) => {
    if (typeof value === 'bigint') return quantity(String(value));
    return typeof value === 'string' || typeof value === 'number' ? quantity(value) : WRONG_TYPE;
  },
  string: (value) => (typeof value === 'string' ? value : WRONG_TYPE),
  time: (value) => (typeof value === 'string' ? rfc3339(value, 0) : WRONG_TYPE),
};

export function convertScalar(type: ScalarType, value: unknown): unknown {
  return CONVERT[type](value);
}

/** Returns the zero value that Go's decoder assigns when a field of this type is null. */
export function zeroOf(type: ScalarType): unknown {
  if (type === 'string' || type === 'bytes') return '';
  if (type === 'boolean') return false;
  if (type === 'quantity') return '0';
  return type === 'int32' || type === 'int64' || type === 'double' || type === 'int-or-string'
    ? 0
    : undefined;
}

function isIntegerWithin(value: unknown, min: number, max: number): boolean {
  return typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max;
}

function quantity(value: string | number): string {
  try {
    return canonicalQuantity(typeof value === 'string' ? value.replaceAll(/^ +| +$/g, '') : value);
  } catch (error) {
    if (error instanceof QuantityError) throw new DecodeError(error.message);
    throw error;
  }
}

const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

function base64(text: string): string {
  const joined = text.replaceAll(/[\r\n]/g, '');
  if (BASE64.test(joined)) return joined;
  const bad = joined.search(/[^A-Za-z0-9+/]/);
  throw new DecodeError(`illegal base64 data at input byte ${bad === -1 ? joined.length : bad}`);
}

const MICRO_DIGITS = 6;
const RFC3339 = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:[.,](\d+))?(Z|[+-]\d\d:\d\d)$/;

/** Matches most times that are valid and already canonical. */
const CANONICAL_TIME =
  /^[12]\d{3}-(?!02-(29|3)|(0[469]|11)-31)(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])T([01]\d|2[0-3]):[0-5]\d:[0-5]\dZ$/;

const ZERO_TIME = '0001-01-01T00:00:00';

/**
 * Converts an RFC 3339 time to UTC, with this number of decimals. As in Go, a time with microseconds must
 * have exactly six, and any other time may have decimals, which are cut off.
 */
function rfc3339(text: string, digits: number): string | undefined {
  if (digits === 0 && CANONICAL_TIME.test(text)) return text;
  const [, seconds = '', fraction = '', zone = ''] = RFC3339.exec(text) ?? [];
  const instant = Date.parse(`${seconds}${zone}`);
  if (!isCalendarTime(seconds) || Number.isNaN(instant) || (digits > 0 && fraction.length !== digits)) {
    const layout = digits === 0 ? '2006-01-02T15:04:05Z07:00' : '2006-01-02T15:04:05.000000Z07:00';
    throw new DecodeError(`parsing time ${JSON.stringify(text)} as "${layout}": cannot parse it`);
  }

  const wholeSeconds = new Date(instant).toISOString().slice(0, 19);
  if (wholeSeconds === ZERO_TIME && Number(fraction) === 0) return undefined;
  return digits === 0 ? `${wholeSeconds}Z` : `${wholeSeconds}.${fraction}Z`;
}

/**
 * Reports whether a time such as `2020-01-31T23:59:59` exists. `Date.parse` would move February 30 into
 * March.
 */
export function isCalendarTime(text: string): boolean {
  const instant = Date.parse(`${text}Z`);
  return !Number.isNaN(instant) && new Date(instant).toISOString().slice(0, 19) === text;
}

/**
 * API-1: copies free-form JSON without its `__proto__` keys, which a later merge could treat as the
 * prototype.
 */
function withoutPrototypeKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutPrototypeKeys);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).filter(([key]) => key !== '__proto__');
  return Object.fromEntries(entries.map(([key, item]) => [key, withoutPrototypeKeys(item)]));
}
