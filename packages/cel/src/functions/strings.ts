import { EvaluationError } from '../errors.ts';
import { formatDuration, formatTimestamp } from '../time.ts';
import { formatType } from '../types.ts';
import {
  CelMap,
  type CelValue,
  Duration,
  isList,
  Timestamp,
  TypeValue,
  typeOfValue,
  Uint,
} from '../values.ts';
import { declare, declareMember, type Overload } from './declare.ts';
import { formatDouble } from './standard.ts';

/** Splits a string into code points, because CEL string indexes are in code points. */
const characters = (text: string): string[] => Array.from(text);

function position(index: bigint, length: number): number {
  if (index < 0n || index > BigInt(length)) throw new EvaluationError(`index out of range: ${index}`);
  return Number(index);
}

function charAt(text: string, index: bigint): string {
  const all = characters(text);
  return all[position(index, all.length)] ?? '';
}

function indexOf(text: string, search: string, from = 0n): bigint {
  if (search === '') return from;
  const all = characters(text);
  if (from < 0n) throw new EvaluationError(`index out of range: ${from}`);
  const wanted = characters(search);
  for (let i = Number(from); i + wanted.length <= all.length; i++) {
    if (wanted.every((char, j) => all[i + j] === char)) return BigInt(i);
  }
  return -1n;
}

function lastIndexOf(text: string, search: string, from?: bigint): bigint {
  const all = characters(text);
  if (search === '') return from ?? BigInt(all.length);
  if (from !== undefined && from < 0n) throw new EvaluationError(`index out of range: ${from}`);
  const wanted = characters(search);
  const start = Math.min(all.length - wanted.length, from === undefined ? Infinity : Number(from));
  for (let i = start; i >= 0; i--) if (wanted.every((char, j) => all[i + j] === char)) return BigInt(i);
  return -1n;
}

function replace(text: string, search: string, replacement: string, limit = -1n): string {
  if (limit < 0n) return text.replaceAll(search, () => replacement);
  let result = text;
  let from = 0;
  for (let count = 0n; count < limit; count += 1n) {
    const at = result.indexOf(search, from);
    if (at < 0) break;
    result = result.slice(0, at) + replacement + result.slice(at + search.length);
    from = at + replacement.length + (search === '' ? 1 : 0);
    if (from > result.length) break;
  }
  return result;
}

function split(text: string, separator: string, limit = -1n): string[] {
  const parts = separator === '' ? characters(text) : text.split(separator);
  if (limit < 0n || BigInt(parts.length) <= limit) return parts;
  if (limit === 0n) return [];
  const kept = Number(limit) - 1;
  return [...parts.slice(0, kept), parts.slice(kept).join(separator)];
}

function substring(text: string, start: bigint, end?: bigint): string {
  const all = characters(text);
  const to = end === undefined ? all.length : position(end, all.length);
  if (start > BigInt(to) && end !== undefined)
    throw new EvaluationError(`invalid substring range. start: ${start}, end: ${end}`);
  return all.slice(position(start, all.length), to).join('');
}

const QUOTED: Readonly<Record<string, string>> = {
  '\u0007': '\\a', '\b': '\\b', '\f': '\\f', '\n': '\\n', '\r': '\\r', '\t': '\\t', '\v': '\\v', '\\': '\\\\', '"': '\\"',
}; // biome-ignore format: a table
const quote = (text: string): string =>
  `"${characters(text)
    .map((char) => QUOTED[char] ?? char)
    .join('')}"`;

/** Formats `args` like printf. The supported verbs are `%s %d %f %e %b %x %X %o`. */
function format(template: string, args: readonly CelValue[]): string {
  let next = 0;
  return template.replaceAll(
    /%(?:%|(?:\.(\d+))?(.?))/gs,
    (clause, precision: string | undefined, verb: string) => {
      if (clause === '%%') return '%';
      const arg = args[next];
      if (arg === undefined) throw new EvaluationError(`index ${next} out of range`);
      next += 1;
      return formatClause(verb, arg, precision === undefined ? 6 : Number(precision));
    },
  );
}

/** cel-go writes exponents as superscripts: `3.14×10⁰⁰`. */
const SUPERSCRIPTS: Readonly<Record<string, string>> = {
  ...Object.fromEntries('⁰¹²³⁴⁵⁶⁷⁸⁹'.split('').entries()),
  '-': '⁻',
};

