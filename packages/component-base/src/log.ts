import { mkdirSync, openSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { inGoWording } from './go-wording.ts';
import { isInternalError } from './assert.ts';
import { withSourceLines } from './source-lines.ts';

/**
 * Writes one JSON object per line to stderr: `{ts, level, component, msg, …}`. Messages are constants, and
 * data goes into fields.
 */
export interface Logger {
  error(msg: string, fields?: LogFields): void;
  warn(msg: string, fields?: LogFields): void;
  info(msg: string, fields?: LogFields): void;
  debug(msg: string, fields?: LogFields): void;
  child(fields: LogFields): Logger;
  /** Whether lines are being lost, because an output has been failing for too long. */
  isDropping?(): boolean;
}

export type LogLevel = 'error' | 'warn' | 'info' | 'debug';
/**
 * The structured fields of a log entry. An Error in `err` is logged as its message, and with its stack if it
 * is a bug or the level is `error`.
 */
export type LogFields = Readonly<Record<string, unknown>>;

/** A log destination: a file path, a file descriptor (2 for stderr), or an object that accepts lines. */
export type LogOutput = string | number | Sink;

interface Sink {
  write(line: string): void;
  isDropping?(): boolean;
}

/** The maximum size of the buffer for lines that could not be written. Further lines are dropped. */
const UNWRITTEN_BYTES_MAX = 1 << 20;
/** The pause before the next attempt to write to a pipe that is full. */
const FULL_PIPE_MS = 10;
const LEVELS: readonly LogLevel[] = ['error', 'warn', 'info', 'debug'];

/** Creates a logger for one process. Upstream's `--v` levels 0 to 3 map to info, and higher ones to debug. */
export function createLogger(
  component: string,
  level: LogLevel = 'info',
  outputs: readonly LogOutput[] = [2],
): Logger {
  const sinks = outputs.map((output) => (typeof output === 'object' ? output : sinkOf(output)));
  const isDropping = () => sinks.some((sink) => sink.isDropping?.() === true);
  const loggerWith = (common: LogFields): Logger => {
    const at = (own: LogLevel): Logger['info'] => {
      if (LEVELS.indexOf(own) > LEVELS.indexOf(level)) return () => undefined;
      return (msg, fields) => {
        const err = shownError(fields?.['err'], own);
        const line = lineOf({ level: own, ts: new Date().toISOString(), ...common, ...fields, err, msg });
        for (const sink of sinks) sink.write(line);
      };
    };
    const child = (fields: LogFields) => loggerWith({ ...common, ...fields });
    return { error: at('error'), warn: at('warn'), info: at('info'), debug: at('debug'), child, isDropping };
  };
  return loggerWith({ component });
}

function shownError(err: unknown, level: LogLevel): unknown {
  if (typeof err === 'string') return inGoWording(err);
  return err instanceof Error && level !== 'error' && !isInternalError(err) ? messageWithCause(err) : err;
}

/**
 * Returns an error's message in Go's wording, followed by the message of its cause unless it already contains
 * that.
 */
export function messageWithCause({ message, cause }: Error): string {
  const isComplete = !(cause instanceof Error) || message.includes(cause.message);
  return inGoWording(isComplete ? message : `${message}: ${cause.message}`);
}

/** Serializes to JSON, with support for errors, bigints and circular references. */
function lineOf(entry: LogFields): string {
  const path: { readonly value: unknown; readonly shown: unknown }[] = [];
  function show(this: LogFields, key: string, json: unknown): unknown {
    const value = this[key];
    if (typeof json === 'bigint') return Number.isSafeInteger(Number(json)) ? Number(json) : String(json);
    if (typeof json !== 'object' || json === null) return json;
    while (path.length > 0 && path.at(-1)?.shown !== this) path.pop();
    if (path.some((outer) => outer.value === value)) return '[Circular]';
    const shown = value instanceof Error ? fieldsOf(value) : json;
    path.push({ value, shown });
    return shown;
  }
  return `${JSON.stringify(entry, show)}\n`;
}

function fieldsOf(error: Error): LogFields {
  const { message, stack, cause } = error;
  const aggregateErrors: unknown = error instanceof AggregateError ? error.errors : undefined;
  return {
    type: error.constructor.name,
    message: inGoWording(message),
    stack: withSourceLines(stack),
    aggregateErrors,
    cause,
    ...Object.fromEntries(Object.entries(error)),
  };
}

/** Lines are written synchronously, so that the last line before an exit is not lost. */
function sinkOf(output: string | number): Sink {
  if (typeof output === 'string') mkdirSync(dirname(output), { recursive: true });
  const fd = typeof output === 'string' ? openSync(output, 'a') : output;
  let unwritten = Buffer.alloc(0);
  return {
    isDropping() {
      // Retry the unwritten lines first, because the output may have recovered since the last line was
      // logged.
      this.write('');
      return unwritten.length >= UNWRITTEN_BYTES_MAX;
    },
    write(line) {
      if (unwritten.length < UNWRITTEN_BYTES_MAX) unwritten = Buffer.concat([unwritten, Buffer.from(line)]);
      while (unwritten.length > 0) {
        try {
          unwritten = unwritten.subarray(writeSync(fd, unwritten));
        } catch (error) {
          // A full disk or a closed pipe must not stop the process. The unwritten data is kept, and the write
          // is retried when the next line is logged.
          if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') return;
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, FULL_PIPE_MS);
        }
      }
    },
  };
}

/** A logger that discards everything, for tests and for libraries that were not given a logger. */
export const silentLogger: Logger = {
  error: () => undefined,
  warn: () => undefined,
  info: () => undefined,
  debug: () => undefined,
  child: () => silentLogger,
};

/** A value that must never be printed: JSON and string forms show `***`. */
export class Secret {
  readonly #value: string;
  constructor(value: string) {
    this.#value = value;
  }
  reveal(): string {
    return this.#value;
  }
  toJSON(): string {
    return '***';
  }
  toString(): string {
    return '***';
  }
}
