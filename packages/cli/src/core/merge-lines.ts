/** Merges the lines of many logs in order of their times. Pure. */

export interface LogLine {
  /** The time in RFC 3339 format, with nanoseconds. */
  readonly time: string;
  readonly text: string;
}

/** An entry in `removed-pods.json`, the list of logs that a node retains. */
export interface RemovedLog {
  readonly pod: { namespace: string; name: string; uid: string; labels: Record<string, string> };
  readonly container: string;
  readonly path: string;
}

interface Head<T> {
  readonly lines: AsyncIterator<T>;
  line: T;
}

/** Merges logs by time. Each log must already be sorted. Buffers at most one line per log. */
export async function* mergeByTime<T extends LogLine>(logs: readonly AsyncIterable<T>[]): AsyncGenerator<T> {
  const starts = logs.map(async (log): Promise<Head<T> | undefined> => {
    const lines = log[Symbol.asyncIterator]();
    const first = await lines.next();
    return first.done === true ? undefined : { lines, line: first.value };
  });
  const heads = (await Promise.all(starts)).filter((head) => head !== undefined);
  while (heads.length > 0) {
    const next = heads.reduce((earliest, head) => (isBefore(head.line, earliest.line) ? head : earliest));
    yield next.line;
    const following = await next.lines.next();
    if (following.done === true) heads.splice(heads.indexOf(next), 1);
    else next.line = following.value;
  }
}

/**
 * Reports whether line `a` is older than line `b`. Container runtimes omit trailing zeros from timestamps, so
 * `…:05Z` has to sort before `…:05.1Z`.
 */
export function isBefore(a: LogLine, b: LogLine): boolean {
  return timeKey(a.time) < timeKey(b.time);
}

function timeKey(time: string): string {
  return time.replace(/Z$/, '');
}

/** Parses `<time> <text>`, the format of the API's log lines with `timestamps`. */
export function parseLine(line: string): LogLine {
  const space = line.indexOf(' ');
  return space < 0 ? { time: line, text: '' } : { time: line.slice(0, space), text: line.slice(space + 1) };
}

/**
 * Parses `<time> <stream> <F|P> <text>`, the format of log files on nodes, and joins the parts of long lines.
 */
export async function* joinCriLines(
  lines: AsyncIterable<string> | Iterable<string>,
): AsyncGenerator<LogLine> {
  let before = '';
  let lastTime = '';
  for await (const line of lines) {
    const [, time = '', tag, text = ''] = /^(\S+) \S+ (\S+) ?(.*)$/.exec(line) ?? [];
    before += text;
    lastTime = time;
    if (tag === 'P') continue;
    yield { time, text: before };
    before = '';
  }

  // A container's last line is partial if it has no newline.
  if (before !== '') yield { time: lastTime, text: before };
}
