/**
 * Redaction searches strings in which each character is one byte, because Secrets and decoded base64 may not
 * be valid UTF-8.
 */

/** A part of a text. The end is exclusive. */
export type Span = readonly [start: number, end: number];

export function bytesOf(text: string): string {
  return Buffer.byteLength(text) === text.length ? text : Buffer.from(text).toString('latin1');
}

export function textOf(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString();
}

/** Decodes base64 in the standard or the URL-safe alphabet, with or without padding. */
export function fromBase64(text: string): string {
  return Buffer.from(text, 'base64').toString('latin1');
}

/** Sorts the spans and joins those that touch or overlap. */
export function merged(spans: readonly Span[]): Span[] {
  const result: [number, number][] = [];
  for (const [start, end] of spans.toSorted((a, b) => a[0] - b[0])) {
    const last = result.at(-1);
    if (last !== undefined && start <= last[1]) last[1] = Math.max(last[1], end);
    else result.push([start, end]);
  }
  return result;
}

/**
 * V8 hashes strings longer than this by their length alone, so using them as Map keys would take quadratic
 * time.
 */
const HASHED_LENGTH_MAX = 16_000;
const ENTRIES_MAX = 200_000;

/** Caches results for recently seen strings. */
export class TextCache<T> {
  readonly #entries = new Map<string | number, readonly [string, T]>();

  get(text: string): T | undefined {
    const entry = this.#entries.get(text.length > HASHED_LENGTH_MAX ? text.length : text);
    return entry?.[0] === text ? entry[1] : undefined;
  }

  set(text: string, result: T): T {
    if (this.#entries.size === ENTRIES_MAX) this.#entries.clear();
    this.#entries.set(text.length > HASHED_LENGTH_MAX ? text.length : text, [text, result]);
    return result;
  }
}
