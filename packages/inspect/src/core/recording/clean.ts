/**
 * Removes Secret values, binary data and likely credentials from a recording.
 * docs/reference/recording.md states the rules exactly.
 * Invariants
 *   REC-1  a recording keeps only allowlisted fields of a Secret, and no copy of its values in any known
 *          encoding, nested or not
 */
import { attempt } from '@kubelab/component-base/errors';
import { fieldOf } from './delta.ts';
import { bytesOf, fromBase64, TextCache, textOf } from './redact/bytes.ts';
import { isCredentialField, isSecretManifest } from './redact/credentials.ts';
import { KnownValues, VALUE_BYTES_MIN } from './redact/known-values.ts';
import { Search } from './redact/search.ts';
import { harmlessPartOf, isSecret, keysOnly, LEFT_OUT, valuesOf } from './redact/secret.ts';
import { certificatesIn, partsOf } from './redact/secret-parts.ts';

export { LEFT_OUT };

/**
 * Words that are never redacted, because the dashboard needs them to read objects and traces. Words from the
 * API schemas are kept too.
 */
const COMMON_WORDS = [
  'true false null True False Unknown None Ready Normal Warning',
  'create update patch delete watch report binding eviction finalize mark',
];
const TIME = String.raw`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)`;
const ONLY_TIME = new RegExp(`^${TIME}$`);
const LEADING_TIME = new RegExp(`^${TIME} `);
/** Numbers below this value are not treated as secrets, because they are usually ports, counts or sizes. */
const SECRET_NUMBER_MIN = 100_000;
/** Data nested deeper than this limit is removed without being inspected. */
const DEPTH_MAX = 200;

export class Cleaner {
  readonly #search: Search;
  /**
   * Names and UIDs that are never redacted when they are the whole value of a field. This keeps references
   * between objects intact.
   */
  readonly #names: Set<string>;
  /**
   * Caches cleaned values, so that data shared between versions of an object is still shared after cleaning.
   */
  readonly #cleaned = new WeakMap<object, unknown>();
  readonly #texts = new TextCache<string>();

  /**
   * Collects the Secret values to redact. `objects` must include every version of every object, because a
   * value may appear in an object before its Secret is created.
   *
   * A value that occurs in an object name or in `publicWords` is not redacted, because the recording shows
   * names and public words anyway.
   */
  constructor(objects: readonly object[], publicWords: readonly string[] = []) {
    const known = knownValuesOf(objects.filter(isSecret));
    this.#names = new Set([...COMMON_WORDS, ...publicWords, ...objects.flatMap(namesIn)]);
    for (const name of this.#names) known.forgetThoseIn(bytesOf(name));
    for (const object of objects) this.#names.add(String(fieldOf(fieldOf(object, 'metadata'), 'uid')));
    this.#search = new Search(known);
  }

  /**
   * Redacts secrets from the keys and values of any JSON value. Returns `value` itself if there is nothing to
   * redact.
   */
  clean<T>(value: T, depth = 0): T {
    if (typeof value === 'string') return this.#text(value, depth) as T;
    if (typeof value === 'number')
      return value >= SECRET_NUMBER_MIN && this.#isUnsafe(String(value)) ? (LEFT_OUT as T) : value;
    if (typeof value !== 'object' || value === null) return value;
    if (depth > DEPTH_MAX) return LEFT_OUT as T;
    if (!this.#cleaned.has(value))
      this.#cleaned.set(
        value,
        Array.isArray(value)
          ? this.#list(value, depth + 1)
          : this.#fields(isSecret(value) ? harmlessPartOf(value) : value, depth + 1),
      );
    return this.#cleaned.get(value) as T;
  }

  /**
   * Cleans only string values. Use it for kubelab's own data, such as traces, whose keys and numbers do not
   * come from users.
   */
  cleanStrings<T>(value: T): T {
    if (typeof value === 'string') return this.#text(value, 0) as T;
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.map((item: unknown) => this.cleanStrings(item)) as T;
    return Object.fromEntries(
      Object.entries(value).map(([key, inner]) => [key, this.cleanStrings(inner)]),
    ) as T;
  }

  /**
   * Redacts secrets in a log, and keeps every line and its timestamp. The search for secrets ignores the
   * timestamps, so that it also finds a value that spans several lines.
   */
  cleanLog(log: string): string {
    const lines = log.split('\n');
    const times = lines.map((line) => LEADING_TIME.exec(line)?.[0] ?? '');
    const text = lines.map((line, index) => line.slice(times[index]?.length)).join('\n');
    const cleaned = this.#redacted(text, true, (part) => part.replace(/[^\n]+/g, LEFT_OUT));
    if (cleaned === text) return log;
    return cleaned
      .split('\n')
      .map((line, index) => times[index] + line)
      .join('\n');
  }

  #list(list: readonly unknown[], depth: number): readonly unknown[] {
    const isBytes = list.length >= VALUE_BYTES_MIN && list.every(isByte);
    if (isBytes && this.#isUnsafe(Uint8Array.from(list).join())) return [LEFT_OUT];
    const items = list.map((_, index) => this.#field(list, String(index), depth));
    return items.every((item, index) => item === list[index]) ? list : items;
  }

  #fields(owner: object, depth: number): object {
    const fields = new Map<string, unknown>();
    let isSame = true;
    for (const key of Object.keys(owner)) {
      const [name, value] = [this.#text(key, depth), this.#field(owner, key, depth)];
      isSame &&= name === key && value === fieldOf(owner, key);
      fields.set(fields.has(name) ? `${name} ${fields.size}` : name, value);
    }
    return isSame ? owner : Object.fromEntries(fields);
  }

  #field(owner: object, key: string, depth: number): unknown {
    const value = fieldOf(owner, key);
    if (typeof value === 'string' && value !== '' && isCredentialField(owner, key, value)) return LEFT_OUT;
    const isBinary = key === 'binaryData' && fieldOf(owner, 'kind') === 'ConfigMap';
    return this.clean(isBinary ? keysOnly(value) : value, depth);
  }

  #text(text: string, depth: number): string {
    if (text.length < 2 || this.#names.has(text) || ONLY_TIME.test(text)) return text;
    return this.#texts.get(text) ?? this.#texts.set(text, this.#newText(text, depth));
  }

  #newText(text: string, depth: number): string {
    if (isSecretManifest(text)) return LEFT_OUT;
    if (jsonIn(text) === undefined) return this.#redacted(text, true);
    // Redact the raw text before parsing it. A Secret's value may itself be JSON, and parsing would split
    // that value into fields.
    const searched = this.#redacted(text, false);
    const json = jsonIn(searched);
    if (json === undefined) return LEFT_OUT;
    const cleaned = this.clean(json, depth + 1);
    return cleaned === json ? searched : JSON.stringify(cleaned);
  }

