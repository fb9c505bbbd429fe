/**
 * Reads the JUnit reports of a run of Kubernetes' conformance suite, and lists the result of each case by group (the SIG that owns it).
 * Pure: text in, text out.
 */
export interface CaseResult {
  /** The suite's name for the case, without the labels at its end: `[sig-apps] Job should …`. */
  readonly name: string;
  readonly state: 'passed' | 'failed' | 'not-run';
  /** For failures, the first line of the suite's message. */
  readonly message?: string | undefined;
}

/** The reason for a known failure, found by a part of the case's name. */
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

/** Parallel workers write one report each, in which the cases of the others are skipped. */
export function mergeReports(reports: readonly string[]): CaseResult[] {
  const cases = new Map<string, CaseResult>();
  for (const report of reports) {
    for (const [, attributes = '', body = ''] of report.matchAll(
      /<testcase\b([^>]*?)(?:\/>|>([\s\S]*?)<\/testcase>)/g,
    )) {
      const name = unescape(/\bname="([^"]*)"/.exec(attributes)?.[1] ?? '');
      if (!name.includes('[Conformance]')) continue;
      const failure = /<(?:failure|error)\b[^>]*>([\s\S]*?)<\//.exec(body)?.[1];
      const state = failure !== undefined ? 'failed' : body.includes('<skipped') ? 'not-run' : 'passed';
      const known = cases.get(name);
      if (known !== undefined && known.state !== 'not-run') continue;
      const message = failure === undefined ? undefined : firstWords(unescape(failure));
      cases.set(name, { name, state, message });
    }
  }
  return [...cases.values()].toSorted((a, b) => a.name.localeCompare(b.name));
}

/** The line that says what went wrong. The suite's message begins with a position in its sources. */
function firstWords(text: string): string {
  const said = /^\s*Message: "(.*)",$/m.exec(text)?.[1];
  if (said !== undefined) return said.replaceAll('\\"', '"').slice(0, 160);
  const lines = text
    .split('\n')
    .map((line) => line.trim().replace(/^[A-Z][a-z]{2} \d+ [\d:.]+: /, ''))
    .filter((line) => line !== '' && !/^(\/|_output|Expected$|Unexpected error:$|<)/.test(line));
  return (lines[0] ?? 'no message').slice(0, 160);
}

export function groupOf(name: string): string {
  return /^\[(?:sig-)?([\w-]+)\]/.exec(name)?.[1] ?? 'other';
}

/** Makes the page `docs/CONFORMANCE.md`. */
export function conformancePage(
  results: readonly CaseResult[],
  known: readonly KnownReason[],
  about: string,
): string {
  const groups = Object.entries(Object.groupBy(results, ({ name }) => groupOf(name))).toSorted(([a], [b]) =>
    a.localeCompare(b),
  );
  const count = (list: readonly CaseResult[], state: CaseResult['state']) =>
    list.filter((result) => result.state === state).length;
  const row = (name: string, list: readonly CaseResult[]) =>
    `| ${name} | ${count(list, 'passed')} | ${count(list, 'failed')} | ${count(list, 'not-run')} |`;
  const reasonOf = ({ name, message }: CaseResult) =>
    known.find((each) => name.includes(each.case))?.reason ?? `not explained yet: ${message ?? 'no message'}`;
  const failed = results.filter(({ state }) => state === 'failed');
  return [
    '# Conformance',
    '',
    `${about} Written by \`node scripts/conformance/main.ts FOLDER\` from the run's JUnit reports.`,
    '',
    '| group | passed | failed | not run |',
    '|---|---|---|---|',
    ...groups.map(([name, list = []]) => row(name, list)),
    row('**all**', results),
    '',
    '## Failed',
    '',
    ...(failed.length === 0
      ? ['None.']
      : [
          '| case | reason |',
          '|---|---|',
          ...failed.map((result) => `| ${cell(withoutLabels(result.name))} | ${cell(reasonOf(result))} |`),
        ]),
    '',
  ].join('\n');
}

function withoutLabels(name: string): string {
  return name.replace(/\s*\[(?:Conformance|NodeConformance|LinuxOnly|Slow|Serial|Disruptive)\]/g, '');
}

/** Escapes text for the cell of a table. */
function cell(text: string): string {
  return text.replace(/[|<>\\]/g, (sign) => `\\${sign}`);
}
