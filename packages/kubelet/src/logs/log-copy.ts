import { appendFile, mkdir, open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { Clock } from '@kubelab/component-base';
import type { ContainerRecord, Runtime } from '../core/runtime.ts';
import { sizeOf } from '../files.ts';
import type { LogLimits } from '../runtime/log-limits.ts';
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
    const sinks = Object.values(out);
    const read = async () => {
      await runtime.logs(record.id, options, out, this.#stop.signal);
      for (const sink of sinks) sink.end();
    };

    // If a write fails, stop reading too.
    await Promise.all([read(), ...sinks.map((sink) => finished(sink))]).finally(() => this.stop());
  }

  stop(): void {
    this.#stop.abort(new Error('the log has no readers'));
  }

  #sink(stream: string, after: string | undefined): Writable {
    let rest = Buffer.alloc(0);
    const append = (lines: Buffer, done: (error?: Error) => void) =>
      void this.#append(criLines(lines, stream, after)).then(() => done(), done);

    return new Writable({
      write(chunk: Buffer, _encoding, done) {
        const pending = Buffer.concat([rest, chunk]);
        const end = pending.lastIndexOf(NEWLINE) + 1;
        rest = pending.subarray(end);
        append(pending.subarray(0, end), done);
      },
      // A stopped copy leaves an unfinished line to the next copy, because the container may still finish it.
      final: (done) => (this.#stop.signal.aborted ? done() : append(rest, done)),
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

/**
 * Converts the engine's log lines (`<time> <text>`) to the CRI format, skipping lines that were already
 * copied. A last line without a newline is marked as partial, as containerd does.
 */
export function criLines(lines: Buffer, stream: string, after?: string): Buffer {
  const parts: Buffer[] = [];
  for (let start = 0; start < lines.length;) {
    const newline = lines.indexOf(NEWLINE, start);
    const end = newline < 0 ? lines.length : newline;
    let time = '';
    for (let from = start; from < end;) {
      // A long line is split into several pieces. Docker puts a timestamp on every piece, but CRI puts one
      // only on the first.
      const stamp =
        TIME.exec(lines.toString('latin1', from, Math.min(end, from + TIME_CHARS_MAX)))?.[0] ?? '';
      time = stamp.trimEnd() || time;
      const text = from + stamp.length;
      const to = Math.min(end, text + PIECE_BYTES);
      const isPartial = to !== newline;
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