function formatClause(verb: string, arg: CelValue, precision: number): string {
  const whole = arg instanceof Uint ? arg.value : arg;
  const wrong = (): EvaluationError =>
    new EvaluationError(
      `error during formatting: ${formatType(typeOfValue(arg))} cannot be formatted with %${verb}`,
    );
  switch (verb) {
    case 's':
      return formatText(arg);
    case 'd':
      if (typeof whole !== 'bigint') throw wrong();
      return String(whole);
    case 'f':
    case 'e': {
      if (typeof whole !== 'number' && typeof whole !== 'bigint') throw wrong();
      const value = Number(whole);
      if (!Number.isFinite(value)) return String(value);
      if (verb === 'f') return value.toFixed(precision);
      return value.toExponential(precision).replace(/e([+-])(\d+)$/, (_, sign: string, digits: string) => {
        const power = `${sign === '-' ? '-' : ''}${digits.padStart(2, '0')}`;
        return `×10${power.replaceAll(/./g, (char) => SUPERSCRIPTS[char] ?? char)}`;
      });
    }
    case 'b':
      if (typeof whole === 'boolean') return whole ? '1' : '0';
      if (typeof whole !== 'bigint') throw wrong();
      return whole.toString(2);
    case 'o':
      if (typeof whole !== 'bigint') throw wrong();
      return whole.toString(8);
    case 'x':
    case 'X': {
      const digits = hex(whole);
      if (digits === undefined) throw wrong();
      return verb === 'x' ? digits : digits.toUpperCase();
    }
    default:
      throw new EvaluationError(
        `could not parse formatting clause: unrecognized formatting clause "${verb}"`,
      );
  }
}

function hex(value: CelValue): string | undefined {
  if (typeof value === 'bigint') return value.toString(16);
  if (typeof value === 'string' || value instanceof Uint8Array)
    return Buffer.from(value as string).toString('hex');
  return undefined;
}

function formatText(value: CelValue): string {
  if (value === null) return 'null';
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return formatDouble(value);
  if (typeof value !== 'object') return String(value);
  if (value instanceof Uint) return String(value.value);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('utf8');
  if (value instanceof Timestamp) return formatTimestamp(value);
  if (value instanceof Duration) return formatDuration(value);
  if (value instanceof TypeValue) return formatType(value.type);
  if (isList(value)) return `[${value.map(formatText).join(', ')}]`;
  if (value instanceof CelMap) {
    const entries = value.keys().map((key) => `${formatText(key)}: ${formatText(value.find(key) ?? null)}`);
    return `{${entries.sort().join(', ')}}`;
  }
  throw new EvaluationError(
    `error during formatting: ${formatType(typeOfValue(value))} cannot be converted to a string`,
  );
}

export const STRINGS: readonly Overload[] = [
  declareMember('charAt(string, int) string', charAt),
  declareMember('indexOf(string, string) int', indexOf),
  declareMember('indexOf(string, string, int) int', indexOf),
  declareMember('lastIndexOf(string, string) int', lastIndexOf),
  declareMember('lastIndexOf(string, string, int) int', lastIndexOf),
  declareMember('lowerAscii(string) string', (text: string) =>
    text.replaceAll(/[A-Z]+/g, (word) => word.toLowerCase()),
  ),
  declareMember('upperAscii(string) string', (text: string) =>
    text.replaceAll(/[a-z]+/g, (word) => word.toUpperCase()),
  ),
  declareMember('replace(string, string, string) string', replace),
  declareMember('replace(string, string, string, int) string', replace),
  declareMember('split(string, string) list(string)', split),
  declareMember('split(string, string, int) list(string)', split),
  declareMember('substring(string, int) string', substring),
  declareMember('substring(string, int, int) string', substring),
  declareMember('trim(string) string', (text: string) => text.trim()),
  declareMember('join(list(string)) string', (list: readonly string[]) => list.join('')),
  declareMember('join(list(string), string) string', (list: readonly string[], separator: string) =>
    list.join(separator),
  ),
  declareMember('format(string, list(dyn)) string', format, 'string_format'),
  declare('strings.quote(string) string', quote, 'strings_quote'),
];
