/** The result of a crash test as text, JSON and JUnit XML. */
import { plainText } from '@kubelab/inspect/plain-text';
import { type Fault, FAULT_TYPES, faultText } from './faults/index.ts';
import { type Finding, summaryOf } from './findings.ts';
import { counted, durationText } from './words.ts';

const WITHOUT_VERDICT = {
  'not-reached': 'the change at which to inject the fault did not occur',
  inconclusive:
    'the workload failed while the fault was still active; make it wait for the operator, as with "kubectl wait"',
  'not-repeated': 'a difference appeared once, but did not repeat',
} as const;

export interface TrialResult {
  readonly fault: Fault;
  readonly result: 'passed' | 'finding' | 'not-tried' | keyof typeof WITHOUT_VERDICT;
  /** The number of the finding, from 1. */
  readonly finding?: number;
  readonly detail?: string | undefined;
  readonly durationMs: number;
}

export interface Report {
  readonly findings: readonly Finding[];
  readonly trials: readonly TrialResult[];
  readonly notes: readonly string[];
  readonly durationMs: number;
}

const LINES_MAX = 5;

function some(lines: readonly string[]): string[] {
  return lines.length > LINES_MAX + 1
    ? [...lines.slice(0, LINES_MAX), `and ${lines.length - LINES_MAX} more`]
    : [...lines];
}

export function findingText(finding: Finding): string {
  const { symptoms, also, waitedMs, upstream } = finding;
  const details = [
    ...some(symptoms.slice(1).map(({ message }) => message)),
    ...(waitedMs > 0 ? [`The operator had ${durationText(waitedMs)} to recover (--settle).`] : []),
    ...(upstream === undefined ? [] : [`On real Kubernetes: ${upstream}.`]),
    ...(also.length === 0 ? [] : ['Same symptom:', ...some(also.map(faultText)).map((line) => `  ${line}`)]),
  ];
  return [summaryOf(finding), ...details.map((line) => `   ${line}`)].join('\n');
}

export function reportText({ findings, trials, notes, durationMs }: Report): string {
  const withResult = (wanted: TrialResult['result']) => trials.filter(({ result }) => result === wanted);
  const left = withResult('not-tried');
  const byType = FAULT_TYPES.flatMap((type) => {
    const { length } = left.filter(({ fault }) => fault.type === type);
    return length === 0 ? [] : [`${length} ${type}`];
  });
  const open = Object.entries(WITHOUT_VERDICT).flatMap(([result, why]) => {
    const own = withResult(result as TrialResult['result']);
    const lines = some(own.map(({ fault, detail }) => `${faultText(fault)} ${detail ?? ''}`.trim()));
    return own.length === 0
      ? []
      : [`No verdict for ${counted(own.length, 'trial')}: ${why}.`, ...lines.map((line) => `  ${line}`)];
  });
  const tried = trials.length - left.length;
  const passed = withResult('passed').length;
  const verdict = findings.length === 0 ? 'No findings' : counted(findings.length, 'finding');
  const lines = [
    ...findings.map((finding, index) => `${index + 1}. ${findingText(finding)}\n`),
    tried === 0
      ? `Nothing was tested: 0 of ${counted(trials.length, 'trial')} ran.`
      : `${verdict} in ${tried} of ${counted(trials.length, 'trial')} (${durationText(durationMs)}); ${passed} passed.`,
    ...open,
    ...(left.length === 0 ? [] : [`Not tried, because the budget ran out: ${byType.join(', ')}.`]),
    ...notes.map((note) => `Not tried: ${note}.`),
  ];
  return `${lines.map((line) => plainText(line)).join('\n')}\n`;
}

export function reportJson({ findings, trials, notes, durationMs }: Report): string {
  const described = (fault: Fault) => ({ ...fault, description: faultText(fault) });
  const report = {
    findings: findings.map((finding) => ({
      summary: summaryOf(finding),
      fault: described(finding.fault),
      symptoms: finding.symptoms,
      sameResult: finding.also.map(described),
      upstream: finding.upstream,
    })),
    trials: trials.map((trial) => ({ ...trial, fault: described(trial.fault) })),
    notApplicable: notes,
    durationMs,
  };
  return `${JSON.stringify(report, undefined, 2)}\n`;
}

/** The expected and the actual state, in the style of a unified diff. */
export function diffText({ symptoms }: Finding): string {
  const hunks = symptoms.map(({ type, message, field, expected, actual }) => {
    const label = field ?? (type === 'recreated' ? 'times' : 'count');
    const sides = [
      expected !== undefined && `-${label}: ${expected}`,
      actual !== undefined && `+${label}: ${actual}`,
    ];
    return [`@@ ${message}`, ...sides.filter((side) => side !== false)].join('\n');
  });
  return `--- undisturbed\n+++ with the fault\n${hunks.join('\n')}\n`;
}

/** One test case for each trial. A trial without a verdict is skipped, not passed. */
export function junitXml({ findings, trials, durationMs }: Report): string {
  const xml = (text: string) => plainText(text).replace(/[&<>"]/g, (sign) => `&#${sign.charCodeAt(0)};`);
  const cases = trials.map(({ fault, result, finding: number = 0, durationMs: ms }) => {
    const finding = findings[number - 1];
    const inner =
      finding === undefined
        ? `<skipped message="${result}"/>`
        : `<failure message="${xml(summaryOf(finding))}">${xml(findingText(finding))}</failure>`;
    const head = `<testcase classname="crashtest.${fault.type}" name="${xml(faultText(fault))}" time="${ms / 1000}"`;
    return result === 'passed' ? `    ${head}/>` : `    ${head}>${inner}</testcase>`;
  });
  const failures = trials.filter(({ result }) => result === 'finding').length;
  const skipped = trials.filter(({ result }) => result !== 'finding' && result !== 'passed').length;
  const counts = `tests="${trials.length}" failures="${failures}" skipped="${skipped}" time="${durationMs / 1000}"`;
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    '<testsuites>',
    `  <testsuite name="kubelab crashtest" ${counts}>`,
    ...cases,
    '  </testsuite>',
    '</testsuites>',
    '',
  ].join('\n');
}
