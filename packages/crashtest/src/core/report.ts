/** The result of a crash test as text, JSON and JUnit XML. */
import { plainText } from '@kubelab/inspect/plain-text';
import { idsOf } from './accepted.ts';
import { FAULT_TYPES, type Fault, faultText } from './faults/index.ts';
import { causeOf, type Finding, summaryOf } from './findings.ts';
import { type Loop, loopText } from './loops.ts';
import type { Plan, Shard } from './plan.ts';
import { noTime, type TimeSplit } from './run.ts';
import type { Symptom } from './symptom.ts';
import { counted, durationText } from './words.ts';

const WITHOUT_VERDICT = {
  'not-reached': 'the change at which to inject the fault did not occur',
  inconclusive:
    'the workload did not wait for the operator while the fault was active; use "kubectl wait", for example on status.observedGeneration',
} as const;

export interface TrialResult {
  readonly fault: Fault;
  /** `not-repeated` means that the trial showed a symptom, but rerunning the trial did not reproduce it. */
  result: 'passed' | 'finding' | 'accepted' | 'not-repeated' | 'not-tried' | keyof typeof WITHOUT_VERDICT;
  /**
   * The 1-based number of this trial's finding. `intermittent` is the corresponding number of an intermittent
   * symptom.
   */
  finding?: number | undefined;
  intermittent?: number;
  /**
   * The main symptom. A trial that passed has a `detail` only if it differed from the baseline in nothing but
   * a status message.
   */
  detail?: string | undefined;
  /** Set only for a replay. */
  attempts?: { failed: number; passed: number; withoutVerdict: number };
  durationMs: number;
  /** Where the time of the trial's first run went. */
  split?: TimeSplit;
}

export interface Report {
  readonly findings: readonly Finding[];
  readonly intermittent: readonly Finding[];
  readonly trials: readonly TrialResult[];
  /** The plan's size and steps. Absent in the report of a replay. */
  readonly plan?: Pick<Plan, 'size' | 'steps'> | undefined;
  /** Set only for a replay. `recurred` of the `judged` attempts showed the recorded `symptom`. */
  readonly replay?: {
    readonly symptom: string | undefined;
    readonly recurred: number;
    readonly judged: number;
  };
  /** Set only by `--loops`, which runs no trials. */
  readonly loops?: readonly Loop[];
  readonly shard?: Shard | undefined;
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
  /** Why the test ended early, if it was interrupted or failed. */
  readonly stopped?: string | undefined;
  readonly durationMs: number;
}

const MESSAGE_CHARACTERS_MAX = 120;
const LINES_MAX = 5;

function some(lines: readonly string[]): string[] {
  return lines.length > LINES_MAX + 1
    ? [...lines.slice(0, LINES_MAX), `and ${lines.length - LINES_MAX} more`]
    : [...lines];
}

const indented = (lines: readonly string[]) => lines.map((line) => `  ${line}`);

/** Formats a title followed by its indented items. Returns no lines if there are no items. */
function section(title: string, items: readonly string[]): string[] {
  return items.length === 0 ? [] : [title, ...indented(some(items))];
}

/** Formats a symptom. Long expected and actual values are printed on separate lines. */
function symptomText({ type, message, object, field, expected, actual }: Symptom): string {
  const isLong = message.length > MESSAGE_CHARACTERS_MAX || message.includes('…');
  if (type !== 'field' || !isLong || (expected ?? actual) === undefined) return message;
  const values = [`undisturbed:    ${expected ?? '(not set)'}`, `with the fault: ${actual ?? '(not set)'}`];
  return [
    `${object} has a different ${field}:`,
    ...indented(values).map((line) => plainText(line, 500)),
  ].join('\n');
}

