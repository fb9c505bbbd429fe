/**
 * Parses JSON with two checks that JSON.parse lacks: duplicate fields, and nesting that would exhaust the
 * stack.
 */
import { errorMessage } from '@kubelab/component-base/errors';
import { DecodeError } from '../schema/decode-error.ts';
import { parseExactJson } from './large-integers.ts';

/** The maximum nesting depth of objects and arrays. Real API objects are less than 30 levels deep. */
export const NESTING_MAX = 500;

/** The maximum number of duplicate fields to report. */
const DUPLICATES_MAX = 100;

export interface Parsed {
  readonly value: unknown;
  /** Messages such as `duplicate field "spec.replicas"`. */
  readonly duplicates: string[];
}

/** Throws DecodeError. */
export function parseJson(text: string): Parsed {
  const keyCount = countKeys(text);
  let value: unknown;
  try {
    value = parseExactJson(text);
  } catch (error) {
    throw new DecodeError(`json parse error: ${errorMessage(error)}`);
  }
  // Search for duplicate keys only if the parsed value has fewer keys than the text, which means that
  // JSON.parse dropped some. Counting keys is cheaper than searching.
  const duplicates = keyCount === countKeysOf(value) ? [] : duplicateFields(text);
  return { value, duplicates };
}

/** Matches a whole number with a fraction or an exponent, and the numbers that round to the largest int64. */
const ODD_LITERAL = /(\d\.0+|\d[eE][+-]?\d+|9223372036854775[89]\d\d)\s*[,\]}]/;
const INT64_MAX = 2n ** 63n - 1n;

/**
 * Parses valid JSON again if it may have numbers that only JavaScript takes for 64-bit integers. Each of
 * those becomes a symbol whose description is its text. Returns undefined for other JSON.
 */
export function withOddLiterals(text: string): unknown {
  if (!ODD_LITERAL.test(text)) return undefined;
  return JSON.parse(text, (_key, value: unknown, { source = '' }: { source?: string } = {}) =>
    Number.isInteger(value) &&
    (/[.eE]/.test(source) || (ODD_LITERAL.test(`${source},`) && BigInt(source) > INT64_MAX))
      ? Symbol(source)
      : value,
  );
}

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COLON = 0x3a;
const OPENING = new Set([0x7b, 0x5b]);
const CLOSING = new Set([0x7d, 0x5d]);

/**
 * Counts the keys in a JSON text by counting the colons outside strings. Throws if the nesting is too deep.
 */
function countKeys(text: string): number {
  let keys = 0;
  let depth = 0;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code === QUOTE) i = endOfString(text, i);
    else if (code === COLON) keys += 1;
    else if (CLOSING.has(code)) depth -= 1;
    else if (OPENING.has(code) && ++depth > NESTING_MAX) {
      throw new DecodeError(`json parse error: exceeded max depth of ${NESTING_MAX}`);
    }
  }
  return keys;
}

/** Returns the index of the closing quote of the string that opens at `start`. */
function endOfString(text: string, start: number): number {
  for (let i = start + 1; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code === BACKSLASH) i += 1;
    else if (code === QUOTE) return i;
  }
  return text.length;
}

function countKeysOf(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0;
  const items = Array.isArray(value) ? value : Object.values(value);
  return items.reduce<number>(
    (sum, item) => sum + countKeysOf(item),
    Array.isArray(value) ? 0 : items.length,
  );
}

interface Level {
  readonly path: string;
  /** The keys seen so far in this object, or undefined for an array. */
  readonly keys: Set<string> | undefined;
  /** The key or index of the value that is being read. */
  at: string;
  index: number;
}

function duplicateFields(text: string): string[] {
  const repeated = fieldsIn(text).filter(({ isRepeated }) => isRepeated);
  return [...new Set(repeated.map(({ path }) => `duplicate field "${path}"`))].slice(0, DUPLICATES_MAX);
}

/** Sorts messages about duplicate and unknown fields by the position of the field in the JSON text. */
export function inTextOrder(text: string, messages: readonly string[]): string[] {
  const left = new Set(messages);
  const ordered: string[] = [];
  for (const { path, isRepeated } of fieldsIn(text)) {
    const message = `${isRepeated ? 'duplicate' : 'unknown'} field "${path}"`;
    if (left.delete(message)) ordered.push(message);
  }
  return [...ordered, ...left];
}

/** Yields every key in the text, which must be valid JSON. */
function* fieldsIn(text: string): Generator<{ readonly path: string; readonly isRepeated: boolean }> {
  const levels: Level[] = [];
  let lastString = '';
  for (let i = 0; i < text.length; i++) {
    const top = levels.at(-1);
    const code = text.charCodeAt(i);
    if (code === QUOTE) {
      const end = endOfString(text, i);
      lastString = text.slice(i, end + 1);
      i = end;
    } else if (code === COLON && top?.keys !== undefined) {
      const key = JSON.parse(lastString) as string;
      top.at = top.path === '' ? key : `${top.path}.${key}`;
      yield { path: top.at, isRepeated: top.keys.has(key) };
      top.keys.add(key);
    } else if (text[i] === ',' && top !== undefined && top.keys === undefined) {
      top.index += 1;
      top.at = `${top.path}[${top.index}]`;
    } else if (OPENING.has(code)) {
      levels.push(levelAt(top?.at ?? '', text[i] === '{'));
    } else if (CLOSING.has(code)) {
      levels.pop();
    }
  }
}

function levelAt(path: string, isObject: boolean): Level {
  return { path, keys: isObject ? new Set() : undefined, at: `${path}[0]`, index: 0 };
}
