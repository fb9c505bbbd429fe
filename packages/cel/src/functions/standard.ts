import { EvaluationError } from '../errors.ts';
import {
  dateIn,
  formatDuration,
  formatTimestamp,
  NANOS_PER_SECOND,
  parseDuration,
  parseTimestamp,
  timestampOf,
} from '../time.ts';
import { INT_MAX, INT_MIN, UINT_MAX } from '../types.ts';
import {
  type CelMap,
  type CelValue,
  compareValues,
  Duration,
  isEqual,
  joinLists,
  type LiteralMap,
  showValue,
  sizeOf,
  type Timestamp,
  typeOfValue,
  TypeValue,
  Uint,
} from '../values.ts';
import { declare, declareMember, type Overload } from './declare.ts';
import { includes } from './lists.ts';
import { matches } from './regex.ts';

function int(value: bigint): bigint {
  if (value < INT_MIN || value > INT_MAX) throw new EvaluationError('integer overflow');
  return value;
}

function uint(value: bigint): Uint {
  if (value < 0n || value > UINT_MAX) throw new EvaluationError('unsigned integer overflow');
  return new Uint(value);
}

function duration(nanos: bigint): Duration {
  if (nanos < INT_MIN || nanos > INT_MAX) throw new EvaluationError('duration overflow');
  return new Duration(nanos);
}

function divisor(value: bigint, message = 'division by zero'): bigint {
  if (value === 0n) throw new EvaluationError(message);
  return value;
}

const later = (at: Timestamp, by: Duration): Timestamp => timestampOf(at.nanos + by.nanos);

const arithmetic: readonly Overload[] = [
  declare('_+_(int, int) int', (a: bigint, b: bigint) => int(a + b)),
  declare('_-_(int, int) int', (a: bigint, b: bigint) => int(a - b)),
  declare('_*_(int, int) int', (a: bigint, b: bigint) => int(a * b)),
  declare('_/_(int, int) int', (a: bigint, b: bigint) => int(a / divisor(b))),
  declare('_%_(int, int) int', (a: bigint, b: bigint) => a % divisor(b, 'modulus by zero')),
  declare('_+_(uint, uint) uint', (a: Uint, b: Uint) => uint(a.value + b.value)),
  declare('_-_(uint, uint) uint', (a: Uint, b: Uint) => uint(a.value - b.value)),
  declare('_*_(uint, uint) uint', (a: Uint, b: Uint) => uint(a.value * b.value)),
  declare('_/_(uint, uint) uint', (a: Uint, b: Uint) => uint(a.value / divisor(b.value))),
  declare('_%_(uint, uint) uint', (a: Uint, b: Uint) => uint(a.value % divisor(b.value, 'modulus by zero'))),
  declare('_+_(double, double) double', (a: number, b: number) => a + b),
  declare('_-_(double, double) double', (a: number, b: number) => a - b),
  declare('_*_(double, double) double', (a: number, b: number) => a * b),
  declare('_/_(double, double) double', (a: number, b: number) => a / b),
  declare('-_(int) int', (a: bigint) => int(-a)),
  declare('-_(double) double', (a: number) => -a),
  declare('_+_(string, string) string', (a: string, b: string) => a + b, 'add_string'),
  declare(
    '_+_(bytes, bytes) bytes',
    (a: Uint8Array, b: Uint8Array) => Uint8Array.from([...a, ...b]),
    'add_bytes',
  ),
  declare('_+_(list(A), list(A)) list(A)', joinLists, 'add_list'),
  declare('_+_(timestamp, duration) timestamp', later),
  declare('_+_(duration, timestamp) timestamp', (a: Duration, b: Timestamp) => later(b, a)),
  declare('_+_(duration, duration) duration', (a: Duration, b: Duration) => duration(a.nanos + b.nanos)),
  declare('_-_(timestamp, duration) timestamp', (a: Timestamp, b: Duration) =>
    timestampOf(a.nanos - b.nanos),
  ),
  declare('_-_(timestamp, timestamp) duration', (a: Timestamp, b: Timestamp) => duration(a.nanos - b.nanos)),
  declare('_-_(duration, duration) duration', (a: Duration, b: Duration) => duration(a.nanos - b.nanos)),
];

const ORDERED = ['bool', 'string', 'bytes', 'timestamp', 'duration'].map((type) => [type, type]);
const NUMBERS = ['int', 'uint', 'double'];
const COMPARABLE = [...ORDERED, ...NUMBERS.flatMap((a) => NUMBERS.map((b) => [a, b]))];
const ORDERS: readonly [string, (order: number) => boolean][] = [
  ['_<_', (order) => order < 0],
  ['_<=_', (order) => order <= 0],
  ['_>_', (order) => order > 0],
  ['_>=_', (order) => order >= 0],
];