export function findingText(finding: Finding): string {
  const { symptoms, also, waitedMs, upstream, evidence, folder } = finding;
  const [summary, cause] = [summaryOf(finding), causeOf(finding)];
  const failed = evidence.failedWrites.map(({ text }) => text).filter((text) => !cause.includes(text));
  const details = [
    ...(summary.includes(cause) ? [] : [`Fault: ${cause}`]),
    ...some(symptoms.map(symptomText).filter((text) => !summary.includes(text))),
    ...(waitedMs > 0 ? [`The operator had ${durationText(waitedMs)} to recover (--settle).`] : []),
    ...(upstream === undefined ? [] : [`On real Kubernetes: ${upstream}.`]),
    ...section('Requests that only failed with the fault:', failed),
    ...section(
      'Same symptom:',
      also.map(({ fault }) => faultText(fault)),
    ),
    ...(folder === undefined ? [] : [`Objects and requests: ${folder}/diff.txt`]),
  ];
  return [summary, ...details.flatMap((text) => text.split('\n')).map((line) => `   ${line}`)].join('\n');
}

const withResult = ({ trials }: Report, wanted: string) => trials.filter(({ result }) => result === wanted);
const triedCount = (report: Report) => report.trials.length - withResult(report, 'not-tried').length;

/**
 * Formats the summary line. Scripts parse its first sentence, so add any new information after that sentence.
 */
function verdictLine(report: Report): string {
  const { findings, intermittent, trials, plan, shard, loops, durationMs } = report;
  if (loops !== undefined)
    return `${loops.length === 0 ? 'No loops' : counted(loops.length, 'loop')} (${durationText(durationMs)}). No faults were injected.`;
  const [tried, accepted] = [triedCount(report), withResult(report, 'accepted').length];
  if (trials.length === 0 && shard && plan?.size)
    return `Shard ${shard.index}/${shard.count} has none of the plan's ${counted(plan.size, 'trial')}.`;
  if (tried === 0) return `Nothing was tested: 0 of ${counted(trials.length, 'trial')} ran.`;
  const verdict = findings.length === 0 ? 'No findings' : counted(findings.length, 'finding');
  const { failed = 0, passed = 0, withoutVerdict = 0 } = trials[0]?.attempts ?? {};
  return [
    `${verdict} in ${tried} of ${counted(trials.length, 'trial')} (${durationText(durationMs)});`,
    `${withResult(report, 'passed').length} passed.`,
    intermittent.length > 0 && `${counted(intermittent.length, 'intermittent symptom')}.`,
    accepted > 0 && `${counted(accepted, 'trial')} with accepted findings.`,
    plan !== undefined &&
      `${Math.floor((100 * tried) / plan.size)}% of the plan ran${shard ? ` (shard ${shard.index}/${shard.count})` : ''}.`,
    failed + passed > 0 && `The replay failed in ${failed} of ${counted(failed + passed, 'attempt')}.`,
    withoutVerdict > 0 && `${counted(withoutVerdict, 'attempt')} had no verdict.`,
  ]
    .filter((sentence) => sentence !== false)
    .join(' ');
}

/** Formats the first line of a replay's report, which says whether the bug is still there. */
function replayLine({ symptom, recurred, judged }: NonNullable<Report['replay']>): string {
  const of = symptom === undefined ? '.' : `: ${symptom}`;
  if (judged === 0) return `No attempt could check the recorded symptom${of}`;
  const subject = symptom === undefined ? 'A symptom appeared' : 'The recorded symptom came back';
  return `${subject} in ${recurred} of ${counted(judged, 'attempt')}${of}`;
}

/**
 * Returns the mean times of the trials that ran, and the time that one job would need for the whole plan at
 * that rate.
 */
function timingOf({
  trials,
  plan,
}: Report): { trialMs: number; split: TimeSplit; planMs: number } | undefined {
  const splits = trials.flatMap(({ split }) => split ?? []);
  if (plan === undefined || splits.length === 0) return undefined;
  const mean = (part: keyof TimeSplit) =>
    Math.round(splits.reduce((sum, split) => sum + split[part], 0) / splits.length);
  const split = noTime();
  for (const part of Object.keys(split) as (keyof TimeSplit)[]) split[part] = mean(part);
  const trialMs = Object.values(split).reduce((sum, ms) => sum + ms);
  return { trialMs, split, planMs: trialMs * plan.size };
}

