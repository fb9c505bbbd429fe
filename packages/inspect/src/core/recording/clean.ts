/**
 * Takes the values of Secrets, tokens and keys out of what a recording keeps. Pure.
 * Invariants
 *   REC-1  no version of an object holds a value of a Secret, a token or a private key, in plain text or in base64
 */
import { fieldOf, isFields } from './delta.ts';

export const LEFT_OUT = '(left out)';

/** Names of fields, variables, flags and headers whose values are credentials. etcd's cluster token is only a name. */
const WORDS =
  'pass(?:word|wd|phrase)|(?<!initial-cluster-)token|secret|credentials?|authorization|(?:api|access|private|secret)[._-]?key|key-data';
const SECRET_NAME = new RegExp(`(?:${WORDS})$`, 'i');
const SECRET_VARIABLE = /_(?:KEY|PASS|PWD)$/;
const QUOTED = String.raw`"(?:[^"\\\n]|\\.)*"|'[^'\n]*'`;
/** The first group of each pattern stays, and the rest of its match is left out. */
const PATTERNS = [
  /()-----BEGIN [A-Z ]{0,20}PRIVATE KEY[^]*?(?:-----END [A-Z ]{0,40}-----|$)/g,
  // A JSON Web Token, or a signature in that form.
  /()(?<![\w-])eyJ[\w-]{8,}\.[\w-]*\.[\w-]{8,}/g,
  /(:\/\/[^\s:/@]*:)[^\s/@]+(?=@)/g,
  /(\bBearer )[\w.~+/=-]{8,}/g,
  new RegExp(`((?:${WORDS})=|--[\\w-]{0,40}(?:${WORDS}) (?!-))(?:${QUOTED}|[^\\s&]+)`, 'gi'),
  new RegExp(`((?:${WORDS})"[ \\t]*:[ \\t]*)(?:${QUOTED})`, 'gi'),
  // A line of YAML, as in a kubeconfig, or of an INI file. A block of YAML goes on in the lines that are indented further.
  new RegExp(
    `^(([ \\t]{0,80})(?:- )?[\\w.-]{0,80}(?:${WORDS})(?::| =)[ \\t]+)(?:[|>].*(?:\\r?\\n\\2[ \\t].*)*|\\S.*)`,
    'gim',
  ),
];
const SECRET_MANIFEST = /^[ \t-]*kind: ["']?Secret["']?\s*$/m;
const BASE64 = /^[A-Za-z0-9+/]{12,}={0,2}$/;
/** A shorter value of a Secret is left out of the Secret only: elsewhere, the same letters are likely to mean something else. */
const KNOWN_LENGTH_MIN = 8;
/** What is nested deeper is left out unread. */
const DEPTH_MAX = 200;

/** Cleans any JSON value. It needs all objects first, because a Secret's value may stand in an object that is older than the Secret. */
export class Cleaner {
  /** The values of Secrets by their first characters, so that a text is searched for all of them in one pass. */
  readonly #known: ReadonlyMap<string, readonly string[]>;
  /** The versions of an object share most of their parts, and so do the cleaned ones. */
  readonly #cleaned = new WeakMap<object, unknown>();

  constructor(objects: readonly object[]) {
    // A Secret often holds a host or a user that is also the name of an object or an image. The recording shows these anyway.
    const names = [...new Set(objects.flatMap(namesIn))].join('\n');
    const values = [...new Set(objects.flatMap(secretValuesIn))]
      .filter((value) => value.length >= KNOWN_LENGTH_MIN && !names.includes(value))
      .sort((a, b) => b.length - a.length);
    this.#known = Map.groupBy(values, (value) => value.slice(0, KNOWN_LENGTH_MIN));
  }

  /** Returns the value itself if there is nothing to take out. */
  clean<T>(value: T, depth = 0): T {
    if (typeof value === 'string') return this.#text(value, depth) as T;
    if (typeof value !== 'object' || value === null) return value;
    if (depth > DEPTH_MAX) return LEFT_OUT as T;
    if (!this.#cleaned.has(value)) {
      const entries = Object.keys(value).map((key) => [key, this.#field(value, key, depth + 1)] as const);
      const isSame = entries.every(([key, inner]) => inner === fieldOf(value, key));
      const rebuilt = () =>
        Array.isArray(value) ? entries.map(([, inner]) => inner) : Object.fromEntries(entries);
      this.#cleaned.set(value, isSame ? value : rebuilt());
    }
    return this.#cleaned.get(value) as T;
  }

  #field(owner: object, key: string, depth: number): unknown {
    const value = fieldOf(owner, key);
    // Managed fields are large, and hold names only.
    if (key === 'fieldsV1') return value;
    if (fieldOf(owner, 'kind') === 'Secret' && (key === 'data' || key === 'stringData') && isFields(value))
      return Object.fromEntries(Object.keys(value).map((name) => [name, LEFT_OUT]));
    const name = typeof value === 'string' && value !== '' ? nameOf(owner, key) : '';
    return SECRET_NAME.test(name) || SECRET_VARIABLE.test(name) ? LEFT_OUT : this.clean(value, depth);
  }

  #text(text: string, depth: number): string {
    if (text.length < KNOWN_LENGTH_MIN) return text;
    const json = jsonIn(text);
    if (json !== undefined) {
      const cleaned = this.clean(json, depth + 1);
      return this.#withoutKnown(cleaned === json ? text : JSON.stringify(cleaned));
    }
    const decoded = BASE64.test(text) ? fromBase64(text) : '';
    if (SECRET_MANIFEST.test(text) || this.#text(decoded, depth + 1) !== decoded) return LEFT_OUT;
    return PATTERNS.reduce(
      (left, pattern) => left.replace(pattern, `$1${LEFT_OUT}`),
      this.#withoutKnown(text),
    );
  }

  #withoutKnown(text: string): string {
    let cleaned = '';
    let from = 0;
    for (let at = 0; this.#known.size > 0 && at + KNOWN_LENGTH_MIN <= text.length; at++) {
      const found = this.#known
        .get(text.slice(at, at + KNOWN_LENGTH_MIN))
        ?.find((value) => text.startsWith(value, at));
      if (found === undefined) continue;
      cleaned += text.slice(from, at) + LEFT_OUT;
      from = at + found.length;
      at = from - 1;
    }
    return cleaned + text.slice(from);
  }
}

/** Variables and headers are pairs of a name and a value, and a word of a command is named by the flag before it. */
function nameOf(owner: object, key: string): string {
  const before = Array.isArray(owner) ? fieldOf(owner, String(Number(key) - 1)) : undefined;
  if (typeof before === 'string' && /^--?[\w-]+$/.test(before)) return before;
  const name = key === 'value' ? fieldOf(owner, 'name') : undefined;
  return typeof name === 'string' ? name : key;
}

function namesIn(object: object): string[] {
  const containers = fieldOf(fieldOf(object, 'spec'), 'containers');
  const images = Array.isArray(containers) ? containers.map((container) => fieldOf(container, 'image')) : [];
  return [fieldOf(fieldOf(object, 'metadata'), 'name'), ...images].filter((name) => typeof name === 'string');
}

/** Each value in base64 and as text. */
function secretValuesIn(object: object): string[] {
  const data = fieldOf(object, 'data');
  if (fieldOf(object, 'kind') !== 'Secret' || !isFields(data)) return [];
  // The other entries of a bootstrap token are its public id, its groups and its end.
  const values =
    fieldOf(object, 'type') === 'bootstrap.kubernetes.io/token'
      ? [data['token-secret']]
      : Object.values(data);
  return values.flatMap((value) => {
    const text = typeof value === 'string' ? fromBase64(value).trim() : '';
    const isCertificate = text.startsWith('-----BEGIN CERTIFICATE') && !text.includes('PRIVATE KEY');
    return text.length < KNOWN_LENGTH_MIN || isCertificate ? [] : [value as string, text];
  });
}

/** The object or list that a text such as `last-applied-configuration` holds. */
function jsonIn(text: string): unknown {
  try {
    return /^\s*[[{]/.test(text) ? JSON.parse(text) : undefined;
  } catch {
    return undefined;
  }
}

function fromBase64(text: string): string {
  try {
    return new TextDecoder().decode(Uint8Array.from(atob(text), (character) => character.charCodeAt(0)));
  } catch {
    return '';
  }
}
