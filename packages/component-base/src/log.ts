import { pino } from 'pino';

/** One JSON object a line on stderr: `{ts, level, component, msg, …}`. The message is a constant, data goes into fields. */
export interface Logger {
  error(msg: string, fields?: LogFields): void;
  warn(msg: string, fields?: LogFields): void;
  info(msg: string, fields?: LogFields): void;
  debug(msg: string, fields?: LogFields): void;
  child(fields: LogFields): Logger;
}

export type LogLevel = 'error' | 'warn' | 'info' | 'debug';
/** `err` may hold an Error: its message and stack are written. */
export type LogFields = Readonly<Record<string, unknown>>;

/** Where lines go: a file's path, a descriptor (2: stderr), or an object that takes them. */
export type LogOutput = string | number | { write(line: string): void };

/** Lines that could not be written are kept up to this size; later ones are dropped. */
const UNWRITTEN_BYTES_MAX = 1 << 20;

/** A logger for one process. `--v` of upstream maps to levels: 0 to 3 info, from 4 on debug. */
export function createLogger(
  component: string,
  level: LogLevel = 'info',
  outputs: readonly LogOutput[] = [2],
): Logger {
  const destinations = outputs.map((dest) => {
    if (typeof dest === 'object') return dest;
    const stream = pino.destination({ dest, sync: true, mkdir: true, maxLength: UNWRITTEN_BYTES_MAX });
    // A full disk or a reader that went away is no reason to end the process. Unwritten lines are tried again with the next one.
    stream.on('error', () => undefined);
    return stream;
  });
  const base = pino(
    {
      level,
      base: { component },
      timestamp: () => `,"ts":"${new Date().toISOString()}"`,
      formatters: { level: (label) => ({ level: label }) },
      // Logs the cause as a field of its own. pino's default serializer would also append it to the message, which mostly contains it
      // already.
      serializers: { err: pino.stdSerializers.errWithCause },
    },
    destinations.length === 1 && destinations[0] !== undefined
      ? destinations[0]
      : pino.multistream(destinations.map((stream) => ({ stream, level: 'trace' as const }))),
  );
  return wrap(base);
}

function wrap(base: pino.Logger): Logger {
  return {
    error: (msg, fields = {}) => base.error(fields, msg),
    warn: (msg, fields = {}) => base.warn(fields, msg),
    info: (msg, fields = {}) => base.info(fields, msg),
    debug: (msg, fields = {}) => base.debug(fields, msg),
    child: (fields) => wrap(base.child(fields)),
  };
}

/** For tests, and for libraries that were given no logger. */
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

/** The message of whatever was thrown. */
export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
