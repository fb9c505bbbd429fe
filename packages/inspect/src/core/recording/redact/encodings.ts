/** Finds the parts of a text that may be base64, hex, a hex dump or a list of bytes, and decodes them. */
import { fromBase64, type Span } from './bytes.ts';

export interface Encoding {
  /** Matches a run of encoded data that is long enough to hold at least four bytes. */
  readonly pattern: RegExp;
  /**
   * Matches the next line of encoded data that is wrapped over several lines. Group 1 captures the data on
   * that line.
   */
  readonly continuation?: RegExp;
  /**
   * Decodes a run of encoded characters once for each possible start offset. The real start is unknown,
   * because unrelated characters from the same alphabet may directly precede the data.
   */
  readonly decode: (run: string) => readonly string[];
  /**
   * Called for a run of encoded characters that does not decode to text. Returns true if the run is encoded
   * binary data, and false if it is a name, a path or a digest.
   */
  readonly isBlob: (run: string) => boolean;
}

const BLOB_CHARACTERS_MIN = 20;
/** The length of SHA-512 in hex. */
const DIGEST_CHARACTERS_MAX = 128;

const fromNumbers = (numbers: readonly number[]) => [Buffer.from(numbers).toString('latin1')];

/**
 * Matches a line of a hex dump: an offset followed by bytes. Group 1 captures the bytes in `xxd` format, and
 * group 2 in `hexdump` or `od` format. A column of text may follow.
 */
const DUMP_LINE = /\b0[\da-f]{5,7}(?::((?: [\da-f]{2,8}\b){1,64})|((?: {1,2}[\da-f]{2,4}\b){1,64}))/gi;

function fromDump(run: string): string[] {
  const digits = run.split('\n').flatMap((line) => {
    const [match] = line.matchAll(DUMP_LINE);
    return match?.[1] ?? match?.[2] ?? [];
  });
  // Also try the bytes swapped in pairs, because `hexdump` prints little-endian 16-bit words by default.
  return [digits.join(''), digits.join('').replace(/ (\w\w)(\w\w)/g, '$2$1')].map((hex) =>
    Buffer.from(hex.replaceAll(' ', ''), 'hex').toString('latin1'),
  );
}

export const ENCODINGS: readonly Encoding[] = [
  {
    pattern: /[\w+/-]{6,}={0,2}/g,
    // Matches the next line of wrapped base64 text. PEM boundaries, YAML keys and YAML list items do not
    // match.
    continuation: /(?<!=)\r?\n[ \t]*(?!-----|- )([\w+/-]+={0,2})(?![\w+/-]|:\s)/y,
    decode: (run) => [0, 1, 2, 3].map((skip) => fromBase64(run.slice(skip))),
    isBlob: looksRandom,
  },
  {
    pattern: /[\da-fA-F]{8,}/g,
    continuation: /\r?\n[ \t]*([\da-fA-F]+)/y,
    decode: (run) => [0, 1].map((skip) => Buffer.from(run.slice(skip), 'hex').toString('latin1')),
    isBlob: (run) => run.length > DIGEST_CHARACTERS_MAX,
  },
  // Hex bytes with separators, such as `68:75:6e:74` or `0x68, 0x75, 0x6e, 0x74`.
  {
    pattern: /\b(?:0x[\da-f]{1,2}|[\da-f]{2})(?:[ :,+]{1,2}(?:0x[\da-f]{1,2}|[\da-f]{2})\b){3,}/gi,
    decode: (run) => fromNumbers(run.split(/[ :,+]+/).map((digits) => Number.parseInt(digits, 16))),
    isBlob: () => false,
  },
  // This pattern matches consecutive lines of a hex dump as a single match. The match includes each line's
  // ASCII column, and any prefix that a logger has added.
  {
    pattern: new RegExp(
      String.raw`${DUMP_LINE.source}.*(?:\r?\n.{0,200}?${DUMP_LINE.source}.*){0,65536}`,
      'gi',
    ),
    decode: fromDump,
    isBlob: () => false,
  },
  // Decimal bytes, such as `[104 117 110 116]`. Go prints the data of a Secret in this format.
  {
    pattern: /\b\d{1,3}(?:[ ,+]{1,2}\d{1,3}\b){3,}/g,
    decode: (run) => fromNumbers(run.split(/[ ,+]+/).map(Number)),
    isBlob: () => false,
  },
];

/**
 * Reports whether a run looks like random base64, which is 40% uppercase and 40% lowercase letters and rarely
 * forms words. Names and paths mostly consist of words, or use a single case.
 */
function looksRandom(run: string): boolean {
  if (run.length < BLOB_CHARACTERS_MIN) return false;
  return (
    shareOf(run, /[A-Z]+/g) >= 1 / 6 &&
    (shareOf(run, /[a-z]+/g) >= 1 / 8 || run.length > DIGEST_CHARACTERS_MAX) &&
    shareOfWords(run) < 1 / 2
  );
}

export function shareOfWords(text: string): number {
  return shareOf(text, /[A-Z]?[a-z]{3,}/g);
}

function shareOf(text: string, pattern: RegExp): number {
  return 1 - text.replace(pattern, '').length / text.length;
}

/**
 * The minimum length of a line that may continue on the next one. Tools wrap base64 and hex at 60 to 76
 * columns.
 */
const WRAPPED_CHARACTERS_MIN = 40;

/**
 * Yields each run of encoded data in a text. Data that is wrapped over several lines is treated as a single
 * run.
 */
export function* runsIn(
  bytes: string,
  { pattern, continuation }: Encoding,
): Generator<readonly [run: string, span: Span]> {
  for (let end = 0; ;) {
    pattern.lastIndex = end;
    const match = pattern.exec(bytes);
    if (match === null) return;
    let [run] = match;
    end = match.index + run.length;
    for (let line = run; line.length >= WRAPPED_CHARACTERS_MIN; run += line) {
      if (continuation === undefined) break;
      continuation.lastIndex = end;
      const next = continuation.exec(bytes);
      if (next === null) break;
      line = next[1] ?? '';
      end += next[0].length;
    }
    yield [run, [match.index, end]];
  }
}
