import { createReadStream } from 'node:fs';
import { attempt } from './errors.ts';

const TEXT_BYTES_MAX = 16 << 20;

/**
 * Reads a text file that is encoded in UTF-8 or UTF-16. UTF-8 may have a byte-order mark. UTF-16 is supported because PowerShell and
 * Notepad write it. Throws a descriptive error if the file has another encoding or is too large.
 */
export async function readText(path: string, bytesMax = TEXT_BYTES_MAX): Promise<string> {
  // Pipes and devices have no size, so the limit is checked by reading one extra byte.
  const bytes = Buffer.concat((await createReadStream(path, { end: bytesMax }).toArray()) as Buffer[]);
  if (bytes.length > bytesMax) throw new Error(`${path} is larger than ${bytesMax / 2 ** 20} MiB`);
  return decodeText(bytes, path);
}

export function decodeText(bytes: Uint8Array, name: string): string {
  try {
    // `TextDecoder` removes the byte-order mark itself, in every encoding that `textEncodingOf` returns.
    return new TextDecoder(textEncodingOf(bytes), { fatal: true }).decode(bytes);
  } catch {
    throw new Error(`${name} is not UTF-8 text: save it with that encoding`);
  }
}

/**
 * Detects the text encoding from the first two bytes. Without a byte-order mark, a zero byte indicates UTF-16, assuming that the text
 * begins with an ASCII character.
 */
export function textEncodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || (first === 0 && (second ?? 0) > 0)) return 'utf-16be';
  return 'utf-8';
}

/** Converts each lone CR to LF. YAML treats a lone CR as a line break, but the `yaml` library does not. */
export function withLineFeeds(text: string): string {
  return text.replaceAll(/\r(?!\n)/g, '\n');
}

/** Decodes percent-encoded text. Returns the text unchanged if the encoding is invalid. */
export function percentDecoded(text: string): string {
  return attempt(() => decodeURIComponent(text)) ?? text;
}

/** A comparator that sorts by code units, regardless of the locale. */
export function compareText(a = '', b = ''): number {
  return a < b ? -1 : Number(a > b);
}