function timingLines(report: Report): string[] {
  const timing = timingOf(report);
  if (timing === undefined || triedCount(report) === report.plan?.size) return [];
  const { trialMs, split, planMs } = timing;
  const seconds = (ms: number) => `${(ms / 1000).toFixed(1)} s`;
  return [
    `The whole plan would take about ${durationText(planMs)} with one job.`,
    `A trial took ${seconds(trialMs)} on average: reset ${seconds(split.reset)}, operator start ${seconds(split.operatorStart)}, ` +
      `workload ${seconds(split.workload)}, fault ${seconds(split.fault)}, settling ${seconds(split.settling)}.`,
  ];
}

/** Returns the workload steps for which trials were planned but none ran. */
function untestedSteps({ trials, plan }: Report): string[] {
  const byStep = Map.groupBy(trials, ({ fault }) => plan?.steps.get(fault));
  return [...byStep].flatMap(([step, own]) =>
    step !== undefined && own.every(({ result }) => result === 'not-tried') ? [step] : [],
  );
}

export function reportText(report: Report): string {
  const { findings, intermittent, replay, notes, warnings, stopped } = report;
  const left = withResult(report, 'not-tried');
  const byType = FAULT_TYPES.flatMap((type) => {
    const { length } = left.filter(({ fault }) => fault.type === type);
    return length === 0 ? [] : [`${length} ${type}`];
  });
  const open = Object.entries(WITHOUT_VERDICT).flatMap(([result, why]) => {
    const own = withResult(report, result);
    const lines = own.map(({ fault, detail }) => `${faultText(fault)} ${detail ?? ''}`.trim());
    return section(`No verdict for ${counted(own.length, 'trial')}: ${why}.`, lines);
  });
  const detailsOf = (result: string) => [
    ...new Set(withResult(report, result).flatMap(({ detail }) => detail ?? [])),
  ];
  const why = stopped === undefined ? 'the budget ran out' : 'the test stopped early';
  const lines = [
    ...(replay === undefined ? [] : [`${replayLine(replay)}\n`]),
    ...findings.flatMap((finding, index) => [
      ...(replay !== undefined && index === Math.min(replay.recurred, 1)
        ? ['Other differences that appeared more than once:']
        : []),
      `${index + 1}. ${findingText(finding)}\n`,
    ]),
    ...(report.loops ?? []).map((loop, index) => `${index + 1}. ${loopText(loop)}\n`),
    verdictLine(report),
    ...(stopped === undefined ? [] : [`The test stopped early: ${stopped}`]),
    ...timingLines(report),
    ...warnings.map((warning) => `Warning: ${warning}`),
    ...intermittent.map(
      (one, index) => `Intermittent ${index + 1}, not confirmed by a repeat: ${findingText(one)}`,
    ),
    ...section('Accepted findings:', detailsOf('accepted')),
    ...section('Note: in trials that passed, only a status message differed.', detailsOf('passed')),
    ...open,
    ...(left.length === 0 ? [] : [`Not tried, because ${why}: ${byType.join(', ')}.`]),
    ...section('No trial ran at these steps of the workload:', untestedSteps(report)),
    ...notes.map((note) => `Not tried: ${note}.`),
  ];
  return `${lines.map((line) => plainText(line, 10_000)).join('\n')}\n`;
}

