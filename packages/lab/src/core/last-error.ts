// The image build imports this file before any npm package is installed, so this file must not import any
// package.
interface LogLine {
  readonly level?: string;
  readonly msg?: string;
  readonly err?: { readonly message?: string; readonly stack?: string } | string;
}

/** Before its logger exists, a process prints errors as plain text. */
const PLAIN_ERROR = /^(\w*Error|error)( \[\w+\])?: /;
const SOURCE_PLACE = /\bpackages\/[\w-]+\/src\/[^\s:()]+\.ts:\d+/;
/** Above an uncaught error, Node.js prints the place and up to this many lines of source. */
const SOURCE_LINES_MAX = 12;

/**
 * Returns the last error in a member's log as a single line, followed by its file and line if they are known.
 * Log lines are JSON objects, except for lines that Node.js itself prints.
 */
export function lastError(lines: readonly string[]): string {
  const said = lines.filter((line) => line.trim() !== '');
  const at = said.findLastIndex(
    (line) => PLAIN_ERROR.test(line) || /^(error|fatal)$/.test(parseLine(line)?.level ?? ''),
  );
  const line = said[at];
  if (line === undefined) return said.at(-1)?.trim() ?? 'no output';

  const parsed = parseLine(line);
  if (parsed !== undefined)
    return withPlace(sentenceOf(parsed, line), typeof parsed.err === 'object' ? parsed.err.stack : undefined);

  const above = said.slice(Math.max(0, at - SOURCE_LINES_MAX), at);
  const header = above.findLast((each) => /^(file:\/\/)?\/.*:\d+$|^Node\.js v/.test(each));
  return withPlace(line.trim(), [header, said[at + 1]].join('\n'));
}

function withPlace(text: string, stack = ''): string {
  const [place] = SOURCE_PLACE.exec(stack) ?? [];
  return place === undefined ? text : `${text} (${place})`;
}

/** Formats a log line as its level and message, without the other fields. */
export function readableLine(line: string): string {
  const parsed = parseLine(line);
  return parsed?.msg === undefined ? line.trimEnd() : `${parsed.level}: ${sentenceOf(parsed, line)}`;
}

function sentenceOf({ msg, err }: LogLine, line: string): string {
  const cause = typeof err === 'string' ? err : err?.message;
  return cause === undefined ? (msg ?? line) : `${msg}: ${cause}`;
}

function parseLine(line: string): LogLine | undefined {
  try {
    return JSON.parse(line) as LogLine;
  } catch {
    // The line is not JSON, so it came from Node.js or a shell rather than a logger.
    return undefined;
  }
}
