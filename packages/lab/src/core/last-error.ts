// The image build imports this file before any npm package is installed, so this file must not import any package.
interface LogLine {
  readonly level?: string;
  readonly msg?: string;
  readonly err?: { readonly message?: string } | string;
}

/** Returns the last error in a member's log as a single line. Log lines are JSON objects, except for lines that Node.js itself prints. */
export function lastError(lines: readonly string[]): string {
  const said = lines.filter((line) => line.trim() !== '');
  for (const line of said.toReversed()) {
    const parsed = parseLine(line);
    if (parsed?.level !== 'error' && parsed?.level !== 'fatal') continue;
    return sentenceOf(parsed, line);
  }
  // Before its logger exists, a process prints errors as plain text.
  const plain = said.findLast((line) => /^(\w*Error|error)( \[\w+\])?: /.test(line)) ?? said.at(-1);
  return plain?.trim() ?? 'no output';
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
