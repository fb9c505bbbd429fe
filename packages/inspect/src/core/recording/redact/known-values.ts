/**
 * Finds the values of Secrets in a text. The running time depends on the length of the text, not on the
 * number of values.
 *
 * The values are split into pieces, which are stored in a set. At each position in the text, two hash tables
 * indicate which lengths a piece that starts there could have. Only substrings of those lengths are looked up
 * in the set.
 */
import type { Span } from './bytes.ts';

/** Shorter values are not searched for, because they would match all over the recording by chance. */
export const VALUE_BYTES_MIN = 4;
/**
 * A value longer than this is stored in pieces of this size, so that most of a truncated or line-wrapped copy
 * is still found.
 */
const PIECE_BYTES = 32;
/**
 * Short words and numbers often occur by chance inside longer ones. In plain text, such a value therefore
 * only matches as a whole word.
 */
const SHORT_WORD = /^(?:[A-Za-z]{1,7}|\d{1,7})$/;
const ALPHANUMERIC = /[A-Za-z\d]/;
const TABLE_BITS = 21;

export class KnownValues {
  readonly #pieces = new Set<string>();
  /**
   * A table that is indexed by a hash of four bytes. Each entry is a bit mask of the lengths of the stored
   * pieces that start with those bytes.
   */
  readonly #lengths = new Int32Array(2 ** TABLE_BITS);
  /**
   * A filter that rules out most candidate matches without a set lookup. It is indexed by a hash of the first
   * and last four bytes of each stored piece of a Secret value.
   */
  readonly #ends = new Uint8Array(2 ** TABLE_BITS);

  add(bytes: string): void {
    const value = withSpaces(bytes);
    const length = Math.min(value.length, PIECE_BYTES);
    if (length < VALUE_BYTES_MIN) return;
    for (let at = 0; at < value.length; at += length) {
      const start = Math.min(at, value.length - length);
      const piece = value.slice(start, start + length);
      if (/^[\t\n\r ]*$/.test(bytes.slice(start, start + length))) continue;
      const slot = slotAt(piece, 0);
      this.#pieces.add(piece);
      this.#ends[endsSlot(piece, 0, length)] = 1;
      this.#lengths[slot] = (this.#lengths[slot] ?? 0) | (1 << (length - VALUE_BYTES_MIN));
    }
  }

  /** Removes every known value that occurs in `bytes` from the set, so that `find` no longer reports it. */
  forgetThoseIn(bytes: string): void {
    this.#search(bytes, false, (piece) => this.#pieces.delete(piece));
  }

  /**
   * Returns the spans of known values in the text. If `isEncoded` is true, the text was decoded from base64
   * or a similar encoding, and short values also match inside words.
   */
  find(bytes: string, isEncoded: boolean): Span[] {
    const spans: [number, number][] = [];
    this.#search(bytes, isEncoded, ({ length }, at) => {
      const last = spans.at(-1);
      if (last !== undefined && at <= last[1]) last[1] = Math.max(last[1], at + length);
      else spans.push([at, at + length]);
    });
    return spans;
  }

  #search(bytes: string, isEncoded: boolean, onFound: (piece: string, at: number) => void): void {
    if (this.#pieces.size === 0) return;
    const text = withSpaces(bytes);
    for (let at = 0; at + VALUE_BYTES_MIN <= text.length; at++) {
      let bits = this.#lengths[slotAt(text, at)] ?? 0;
      for (let end = at + VALUE_BYTES_MIN; bits !== 0 && end <= text.length; end++, bits >>>= 1) {
        if ((bits & 1) === 0 || this.#ends[endsSlot(text, at, end)] === 0) continue;
        const piece = text.slice(at, end);
        if (!this.#pieces.has(piece)) continue;
        const isInWord = ALPHANUMERIC.test(text.charAt(at - 1) + text.charAt(at + piece.length));
        if (isEncoded || !isInWord || !SHORT_WORD.test(piece)) onFound(piece, at);
      }
    }
  }
}

/**
 * Replaces each `+` with a space so that the two compare as equal, because URL queries encode a space as `+`.
 */
function withSpaces(bytes: string): string {
  return bytes.replaceAll('+', ' ');
}

function endsSlot(bytes: string, start: number, end: number): number {
  return slotAt(bytes, start) ^ (slotAt(bytes, end - VALUE_BYTES_MIN) >> 1);
}

/** A hash of the four bytes at this position. */
function slotAt(bytes: string, at: number): number {
  let word = 0;
  for (let index = at; index < at + VALUE_BYTES_MIN; index++) word = (word << 8) | bytes.charCodeAt(index);
  return Math.imul(word, 0x9e3779b1) >>> (32 - TABLE_BITS);
}
