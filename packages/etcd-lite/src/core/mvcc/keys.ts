/**
 * Keys are bytes on the wire, and strings with one character per byte internally. V8 stores such strings
 * compactly, compares them as fast as bytes, and can use them as Map keys.
 */
export type KeyText = string;
export const KEY_ENCODING = 'latin1';

/** A string that sorts after every key, because its character code is larger than any byte value. */
export const BEYOND_ALL_KEYS: KeyText = '\u0100';

export function keyText(bytes: Uint8Array): KeyText {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString(KEY_ENCODING);
}

export function keyBytes(text: KeyText): Uint8Array {
  return Buffer.from(text, KEY_ENCODING);
}

/** The keys with `start <= key < end`, or the single key `start` if `end` is undefined. */
export interface KeyRange {
  readonly start: KeyText;
  readonly end: KeyText | undefined;
}

const NO_END = new Uint8Array();

/**
 * Converts a request's `key` and `range_end`. An empty end means a single key, and a zero byte means all keys
 * from `key` on.
 */
export function keyRange(key: Uint8Array, rangeEnd: Uint8Array = NO_END): KeyRange {
  const start = keyText(key);
  if (rangeEnd.length === 0) return { start, end: undefined };
  if (rangeEnd.length === 1 && rangeEnd[0] === 0) return { start, end: BEYOND_ALL_KEYS };
  return { start, end: keyText(rangeEnd) };
}

export function isInRange(range: KeyRange, key: KeyText): boolean {
  return range.end === undefined ? key === range.start : key >= range.start && key < range.end;
}
