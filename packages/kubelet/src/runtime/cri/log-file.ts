/** Reads and follows container logs in files that a runtime rotates. */
import { watch } from 'node:fs';
import { type FileHandle, open, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { harmless, ifMissing } from '@kubelab/component-base/errors';
import type { LogOptions, LogSinks } from '../../core/runtime.ts';
import { namesIn } from '../../files.ts';
import { write } from '../sinks.ts';

export interface LogEntry {
  readonly time: string;
  readonly stream: 'stdout' | 'stderr';
  /** Ends with a newline, unless the line continues in the next entry. */
  readonly text: Buffer;
}

/** How a runtime writes its logs. */
export interface LogFormat {
  readonly parse: (line: Buffer) => LogEntry | undefined;
  /** Whether sorting the rotated files by name puts the oldest first. */
  readonly isOldestFirst: boolean;
}

/**
 * The CRI log format. Each line is `<time> <stdout|stderr> <F|P> <text>`, where F marks a full line and P a
 * partial one.
 */
export const CRI_LOGS: LogFormat = { parse: parseLogLine, isOldestFirst: true };

export function parseLogLine(line: Buffer): LogEntry | undefined {
  const first = line.indexOf(0x20);
  const second = line.indexOf(0x20, first + 1);
  const third = line.indexOf(0x20, second + 1);
  if (first < 0 || second < 0 || third < 0) return undefined;
  const stream = line.toString('latin1', first + 1, second);
  if (stream !== 'stdout' && stream !== 'stderr') return undefined;
  const isPartial = line.toString('latin1', second + 1, third).startsWith('P');
  const text = line.subarray(third + 1);
  return {
    time: line.toString('latin1', 0, first),
    stream,
    text: isPartial ? text : Buffer.concat([text, Buffer.from('\n')]),
  };
}

const NEWLINE = 0x0a;
const CHUNK_BYTES = 64 * 1024;
/** The polling interval, for file systems without change notifications. */
const POLL_MS = 500;

export interface ReadLogOptions extends LogOptions {
  /** Defaults to CRI's log format. */
  readonly format?: LogFormat;
  /** Whether the container is still running, so that the log may grow. */
  isRunning(): Promise<boolean>;
}

/**
 * How long to wait after a rotation, because the runtime keeps writing to the old file while it opens the new
 * one.
 */
const REOPEN_MS = 100;

/** One file of a rotated log. It stays open, so nothing is lost if it is renamed or deleted. */
interface LogPart {
  readonly file: FileHandle;
  readonly inode: number;
  /** Where the next whole line begins. */
  offset: number;
  /** The offset at which reading stops. Lines that begin at or after this offset are not read. */
  end?: number;
}

/**
 * Writes a container's log to `out`, starting with the rotated files. Can also follow the log while the
 * container runs.
 */
export async function readLog(
  path: string,
  options: ReadLogOptions,
  out: LogSinks,
  signal: AbortSignal,
): Promise<void> {
  const { format = CRI_LOGS } = options;
  const startsLine = { stdout: true, stderr: true };
  const hasRange = options.sinceMs !== undefined || options.untilMs !== undefined;
  // Lines of the same stream are sent in batches, because sending them one by one would be many times slower.
  const send = async (lines: readonly Buffer[]) => {
    let stream: LogEntry['stream'] = 'stdout';
    let texts: Buffer[] = [];
    const flush = async () => {
      if (texts.length > 0) await write(out[stream], Buffer.concat(texts));
      texts = [];
    };
    for (const line of lines) {
      const entry = format.parse(line);
      if (entry === undefined || (hasRange && !isWithin(Date.parse(entry.time), options))) continue;
      if (entry.stream !== stream) await flush();
      stream = entry.stream;
      if (options.timestamps && startsLine[stream])
        texts.push(Buffer.from(`${withNanoseconds(entry.time)} `));
      startsLine[stream] = entry.text.at(-1) === NEWLINE;
      texts.push(entry.text);
    }
    await flush();
  };
  let parts = await openParts(path, format);
  let hasEnded = !options.follow;
  try {
    if (options.tailLines !== undefined) {
      const ends = await skipToTail(parts, options.tailLines, format);
      // Without `follow`, stop at the current end of the log. Reading lines that are written later would
      // return more lines than requested.
      if (!options.follow) for (const [i, part] of parts.entries()) part.end = ends[i] ?? 0;
    }
    while (!signal.aborted) {
      const before = parts.at(-1)?.offset;
      for (const part of parts) await readPart(part, send, signal);
      if (!options.follow) return;
      const newer = await newerParts(path, parts.at(-1), format);
      if (newer.length > 0) {
        await delay(REOPEN_MS, undefined, { signal }).catch(harmless('only an abort interrupts the sleep'));
        for (const part of parts) await readPart(part, send, signal);
        await closeAll(parts);
        parts = newer;
        continue;
      }
      if (hasEnded) return;
      // After the container has exited, the log is read once more to get its last lines.
      if (parts.at(-1)?.offset === before) hasEnded = !(await options.isRunning());
      if (!hasEnded) await changeOf(path, signal);
    }
  } finally {
    await closeAll(parts);
  }
}

/** Pads a timestamp's fraction to nine digits, because runtimes omit trailing zeros. */
export function withNanoseconds(time: string): string {
  return time.replace(/(?<=T\d\d:\d\d:\d\d)\.?(\d*)/, (_, digits: string) => `.${digits.padEnd(9, '0')}`);
}

function isWithin(time: number, { sinceMs = -Infinity, untilMs = Infinity }: LogOptions): boolean {
  return time >= sinceMs && time <= untilMs;
}

/**
 * Lists the log's files, oldest first: uncompressed rotated files such as `0.log.20260101-120000`, and then
 * the current file.
 */
export async function logFiles(path: string, { isOldestFirst }: LogFormat): Promise<string[]> {
  const names = await namesIn(dirname(path));
  const own = `${basename(path)}.`;
  const rotated = names.filter(
    (name) => name.startsWith(own) && !name.endsWith('.gz') && !name.endsWith('.tmp'),
  );
  const isThere = names.includes(basename(path));
  const sorted = isOldestFirst ? rotated.toSorted() : rotated.toSorted().toReversed();
  return [...sorted.map((name) => join(dirname(path), name)), ...(isThere ? [path] : [])];
}

/** Opens each file of the log exactly once, even if the files are rotated in the meantime. */
async function openParts(path: string, format: LogFormat): Promise<LogPart[]> {
  for (;;) {
    const names = await logFiles(path, format);
    const parts: LogPart[] = [];
    try {
      for (const name of names) {
        const file = await open(name).catch(ifMissing);
        if (file !== undefined) parts.push({ file, inode: (await file.stat()).ino, offset: 0 });
      }
      const now = await Promise.all((await logFiles(path, format)).map(inodeOf));
      if (now.join() === parts.map(({ inode }) => inode).join()) return parts;
    } catch (error) {
      await closeAll(parts);
      throw error;
    }
    await closeAll(parts);
  }
}

async function inodeOf(path: string): Promise<number | undefined> {
  return (await stat(path).catch(ifMissing))?.ino;
}

/** Opens the log files that are newer than `last`. If `last` was deleted, all remaining files are newer. */
async function newerParts(path: string, last: LogPart | undefined, format: LogFormat): Promise<LogPart[]> {
  const present = await inodeOf(path);
  // Return nothing if no new log file exists yet. In the middle of a rotation, the runtime is still writing
  // to the old file.
  if (present === undefined || present === last?.inode) return [];
  const parts = await openParts(path, format);
  const known = parts.findIndex(({ inode }) => inode === last?.inode) + 1;
  await closeAll(parts.slice(0, known));
  return parts.slice(known);
}

async function closeAll(parts: readonly LogPart[]): Promise<void> {
  await Promise.all(parts.map(({ file }) => file.close()));
}

/** Reads the complete lines after the part's offset in batches, and advances the offset. */
async function readPart(
  part: LogPart,
  onLines: (lines: readonly Buffer[]) => Promise<void>,
  signal?: AbortSignal,
): Promise<void> {
  let rest: Buffer = Buffer.alloc(0);
  const chunk = Buffer.alloc(CHUNK_BYTES);
  for (;;) {
    if (signal?.aborted === true) return;
    const position = part.offset + rest.length;
    const length = Math.min(chunk.length, (part.end ?? Infinity) - position);
    const { bytesRead } = length > 0 ? await part.file.read(chunk, 0, length, position) : { bytesRead: 0 };
    if (bytesRead === 0) return;
    const pending = Buffer.concat([rest, chunk.subarray(0, bytesRead)]);
    const lines: Buffer[] = [];
    let start = 0;
    for (let end = pending.indexOf(NEWLINE); end >= 0; end = pending.indexOf(NEWLINE, start)) {
      lines.push(pending.subarray(start, end));
      start = end + 1;
    }
    rest = pending.subarray(start);
    part.offset += start;
    await onLines(lines);
  }
}

/**
 * Sets each file's offset so that only the last `count` lines of the log are read. Returns, for each file,
 * the offset at which its last line ends.
 */
async function skipToTail(parts: readonly LogPart[], count: number, format: LogFormat): Promise<number[]> {
  const ends: number[] = [];
  let left = count;
  for (const part of parts.toReversed()) {
    let end = 0;
    let begin = 0;
    for await (const { line, offset } of linesFromEnd(part.file)) {
      const next = offset + line.length + 1;
      if (end === 0) end = begin = next;
      // A line can have several pieces, of which only the last one ends with a newline.
      else if (format.parse(line)?.text.at(-1) === NEWLINE) left--;
      if (left <= 0) break;
      begin = offset;
    }
    if (begin === 0 && end > 0) left--;
    part.offset = begin;
    ends.unshift(end);
  }
  return ends;
}

/** Yields the complete lines of a file in reverse order. */
async function* linesFromEnd(
  file: FileHandle,
): AsyncGenerator<{ readonly line: Buffer; readonly offset: number }> {
  let start = (await file.stat()).size;
  /** The bytes from offset `start` onward that were read but not yet returned as lines. */
  let rest: Buffer = Buffer.alloc(0);
  let isComplete = false;
  while (start > 0) {
    const length = Math.min(CHUNK_BYTES, start);
    const chunk = Buffer.alloc(length);
    await file.read(chunk, 0, length, start - length);
    start -= length;
    rest = Buffer.concat([chunk, rest]);
    for (let at = rest.lastIndexOf(NEWLINE); at >= 0; at = rest.lastIndexOf(NEWLINE)) {
      if (isComplete) yield { line: rest.subarray(at + 1), offset: start + at + 1 };
      isComplete = true;
      rest = rest.subarray(0, at);
    }
  }
  if (isComplete) yield { line: rest, offset: 0 };
}

/** Resolves when the file may have changed. */
function changeOf(path: string, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      watcher?.close();
      clearTimeout(timer);
      signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, POLL_MS);
    signal.addEventListener('abort', done, { once: true });
    let watcher: ReturnType<typeof watch> | undefined;
    try {
      watcher = watch(path, done);
      watcher.on('error', done);
    } catch {
      // The file does not exist at the moment; the timer checks again.
    }
  });
}
