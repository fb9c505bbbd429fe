/**
 * Turns the JUnit reports of Kubernetes' end-to-end suite into the tables of `docs/results/conformance.md`.
 * Pure.
 */
export interface CaseResult {
  /** The suite's name for the case, without its labels: `[sig-apps] Job should …`. */
  readonly name: string;
  /** A case skips itself if it does not apply, for example to a storage driver. */
  readonly state: 'passed' | 'failed' | 'skipped';
  /** For failures, the first line of the suite's message. */
  readonly message?: string | undefined;
}

/** The reason for a known failure. `case` is a substring of the test case's name. */
export interface KnownReason {
  readonly case: string;
  readonly reason: string;
}

const FAILURES_TITLE = '| Run | Failed case | Reason |';
const ENTITIES: Readonly<Record<string, string>> = { lt: '<', gt: '>', quot: '"', apos: "'", amp: '&' };

function unescape(text: string): string {
  return text.replace(/&(?:#(x?)([0-9a-f]+)|(\w+));/gi, (whole, hex: string, code: string, name: string) =>
    name === undefined
      ? String.fromCodePoint(Number.parseInt(code, hex === '' ? 10 : 16))
      : (ENTITIES[name] ?? whole),
  );
}

/**
 * Merges the JUnit reports of one run. A failed case stays failed even if a rerun passes. Cases that are
 * marked as skipped without a reason are ignored, because that is how a report lists the cases that its
 * filter excluded.
 */
export function mergeReports(reports: readonly string[]): CaseResult[] {
  const cases = new Map<string, CaseResult>();
  for (const report of reports) {
    for (const [, fullName = '', body = ''] of report.matchAll(
      /<testcase name="\[It\] ([^"]*)"[^>]*?(?:\/>|>([\s\S]*?)<\/testcase>)/g,
    )) {
      if (/<skipped message="(?:skipped|pending)"/.test(body) || cases.get(fullName)?.state === 'failed')
        continue;
      const failure = /<(?:failure|error) message="([^"]*)"/.exec(body)?.[1];
      const state = failure !== undefined ? 'failed' : body.includes('<skipped') ? 'skipped' : 'passed';
      if (state === 'skipped' && cases.has(fullName)) continue;
      const message =
        failure === undefined ? undefined : unescape(failure).trim().split('\n')[0]?.slice(0, 160);
      cases.set(fullName, { name: withoutLabels(unescape(fullName)), state, message });
    }
  }
  return [...cases.values()].toSorted((a, b) => a.name.localeCompare(b.name));
}

/**
 * Returns the page with new results for these runs, and with the other runs unchanged. A run's counts are in
 * the table row whose title ends with its name, and its failures are between the `results` comments.
 */
export function withResults(
  page: string,
  runs: ReadonlyMap<string, readonly CaseResult[]>,
  known: readonly KnownReason[],
): string {
  const reasonOf = ({ name, message }: CaseResult) =>
    known.find((each) => name.includes(each.case))?.reason ?? `Not explained yet: ${message}`;
  const lines = page.split('\n');
  const [start, end] = [lines.indexOf('<!-- results -->'), lines.indexOf('<!-- /results -->')];
  if (start < 0 || end < start) throw new Error('The page has no place for the failed cases');
  const failures = lines
    .slice(start, end)
    .filter(
      (line) => line.startsWith('| ') && line !== FAILURES_TITLE && !runs.has(line.split(' ')[1] ?? ''),
    );
  for (const [run, results] of runs) {
    const { passed = [], failed = [], skipped = [] } = Object.groupBy(results, ({ state }) => state);
    const index = lines.findIndex((line) => line.includes(`(\`${run}\`) | `));
    const cells = lines[index]?.split(' | ');
    if (cells === undefined) throw new Error(`The table of results has no row for the run "${run}"`);
    const skips = skipped.length === 0 ? '' : `, and ${skipped.length} skip themselves`;
    lines[index] = cells
      .with(1, `${passed.length} of ${passed.length + failed.length} pass${skips}`)
      .join(' | ');
    failures.push(...failed.map((result) => row(run, result.name, reasonOf(result))));
  }
  const table = failures.length === 0 ? [] : ['', FAILURES_TITLE, '|---|---|---|', ...failures, ''];
  return lines.toSpliced(start + 1, end - start - 1, ...table).join('\n');
}

function withoutLabels(name: string): string {
  return name
    .replace(/ \[sig-.*$/, '')
    .replace(
      / \[(?:Conformance|NodeConformance|LinuxOnly|Slow|Serial|Disruptive|Beta|(?:Feature|KubeletMin)[^\]]*)\]/g,
      '',
    );
}

function row(...cells: readonly (string | number)[]): string {
  return `| ${cells.map((cell) => String(cell).replace(/[|<>\\]/g, '\\$&')).join(' | ')} |`;
}
