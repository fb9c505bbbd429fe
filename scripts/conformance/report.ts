/** Turns the JUnit reports of Kubernetes' end-to-end suite into the tables of `docs/CONFORMANCE.md`. Pure. */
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

const ENTITIES: Readonly<Record<string, string>> = { lt: '<', gt: '>', quot: '"', apos: "'", amp: '&' };

function unescape(text: string): string {
  return text.replace(/&(?:#(x?)([0-9a-f]+)|(\w+));/gi, (whole, hex: string, code: string, name: string) =>
    name === undefined
      ? String.fromCodePoint(Number.parseInt(code, hex === '' ? 10 : 16))
      : (ENTITIES[name] ?? whole),
  );
}

/**
 * Merges the JUnit reports of one run. A failed case stays failed even if a rerun passes. Cases that are marked as skipped without a reason
 * are ignored, because that is how a report lists the cases that its filter excluded.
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

/** Renders two tables: the result counts for each run, and the reason for each failure. */
export function resultTables(
  runs: ReadonlyMap<string, readonly CaseResult[]>,
  known: readonly KnownReason[],
): string {
  const counts = [...runs].map(([run, results]) => {
    const { passed = [], failed = [], skipped = [] } = Object.groupBy(results, ({ state }) => state);
    return row(run, passed.length, failed.length, skipped.length);
  });
  const reasonOf = ({ name, message }: CaseResult) =>
    known.find((each) => name.includes(each.case))?.reason ?? `Not explained yet: ${message}`;
  const failures = [...runs].flatMap(([run, results]) =>
    results
      .filter(({ state }) => state === 'failed')
      .map((result) => row(run, result.name, reasonOf(result))),
  );
  return [
    '| Run | Passed | Failed | Skipped by the suite |',
    '|---|---|---|---|',
    ...counts,
    ...(failures.length === 0 ? [] : ['', '| Run | Failed case | Reason |', '|---|---|---|', ...failures]),
  ].join('\n');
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
