/** Removes one level of escaping from a text, and maps positions in the result back to the original. */
import { bytesOf, type Span } from './bytes.ts';

export interface Escaping {
  readonly pattern: RegExp;
  /** Text that does not contain this string is left unchanged. */
  readonly requires?: string;
  readonly decode: (escape: string) => string;
}

const CONTROLS: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

const byteOf = (digits: string, base: number) => String.fromCharCode(Number.parseInt(digits, base));
const characterOf = (code: number) => (code > 0x10ffff ? '' : bytesOf(String.fromCodePoint(code)));

/**
 * Each escape format is decoded separately, because a value may itself contain something that looks like an
 * escape of another format.
 */
export const ESCAPINGS: readonly Escaping[] = [
  // Backslash escapes, as used in JSON and in Go, C, Python and shell strings.
  {
    pattern:
      /\\(?:u[dD][89abAB][\da-fA-F]{2}\\u[\da-fA-F]{4}|u[\da-fA-F]{4}|U[\da-fA-F]{8}|x[\da-fA-F]{2}|[0-3][0-7]{2}|[abfnrtv -/:-@[-`{-~])/g,
    decode(escape) {
      const letter = escape.charAt(1);
      if (escape.length === 2) return CONTROLS[letter] ?? letter;
      if (letter === 'u') return bytesOf(JSON.parse(`"${escape}"`) as string);
      if (letter === 'U') return characterOf(Number.parseInt(escape.slice(2), 16));
      return letter === 'x' ? byteOf(escape.slice(2), 16) : byteOf(escape.slice(1), 8);
    },
  },
  // URLs.
  { pattern: /%[\da-fA-F]{2}/g, decode: (escape) => byteOf(escape.slice(1), 16) },
  // URL-encoded form data, in which `+` stands for a space.
  {
    pattern: /%[\da-fA-F]{2}|\+/g,
    requires: '%',
    decode: (escape) => (escape === '+' ? ' ' : byteOf(escape.slice(1), 16)),
  },
  // Character entities in XML and HTML.
  {
    pattern: /&(?:amp|lt|gt|quot|apos|#\d{1,7}|#x[\da-fA-F]{1,6});/g,
    decode: (escape) => ENTITIES[escape.slice(1, -1)] ?? characterOf(Number(`0${escape.slice(2, -1)}`)),
  },
  // An escaped single quote inside a single-quoted string, as written in YAML, SQL and shell scripts.
  { pattern: /'\\''|'"'"'|''/g, decode: () => "'" },
  // ASCII text encoded as UTF-16.
  { pattern: /\0/g, decode: () => '' },
  // Terminal escape sequences, such as colours and links. grep and syntax highlighters can insert them in the
  // middle of a word.
  {
    // oxlint-disable-next-line no-control-regex
    pattern: /(?:\x1b\[|\xc2\x9b)[0-?]*[ -/]*[@-~]|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)|\x1b[ -/]+[0-~]/g,
    decode: () => '',
  },
];

/**
 * Undoes YAML's line folding. YAML can wrap a long value at a space, or at any position if it ends the line
 * with a backslash. Unlike the escapes above, this pattern spans lines.
 */
export const FOLDING: Escaping = {
  pattern: /\\\r?\n[ \t]*(?:\\(?= ))?|\r?\n[ \t]+/g,
  requires: '\n',
  decode: (escape) => (escape.startsWith('\\') ? '' : ' '),
};

/** Matches any text that might contain one of the supported escape sequences. */
// oxlint-disable-next-line no-control-regex
export const MAYBE_ESCAPED = /[\\\0\x1b]|\xc2\x9b|%[\da-fA-F]{2}|&[#a-z]\w{1,7};|'['"]/;

export function unescaped(bytes: string, { pattern, requires = '', decode }: Escaping): string {
  return bytes.includes(requires) ? bytes.replace(pattern, decode) : bytes;
}

/**
 * Maps spans in the unescaped text back to spans in the original `bytes`. The spans must be sorted and
 * disjoint. A resulting span never splits an escape sequence.
 */
export function beforeUnescaping(spans: readonly Span[], bytes: string, escaping: Escaping): Span[] {
  const escapes = bytes.matchAll(escaping.pattern);
  let next = escapes.next().value;
  let shift = 0;
  const sourceOf = (at: number): Span => {
    for (; next !== undefined && at + shift >= next.index; next = escapes.next().value) {
      const { length } = escaping.decode(next[0]);
      if (at + shift < next.index + length) return [next.index, next.index + next[0].length];
      shift += next[0].length - length;
    }
    return [at + shift, at + shift + 1];
  };
  return spans.map(([start, end]) => [sourceOf(start)[0], sourceOf(end - 1)[1]]);
}
