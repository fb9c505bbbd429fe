/**
 * Reads PEM text by the rules of Go's `encoding/pem`: text between blocks is ignored, and so are blocks that
 * are not well-formed.
 */

export interface PemBlock {
  /** `CERTIFICATE`, `CERTIFICATE REQUEST`, … */
  readonly type: string;
  readonly hasHeaders: boolean;
  readonly bytes: Buffer;
}

const BEGIN = '-----BEGIN ';
const END = '-----END ';
const DASHES = '-----';
const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;

/**
 * Yields the PEM blocks in the text. Runs in linear time, even if many lines look like the start of a block.
 */
export function* pemBlocks(text: string): Iterable<PemBlock> {
  let at = 0;
  for (;;) {
    const end = text.indexOf(END, at);
    if (end < 0) return;
    // An END line belongs to the last BEGIN line before it.
    const begin = text.slice(at, end).lastIndexOf(BEGIN);
    const block = begin < 0 ? undefined : blockBetween(text, at + begin, end);
    if (block !== undefined) yield block;
    at = end + END.length;
  }
}

function blockBetween(text: string, begin: number, end: number): PemBlock | undefined {
  const isLineStart = (at: number) => at === 0 || text[at - 1] === '\n';
  if (!isLineStart(begin) || !isLineStart(end)) return undefined;
  const lines = text.slice(begin + BEGIN.length, end).split('\n');
  const first = lines.shift()?.trimEnd() ?? '';
  if (!first.endsWith(DASHES)) return undefined;
  const type = first.slice(0, -DASHES.length);
  const endOfLine = text.indexOf('\n', end);
  const last = text.slice(end + END.length, endOfLine < 0 ? undefined : endOfLine).trimEnd();
  if (last !== type + DASHES) return undefined;
  const headerCount = lines.findIndex((line) => !line.includes(':'));
  const base64 = lines.slice(headerCount).join('').replaceAll(/\s/g, '');
  if (base64.length % 4 !== 0 || !BASE64.test(base64)) return undefined;
  return { type, hasHeaders: headerCount > 0, bytes: Buffer.from(base64, 'base64') };
}
