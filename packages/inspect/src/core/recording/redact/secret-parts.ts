/**
 * Splits a Secret's value into the parts that may appear on their own, such as the password in a connection
 * URL.
 */
import { isText } from './binary.ts';
import { bytesOf, fromBase64, textOf } from './bytes.ts';
import { credentialSpans } from './credentials.ts';
import { shareOfWords } from './encodings.ts';
import { ESCAPINGS, unescaped } from './escapes.ts';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----\s+MI[A-Za-z\d+/=\s]+-----END CERTIFICATE-----/g;
const BASE64 = /^[\w+/-]{8,}={0,2}$/;
const BASE64_DEPTH_MAX = 3;

/**
 * Matches a token of 10 or more characters. Tokens are delimited by whitespace and by the punctuation used in
 * URLs, JSON, YAML and similar formats.
 */
const LONG_WORD = /[^\t-\r "'=:;,@/&?<>{}[\]()\\._|-]{10,}/g;
/** Random-looking words are searched for in fragments of this size, so that a truncated copy is found too. */
const FRAGMENT = /.{10,12}/g;
const FRAGMENT_BYTES = 12;
/**
 * Values larger than this are not split into fragments. Such values are archives, such as Helm releases, and
 * their fragments would only waste memory.
 */
const FRAGMENTED_BYTES_MAX = 20_000;

/** Returns the certificates in a value. They are public, so they are not treated as secret parts. */
export function certificatesIn(bytes: string): string[] {
  return bytes.match(CERTIFICATE) ?? [];
}

export function* partsOf(bytes: string, depth = 0): Generator<string> {
  for (const reading of new Set([bytes, ...readingsOf(bytes)]))
    for (const part of reading.split(CERTIFICATE).map(trimmed)) {
      yield part;
      if (isText(part)) yield* partsOfText(part, depth);
    }
}

function* partsOfText(text: string, depth: number): Generator<string> {
  const credentials = credentialsIn(text);
  yield* linesOf(text);
  yield* credentials;
  yield* fragmentsOf(text);
  if (depth === BASE64_DEPTH_MAX) return;
  for (const encoded of new Set([text, ...credentials].filter((each) => BASE64.test(each)))) {
    const decoded = fromBase64(encoded);
    if (!isText(decoded)) continue;
    yield* partsOf(decoded, depth + 1);
    // `user:password`, as in a Docker configuration.
    yield trimmed(decoded.slice(decoded.indexOf(':') + 1));
  }
}

/**
 * Returns the ways in which a program might decode these bytes and print them, each as UTF-8 text. The bytes
 * may start with a byte order mark, or be in an encoding other than UTF-8.
 */
function readingsOf(bytes: string): string[] {
  const units = Buffer.from(bytes.slice(0, bytes.length - (bytes.length % 2)), 'latin1');
  let texts: string[];
  if (bytes.startsWith('\xff\xfe') || /^[ -~]\0[ -~]\0/.test(bytes)) texts = [units.toString('utf16le')];
  else if (bytes.startsWith('\xfe\xff') || /^\0[ -~]\0[ -~]/.test(bytes))
    texts = [units.swap16().toString('utf16le')];
  else if (isText(bytes)) texts = [textOf(bytes)];
  // The bytes are not valid UTF-8. If they look like Latin-1 text, try two decodings: Latin-1, and UTF-8 with
  // the invalid bytes replaced.
  else texts = /^[\t-\r -~\xa0-\xff]*\0?$/.test(bytes) ? [bytes, textOf(bytes)] : [];
  return texts.map((text) => bytesOf(text.replace(/^\ufeff|\0$/g, '')));
}

function linesOf(text: string): string[] {
  return text
    .split(/[\r\n]+/)
    .filter((line) => /[A-Za-z\d\x80-\xff]/.test(line) && !/^-----[A-Z ]+-----$/.test(line))
    .map(trimmed);
}

/** Returns the credentials in a text, both as written and with escape sequences decoded. */
function credentialsIn(text: string): string[] {
  const written = credentialSpans(text).flatMap(([start, end]) => {
    const credential = text.slice(start, end);
    // The match may run past the credential into a comment or the rest of a connection string, so also use
    // its first part alone.
    const [first = ''] = credential.split(/[;,@]|[ \t]#/, 1);
    return [credential, trimmed(first).replace(/^["']|["']$/g, '')];
  });
  const parsed = written.flatMap((each) => ESCAPINGS.map((escaping) => unescaped(each, escaping)));
  return [...new Set([...written, ...parsed])];
}

/**
 * Splits the random-looking tokens in a text into fragments. Skips PEM blocks, because fragments of a private
 * key also occur in unrelated certificates.
 */
function fragmentsOf(text: string): string[] {
  if (text.length > FRAGMENTED_BYTES_MAX) return [];
  const words = text.replace(/-----BEGIN [A-Z ]+-----[^-]*/g, ' ').match(LONG_WORD) ?? [];
  return words
    .filter(looksGenerated)
    .flatMap((word) => [...(word.match(FRAGMENT) ?? []), word.slice(-FRAGMENT_BYTES)]);
}

function looksGenerated(word: string): boolean {
  if (/\d/.test(word)) return /[A-Za-z]/.test(word);
  return /[A-Z]/.test(word) && /[a-z]/.test(word) && shareOfWords(word) < 1 / 2;
}

/**
 * Trims ASCII whitespace. `String.trim` is not used, because it would also treat the byte 0xA0 as a space.
 */
function trimmed(bytes: string): string {
  return /[^\t-\r ](?:[^]*[^\t-\r ])?/.exec(bytes)?.[0] ?? '';
}