  #isUnsafe(text: string): boolean {
    return this.#search.spansIn(text, false).length > 0;
  }

  #redacted(text: string, findsCredentials: boolean, replace = (_part: string) => LEFT_OUT): string {
    const bytes = bytesOf(text);
    const spans = this.#search.spansIn(bytes, findsCredentials);
    if (spans.length === 0) return text;
    let [kept, from] = ['', 0];
    for (const [start, end] of spans) {
      // Also remove any backslashes before the match. If base64 follows the escape `\n`, the match starts at
      // the `n`, and the leftover backslash would make the surrounding JSON invalid.
      let cut = start;
      while (cut > from && bytes[cut - 1] === '\\') cut--;
      kept += bytes.slice(from, cut) + replace(bytes.slice(cut, end));
      from = end;
    }
    return textOf(kept + bytes.slice(from));
  }
}

function knownValuesOf(secrets: readonly object[]): KnownValues {
  const known = new KnownValues();
  const added = new TextCache<boolean>();
  const certificates = new Set<string>();
  for (const value of secrets.flatMap(valuesOf)) {
    if (added.get(value) === true) continue;
    added.set(value, true);
    const bytes = fromBase64(value);
    for (const part of partsOf(bytes)) known.add(part);
    for (const certificate of certificatesIn(bytes)) certificates.add(certificate);
  }
  // Values that also occur in a certificate are public, so do not redact them. For example, a private key
  // file contains the public key, which is also in the certificate.
  for (const certificate of certificates) known.forgetThoseIn(certificate);
  return known;
}

/**
 * Accepts both unsigned and signed bytes, because Go and Python print bytes as 0 to 255, and Java as -128
 * to 127.
 */
function isByte(item: unknown): item is number {
  return typeof item === 'number' && item >= -128 && item <= 255;
}

function namesIn(object: object): string[] {
  const [metadata, spec] = [fieldOf(object, 'metadata'), fieldOf(object, 'spec')];
  const containers = fieldOf(object, 'kind') === 'Pod' ? ['containers', 'initContainers'] : [];
  return [
    ...['apiVersion', 'kind'].map((key) => fieldOf(object, key)),
    ...['name', 'namespace', 'creationTimestamp'].map((key) => fieldOf(metadata, key)),
    ...containers
      .flatMap((key) => fieldOf(spec, key))
      .flatMap((container) => [fieldOf(container, 'name'), fieldOf(container, 'image')]),
  ].filter((name) => typeof name === 'string');
}

/**
 * Parses a text that holds a JSON object or array, such as `last-applied-configuration`. Returns undefined
 * for any other text.
 */
function jsonIn(text: string): unknown {
  return /^\s*[[{]/.test(text) ? attempt<unknown>(() => JSON.parse(text)) : undefined;
}
