/**
 * Recognizes binary data, such as compressed archives, that cannot be searched for secrets. Nothing is
 * decompressed, so a small input cannot expand into a huge one.
 */
import type { Span } from './bytes.ts';

/** The magic numbers of gzip, zip, Zstandard, xz, bzip2, LZ4, 7z and Snappy. */
const SIGNATURES = [
  '\x1f\x8b\x08',
  'PK\x03\x04',
  '\x28\xb5\x2f\xfd',
  '\xfd7zXZ',
  '1AY&SY',
  '\x04\x22\x4d\x18',
  '7z\xbc\xaf',
  'sNaPpY',
];
/** zlib's header is so short that it is only recognized at the very start of the data. */
const ZLIB_HEADERS = ['x\x01', 'x\x5e', 'x\x9c', 'x\xda'];
const ZLIB_BYTES_MIN = 9;

/**
 * Matches everything except ASCII text. If group 1 is set, the match is a valid UTF-8 character that counts
 * as text. Otherwise it is a control character, U+FFFD or an invalid byte.
 */
const NOT_ASCII_TEXT =
  // oxlint-disable-next-line no-control-regex
  /\xef\xbf\xbd|\xc2[\x80-\x9f]|([\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3})|[^\x07-\r\x1b -~]/g;
/**
 * A line counts as binary if it has at least this many non-text bytes. A line with fewer is treated as text
 * in an encoding other than UTF-8.
 */
const BINARY_BYTES_MIN = 3;

export function hasSignature(bytes: string): boolean {
  return SIGNATURES.some((signature) => bytes.includes(signature));
}

export function isZlib(bytes: string): boolean {
  return bytes.length >= ZLIB_BYTES_MIN && ZLIB_HEADERS.includes(bytes.slice(0, 2));
}

export function isText(bytes: string): boolean {
  NOT_ASCII_TEXT.lastIndex = 0;
  for (let match = NOT_ASCII_TEXT.exec(bytes); match !== null; match = NOT_ASCII_TEXT.exec(bytes))
    if (match[1] === undefined) return false;
  return true;
}

/**
 * Whether the bytes are a DER sequence that starts with a nested sequence, as certificates and certificate
 * requests do. A private key starts with a number instead.
 */
export function isCertificate(bytes: string): boolean {
  const [, high, low] = /^0(?:\x82([^])|\x81)([^])0/.exec(bytes) ?? [];
  if (low === undefined) return false;
  return bytes.length === low.charCodeAt(0) + (high === undefined ? 3 : 4 + 256 * high.charCodeAt(0));
}

/**
 * Returns one span for each line that contains binary data. The span covers the first to the last binary
 * byte, and is widened on both sides up to the nearest space.
 */
export function binarySpans(bytes: string): Span[] {
  if (isText(bytes)) return [];
  NOT_ASCII_TEXT.lastIndex = 0;
  return [...bytes.matchAll(/[^\n]+/g)].flatMap(({ 0: line, index }): Span[] => {
    let [count, first, last] = [0, line.length, 0];
    for (const match of line.matchAll(NOT_ASCII_TEXT))
      if (match[1] === undefined)
        [count, first, last] = [count + 1, Math.min(first, match.index), match.index];
    if (count < BINARY_BYTES_MIN) return [];
    const end = line.indexOf(' ', last);
    return [[index + line.lastIndexOf(' ', first) + 1, index + (end < 0 ? line.length : end)]];
  });
}
