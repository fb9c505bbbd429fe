import { appendFile, mkdir, open } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Writable } from 'node:stream';
import type { Clock } from '@kubelab/component-base';
import type { ContainerRecord, Runtime } from '../core/runtime.ts';
import { sizeOf } from '../files.ts';
import type { LogLimits } from '../runtime/log-limits.ts';
import { sinkOf } from '../runtime/sinks.ts';
import { rotate } from './rotate.ts';

/** A Docker engine splits longer lines into pieces of this size. */
const PIECE_BYTES = 16 * 1024;

export interface LogCopyOptions extends LogLimits {
  readonly runtime: Runtime;
  readonly record: ContainerRecord;
  readonly path: string;
  readonly clock: Clock;
}

/** Follows one container's log and writes it in CRI's format, continuing where an earlier copy ended. */
export class LogCopy {
  readonly #options: LogCopyOptions;
  readonly #stop = new AbortController();
  #size = 0;
  #writing: Promise<void> = Promise.resolve();

  constructor(options: LogCopyOptions) {
    this.#options = options;
  }

  async run(): Promise<void> {
    const { runtime, record, path } = this.#options;
    await mkdir(dirname(path), { recursive: true });
    const last = await lastTime(path);
    this.#size = await sizeOf(path);
    const options = {
      follow: record.state === 'running',
      timestamps: true,
      tailLines: undefined,
      tty: record.tty,
      sinceMs: last === undefined ? undefined : Date.parse(last),
    };
    const out = { stdout: this.#sink('stdout', last), stderr: this.#sink('stderr', last) };
    await runtime.logs(record.id, options, out, this.#stop.signal);
    await this.#writing;
  }

  stop(): void {
    this.#stop.abort(new Error('the log has no readers'));
  }

  #sink(stream: string, after: string | undefined): Writable {
    let rest = Buffer.alloc(0);
    return sinkOf((chunk) => {
      rest = Buffer.concat([rest, chunk]);
      const end = rest.lastIndexOf(0x0a) + 1;
      const whole = rest.subarray(0, end);
      rest = rest.subarray(end);
      return this.#append(criLines(whole, stream, after));
    });
  }

  /** Appends to the log file. Writes are serialized, because both streams are written to the same file. */
  #append(text: Buffer): Promise<void> {
    this.#writing = this.#writing.then(async () => {
      if (text.length === 0) return;
      const { path, fileBytesMax, filesMax, clock } = this.#options;
      if (this.#size > 0 && this.#size + text.length > fileBytesMax) {
        await rotate(path, filesMax, clock.now());
        this.#size = 0;
      }
      await appendFile(path, text);
      this.#size += text.length;
    });
    return this.#writing;
  }
}

const TIME = /^\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d) /;
const TIME_CHARS_MAX = 40;
const NEWLINE = 0x0a;

/** Converts the engine's log lines (`<time> <text>`) to the CRI format, skipping lines that were already copied. */
export function criLines(lines: Buffer, stream: string, after?: string): Buffer {
  const parts: Buffer[] = [];
  for (let start = 0; start < lines.length; ) {
    const end = lines.indexOf(NEWLINE, start);
    let time = '';
    for (let from = start; from < end; ) {
      // A long line is split into several pieces. Docker puts a timestamp on every piece, but CRI puts one only on the first.
      const stamp =
        TIME.exec(lines.toString('latin1', from, Math.min(end, from + TIME_CHARS_MAX)))?.[0] ?? '';
      time = stamp.trimEnd() || time;
      const text = from + stamp.length;
      const isPartial = end - text > PIECE_BYTES;
      const to = isPartial ? text + PIECE_BYTES : end;
      if (after === undefined || time > after) {
        parts.push(Buffer.from(`${time} ${stream} ${isPartial ? 'P' : 'F'} `), lines.subarray(text, to));
        parts.push(Buffer.from('\n'));
      }
      from = to;
    }
    start = end + 1;
  }
  return Buffer.concat(parts);
}

/** Returns the timestamp of the last line in the file. */
async function lastTime(path: string): Promise<string | undefined> {
  const size = await sizeOf(path);
  if (size === 0) return undefined;
  const file = await open(path);
  try {
    const length = Math.min(size, 2 * PIECE_BYTES);
    const { buffer } = await file.read(Buffer.alloc(length), 0, length, size - length);
    const lines = buffer.toString('latin1').trimEnd().split('\n');
    return lines.at(-1)?.split(' ')[0];
  } finally {
    await file.close();
  }
}