const comparison: readonly Overload[] = [
  declare('_==_(A, A) bool', isEqual, 'equals'),
  declare('_!=_(A, A) bool', (a: CelValue, b: CelValue) => !isEqual(a, b), 'not_equals'),
  ...ORDERS.flatMap(([name, holds]) =>
    COMPARABLE.map(([a, b]) =>
      declare(
        `${name}(${a}, ${b}) bool`,
        (x: CelValue, y: CelValue) => holds(compareValues(x, y)),
        a === 'string' || a === 'bytes' ? 'compare_text' : '',
      ),
    ),
  ),
  declare('!_(bool) bool', (value: boolean) => !value),
  declare('@not_strictly_false(bool) bool', (value: boolean) => value),
  declare('@in(A, list(A)) bool', (item: CelValue, list: CelValue[]) => includes(list, item), 'in_list'),
  declare('@in(A, map(A, B)) bool', (key: CelValue, map: CelMap) => map.has(key)),
];

function itemAt(list: readonly CelValue[], index: CelValue): CelValue {
  const item = list[Number(index instanceof Uint ? index.value : index)];
  if (item === undefined) throw new EvaluationError(`index out of bounds: ${showValue(index)}`);
  return item;
}

function valueAt(map: CelMap, key: CelValue): CelValue {
  const value = map.find(key);
  if (value === undefined) throw new EvaluationError(`no such key: ${showValue(key)}`);
  return value;
}

function textToInt(text: string): bigint {
  if (!/^[+-]?\d+$/.test(text))
    throw new EvaluationError(`strconv.ParseInt: parsing "${text}": invalid syntax`);
  return int(BigInt(text.replace(/^\+/, '')));
}

function wholeOf(value: number): bigint {
  if (!Number.isFinite(value)) throw new EvaluationError('integer overflow');
  return BigInt(Math.trunc(value));
}

function textToDouble(text: string): number {
  const special = /^([+-]?)(inf|infinity|nan)$/i.exec(text);
  if (special !== null)
    return special[2]?.toLowerCase() === 'nan' ? Number.NaN : Number(`${special[1]}Infinity`);
  if (!/^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?$/.test(text)) {
    throw new EvaluationError(`strconv.ParseFloat: parsing "${text}": invalid syntax`);
  }
  return Number(text);
}

function textToBool(text: string): boolean {
  if (/^(1|t|T|TRUE|true|True)$/.test(text)) return true;
  if (/^(0|f|F|FALSE|false|False)$/.test(text)) return false;
  throw new EvaluationError(`strconv.ParseBool: parsing "${text}": invalid syntax`);
}

/** Formats a double like Go's `%g`. */
export function formatDouble(value: number): string {
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf';
  return String(value).replace(/e([+-])(\d)$/, 'e$10$2');
}

function utf8(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    throw new EvaluationError('invalid UTF-8 in bytes, cannot convert to string');
  }
}

const conversion: readonly Overload[] = [
  declare('int(int) int', (value: bigint) => value),
  declare('int(uint) int', (value: Uint) => int(value.value)),
  declare('int(double) int', (value: number) => int(wholeOf(value))),
  declare('int(string) int', textToInt),
  declare('int(timestamp) int', (value: Timestamp) => value.nanos / NANOS_PER_SECOND),
  declare('int(duration) int', (value: Duration) => value.nanos),
  declare('uint(uint) uint', (value: Uint) => value),
  declare('uint(int) uint', uint),
  declare('uint(double) uint', (value: number) => uint(wholeOf(value))),
  declare('uint(string) uint', (value: string) => uint(textToInt(value))),
  declare('double(double) double', (value: number) => value),
  declare('double(int) double', Number),
  declare('double(uint) double', (value: Uint) => Number(value.value)),
  declare('double(string) double', textToDouble),
  declare('bool(bool) bool', (value: boolean) => value),
  declare('bool(string) bool', textToBool),
  declare('string(string) string', (value: string) => value),
  declare('string(bool) string', String),
  declare('string(int) string', String),
  declare('string(uint) string', (value: Uint) => String(value.value)),
  declare('string(double) string', formatDouble),
  declare('string(bytes) string', utf8, 'bytes_to_string'),
  declare('string(timestamp) string', formatTimestamp),
  declare('string(duration) string', formatDuration),
  declare('bytes(bytes) bytes', (value: Uint8Array) => value),
  declare('bytes(string) bytes', (value: string) => new TextEncoder().encode(value), 'string_to_bytes'),
  declare('timestamp(timestamp) timestamp', (value: Timestamp) => value),
  declare('timestamp(int) timestamp', (value: bigint) => timestampOf(value * NANOS_PER_SECOND)),
  declare('timestamp(string) timestamp', parseTimestamp),
  declare('duration(duration) duration', (value: Duration) => value),
  declare('duration(int) duration', duration),
  declare('duration(string) duration', parseDuration),
  declare('dyn(A) dyn', (value: CelValue) => value),
  declare('type(A) type(A)', (value: CelValue) => new TypeValue(typeOfValue(value))),
];