export function reportJson(report: Report): string {
  const { findings, intermittent, trials, plan, shard, notes, warnings, stopped, durationMs } = report;
  const described = (fault: Fault) => ({ ...fault, description: faultText(fault) });
  const jsonOf = (finding: Finding) => ({
    summary: summaryOf(finding),
    ids: idsOf(finding),
    fault: described(finding.fault),
    symptoms: finding.symptoms,
    sameResult: finding.also.map(({ fault }) => described(fault)),
    upstream: finding.upstream,
    folder: finding.folder,
  });
  const json = {
    findings: findings.map(jsonOf),
    intermittent: intermittent.map(jsonOf),
    trials: trials.map(({ split: _, ...trial }) => ({ ...trial, fault: described(trial.fault) })),
    coverage: plan && {
      planned: plan.size,
      tried: triedCount(report),
      shard,
      untestedSteps: untestedSteps(report),
      timing: timingOf(report),
    },
    replay: report.replay,
    loops: report.loops?.map((loop) => ({ summary: loopText(loop), ...loop })),
    notApplicable: notes,
    warnings,
    stopped,
    durationMs,
  };
  return `${JSON.stringify(json, undefined, 2)}\n`;
}

/**
 * Formats the expected and actual state in the style of a unified diff, followed by the requests and the
 * objects.
 */
export function diffText({ symptoms, evidence }: Finding): string {
  const hunks = symptoms.map(({ type, message, field, expected, actual }) => {
    const label = type === 'recreated' || type === 'repeated' ? 'times' : (field ?? 'count');
    const sides = [
      expected !== undefined && `-${label}: ${expected}`,
      actual !== undefined && `+${label}: ${actual}`,
    ];
    return [`@@ ${message}`, ...sides.filter((side) => side !== false)].join('\n');
  });
  return `--- undisturbed\n+++ with the fault\n${hunks.join('\n')}\n\n${evidence.comparison}\n`;
}

/**
 * Formats the report as JUnit XML, with one test case per trial. A trial without a verdict is marked as
 * skipped, not passed. If the crash test stopped early, the XML also contains an error.
 */
export function junitXml(
  report: Pick<Report, 'findings' | 'intermittent' | 'trials' | 'loops' | 'stopped' | 'durationMs'>,
): string {
  const { findings, intermittent, trials, loops, stopped, durationMs } = report;
  const xml = (text: string) => plainText(text).replace(/[&<>"]/g, (sign) => `&#${sign.charCodeAt(0)};`);
  const cases = trials.map((trial) => {
    const { fault, result } = trial;
    const [finding, once] = [findings[(trial.finding ?? 0) - 1], intermittent[(trial.intermittent ?? 0) - 1]];
    const skipped =
      once === undefined
        ? `<skipped message="${result}"/>`
        : `<skipped message="${result}: intermittent. ${xml(summaryOf(once))}"/><system-out>${xml(findingText(once))}</system-out>`;
    const inner =
      finding === undefined
        ? skipped
        : `<failure message="${xml(summaryOf(finding))}">${xml(findingText(finding))}</failure>`;
    const head = `<testcase classname="crashtest.${fault.type}" name="${xml(faultText(fault))}" time="${trial.durationMs / 1000}"`;
    return result === 'passed' ? `    ${head}/>` : `    ${head}>${inner}</testcase>`;
  });
  if (loops !== undefined) {
    const failed = loops.map((loop) => `<failure message="${xml(loopText(loop))}"/>`).join('');
    cases.push(
      `    <testcase classname="crashtest.loops" name="The operator stops writing.">${failed}</testcase>`,
    );
  }
  if (stopped !== undefined)
    cases.push(
      `    <testcase classname="crashtest" name="The test ran to its end."><error message="${xml(stopped)}"/></testcase>`,
    );
  const failures = trials.filter(({ result }) => result === 'finding').length + (loops?.length ? 1 : 0);
  const skipped = trials.filter(({ result }) => result !== 'finding' && result !== 'passed').length;
  const counts = `tests="${cases.length}" failures="${failures}" skipped="${skipped}" time="${durationMs / 1000}"`;
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    '<testsuites>',
    `  <testsuite name="kubelab crashtest" ${counts} errors="${stopped === undefined ? 0 : 1}">`,
    ...cases,
    '  </testsuite>',
    '</testsuites>',
    '',
  ].join('\n');
}
