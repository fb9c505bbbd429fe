import { type LogEntry, type LogFormat, withNanoseconds } from '../cri/log-file.ts';

/**
 * The file format of Docker's `json-file` log driver. Among the rotated files, the one that ends in `.log.1`
 * is the newest.
 */
export const JSON_LOGS: LogFormat = { parse: parseJsonLine, isOldestFirst: false };

/**
 * Parses `{"log":"text\\n","stream":"stdout","time":"…"}`. A piece of a long line has no newline at its end.
 */
function parseJsonLine(line: Buffer): LogEntry | undefined {
  try {
    const {
      log = '',
      stream,
      time = '',
    } = JSON.parse(line.toString('utf8')) as Partial<Record<string, string>>;
    if (stream !== 'stdout' && stream !== 'stderr') return undefined;
    return { time: withNanoseconds(time), stream, text: Buffer.from(log) };
  } catch {
    // Docker leaves a partial line when it is killed.
    return undefined;
  }
}
