/** Turns the output of log requests with `timestamps=true` into one list of lines, ordered by time. */

export interface LogLine {
  /** An RFC 3339 time with nine decimals, so that times can be compared as text. */
  readonly time: string;
  readonly source: string;
  readonly text: string;
}

/** Consecutive lines. A block is replaced and never changed, so a view only has to draw the new ones. */
export interface LogBlock {
  /** The number of blocks before this one, including those that were dropped. */
  readonly id: number;
  readonly lines: readonly LogLine[];
}

const STAMP = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d) /;
const INNER_STAMP = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z /g;
/** An unfinished line is cut into pieces of this length. */
const REST_CHARACTERS_MAX = 64 * 1024;
const BLOCK_LINES = 250;

/** Reads one container's log over several requests, each of which starts at the time of the last line. */
export class LogReader {
  readonly #source: string;
  readonly #nowMs: () => number;
  #rest = '';
  /** The time of the last line. */
  time = '';
  /** The number of lines with that time. */
  #sameCount = 0;
  /** The number of those lines that the current request has yet to repeat, or -1 once it has new lines. */
  #repeatCount = -1;

  constructor(source: string, nowMs: () => number) {
    this.#source = source;
    this.#nowMs = nowMs;
  }

  read(text: string): LogLine[] {
    const texts = (this.#rest + text).split('\n');
    this.#rest = texts.pop() ?? '';
    if (this.#rest.length > REST_CHARACTERS_MAX) {
      texts.push(this.#rest);
      this.#rest = '';
    }
    return texts.flatMap((each) => this.#linesOf(each));
  }

  /** Ends a request. An unfinished line is returned only if the response is complete. */
  end(isComplete: boolean): LogLine[] {
    const lines = isComplete && this.#rest !== '' ? this.#linesOf(this.#rest) : [];
    this.#rest = '';
    this.#repeatCount = this.time === '' ? -1 : this.#sameCount;
    return lines;
  }

  #linesOf(raw: string): LogLine[] {
    const [stamp = '', seconds, decimals = '', zone] = STAMP.exec(raw) ?? [];
    const time = seconds === undefined ? '' : `${seconds}.${decimals.padEnd(9, '0')}${zone}`;
    const text = raw.slice(stamp.length);

    // A line without a newline is joined to the next one. A time that the program itself printed is earlier
    // than the line's or in the future, which tells the two apart.
    const isOfNextLine = ([inner]: RegExpExecArray) =>
      inner >= time && Date.parse(inner.trim()) <= this.#nowMs();
    const joined = text.includes('Z ') && text.matchAll(INNER_STAMP).find(isOfNextLine);
    if (joined && joined.index > 0 && time !== '')
      return [...this.#take(time, text.slice(0, joined.index)), ...this.#linesOf(text.slice(joined.index))];
    return this.#take(time, text);
  }

  #take(time: string, text: string): LogLine[] {
    // `sinceTime` has a precision of one second, so a request repeats the end of the one before it.
    if (this.#repeatCount >= 0 && (time < this.time || (time === this.time && this.#repeatCount-- > 0)))
      return [];
    this.#repeatCount = -1;

    if (time > this.time) [this.time, this.#sameCount] = [time, 0];
    if (time === this.time) this.#sameCount++;
    return [{ time: this.time, source: this.#source, text }];
  }
}

/** Adds lines in order of time, and drops the oldest blocks if there are more than `linesMax` lines. */
export function withLines(
  blocks: readonly LogBlock[],
  added: readonly LogLine[],
  linesMax: number,
): readonly LogBlock[] {
  if (added.length === 0) return blocks;
  const earliest = added.reduce((least, { time }) => (time < least ? time : least), added[0]?.time ?? '');
  const keptCount =
    blocks.findLastIndex(
      ({ lines }) => lines.length === BLOCK_LINES && (lines.at(-1)?.time ?? '') <= earliest,
    ) + 1;

  const result = blocks.slice(0, keptCount);
  const open = blocks.slice(keptCount).flatMap(({ lines }) => lines);
  const sorted = open.concat(added).sort((a, b) => (a.time < b.time ? -1 : Number(a.time > b.time)));
  for (let start = 0; start < sorted.length; start += BLOCK_LINES)
    result.push({
      id: (blocks[0]?.id ?? 0) + result.length,
      lines: sorted.slice(start, start + BLOCK_LINES),
    });
  return result.slice(-Math.ceil(linesMax / BLOCK_LINES) - 1);
}

/** Returns the number of lines, including those that were dropped. */
export function lineCountOf(blocks: readonly LogBlock[]): number {
  const last = blocks.at(-1);
  return last === undefined ? 0 : last.id * BLOCK_LINES + last.lines.length;
}
