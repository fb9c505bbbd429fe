import { createReadStream } from 'node:fs';
import { attempt } from './errors.ts';

const TEXT_BYTES_MAX = 16 << 20;

/** Reads a UTF-8 file. Throws a descriptive error if the file has another encoding or is too large. */
export async function readText(path: string, bytesMax = TEXT_BYTES_MAX): Promise<string> {
  // Pipes and devices have no size, so the limit is checked by reading one extra byte.
  const bytes = Buffer.concat((await createReadStream(path, { end: bytesMax }).toArray()) as Buffer[]);
  if (bytes.length > bytesMax) throw new Error(`${path} is larger than ${bytesMax / 2 ** 20} MiB`);
  return decodeText(bytes, path);
}

/** Decodes UTF-8 and removes a byte-order mark. `name` is for the error message. */
export function decodeText(bytes: Uint8Array, name: string): string {
  const text = attempt(() => new TextDecoder('utf-8', { fatal: true }).decode(bytes));
  // UTF-16 without a byte-order mark can be valid UTF-8, but has zero bytes, which no text file contains.
  if (text === undefined || text.includes('\0'))
    throw new Error(`${name} is not UTF-8 text: save it with that encoding`);
  return text;
}

/**
 * YAML treats a lone CR as a line break. The `yaml` library does not, and would read a file as one comment.
 */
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