const size = (value: CelValue): bigint => BigInt(sizeOf(value) ?? 0);
const SIZED = ['string', 'bytes', 'list(A)', 'map(A, B)'];

const text: readonly Overload[] = [
  ...SIZED.flatMap((type) => [declare(`size(${type}) int`, size), declareMember(`size(${type}) int`, size)]),
  declareMember(
    'startsWith(string, string) bool',
    (a: string, b: string) => a.startsWith(b),
    'starts_with_string',
  ),
  declareMember('endsWith(string, string) bool', (a: string, b: string) => a.endsWith(b), 'ends_with_string'),
  declareMember('contains(string, string) bool', (a: string, b: string) => a.includes(b), 'contains_string'),
  declare('matches(string, string) bool', matches, 'matches_string'),
  declareMember('matches(string, string) bool', matches, 'matches_string'),
];

/**
 * The CEL functions that extract a part of a timestamp. All are zero-based, except `getFullYear` and
 * `getDate`. Day 0 of the week is Sunday.
 */
const DATE_PARTS: Readonly<Record<string, (date: Date) => number>> = {
  getFullYear: (date) => date.getUTCFullYear(),
  getMonth: (date) => date.getUTCMonth(),
  getDayOfYear: (date) => Math.floor((date.getTime() - Date.UTC(date.getUTCFullYear(), 0, 1)) / 86_400_000),
  getDayOfMonth: (date) => date.getUTCDate() - 1,
  getDate: (date) => date.getUTCDate(),
  getDayOfWeek: (date) => date.getUTCDay(),
  getHours: (date) => date.getUTCHours(),
  getMinutes: (date) => date.getUTCMinutes(),
  getSeconds: (date) => date.getUTCSeconds(),
  getMilliseconds: (date) => date.getUTCMilliseconds(),
};
const DURATION_UNITS: Readonly<Record<string, bigint>> = {
  getHours: 3600n * NANOS_PER_SECOND,
  getMinutes: 60n * NANOS_PER_SECOND,
  getSeconds: NANOS_PER_SECOND,
  getMilliseconds: 1_000_000n,
};

const time: readonly Overload[] = [
  ...Object.entries(DATE_PARTS).flatMap(([name, part]) => [
    declareMember(`${name}(timestamp) int`, (at: Timestamp) => BigInt(part(dateIn(at)))),
    declareMember(`${name}(timestamp, string) int`, (at: Timestamp, zone: string) =>
      BigInt(part(dateIn(at, zone))),
    ),
  ]),
  ...Object.entries(DURATION_UNITS).map(([name, unit]) =>
    declareMember(`${name}(duration) int`, ({ nanos }: Duration) => nanos / unit),
  ),
];

function insert(map: LiteralMap, key: CelValue, value: CelValue): LiteralMap {
  map.set(key, value);
  return map;
}

function insertAll(map: LiteralMap, more: CelMap): LiteralMap {
  for (const key of more.keys()) map.set(key, more.find(key) ?? null);
  return map;
}

export const STANDARD: readonly Overload[] = [
  ...arithmetic,
  declare('_?_:_(bool, A, A) A', (condition: boolean, yes: CelValue, no: CelValue) => (condition ? yes : no)),
  // The map can be changed in place, because it is a comprehension's accumulator and nothing else refers to
  // it yet.
  declare('cel.@mapInsert(map(A, B), A, B) map(A, B)', insert),
  declare('cel.@mapInsert(map(A, B), map(A, B)) map(A, B)', insertAll),
  ...comparison,
  declare('_[_](list(A), int) A', itemAt),
  declare('_[_](map(A, B), A) B', valueAt),
  ...conversion,
  ...text,
  ...time,
];
