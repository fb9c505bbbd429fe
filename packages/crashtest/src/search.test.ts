import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realClock } from '@kubelab/component-base';
import { Accepted, acceptText } from './core/accepted.ts';
import type { Fault } from './core/faults/index.ts';
import type { Finding } from './core/findings.ts';
import { parseReplay, type Recorded, replayText } from './core/replay-file.ts';
import { junitXml, reportJson, reportText } from './core/report.ts';
import type { Symptom } from './core/symptom.ts';
import { Replayer } from './replay.ts';
import { Search } from './search.ts';
import { baselineOf } from './testing/runs.ts';
import type { Trial } from './trial.ts';

const crash = (object: string): Fault => ({
  type: 'crash',
  at: { action: 'create', resource: 'secrets', object, fields: '', nth: 1 },
});
const missing = (...objects: string[]): Partial<Trial> => ({
  symptoms: objects.map((object) => ({ type: 'missing', object, message: `${object} was never created.` })),
});
const [A, B, C] = [crash('Secret a'), crash('Secret b'), crash('Secret c')];
const { generalize } = baselineOf((run) => run.put('other', 'Database/one').put('other', 'Database/two'));

interface Options {
  readonly accepted?: string;
  readonly attempts?: number;
  readonly recorded?: Recorded;
  readonly jobs?: number;
  /** The estimated time to confirm one symptom. The total time budget is one hour. */
  readonly repeatMs?: number;
  readonly late?: string;
}

/**
 * Runs a search whose trials return the results in `runs`, in order. The entry `budget` simulates the end of
 * the time budget, and the entry `interrupt` simulates an interruption by the user.
 */
async function searched(
  faults: readonly Fault[],
  runs: (Partial<Trial> | 'budget' | 'interrupt')[],
  options: Options = {},
) {
  const controllers = { budget: new AbortController(), interrupt: new AbortController() };
  const order: string[] = [];
  const sessionOf = (job: number) => ({
    hastyMs: 2000,
    isLate: ({ object }: Symptom) => object !== undefined && object === options.late,
    repeatMs: (firstMs: readonly number[]) => firstMs.length * (options.repeatMs ?? 0),
    evidenceOf: async ({ operatorLog }: Trial) => ({
      comparison: '',
      failedWrites: [],
      operatorLog,
      workloadLog: '',
    }),
    async trial(fault: Fault, how: string, signal: AbortSignal) {
      if (typeof runs[0] === 'string') controllers[runs.shift() as 'budget' | 'interrupt'].abort();
      signal.throwIfAborted();
      order.push(`${how} ${fault.at.object.slice('Secret '.length)}${job > 0 ? ` in ${job}` : ''}`);
      const usual = {
        wasInjected: true,
        symptoms: [],
        waitedMs: 0,
        longestSilenceMs: 0,
        operatorLog: `run ${order.length}`,
      };
      return { ...usual, ...(runs.shift() as Partial<Trial>) } as Trial;
    },
  });
  const sessions = Array.from({ length: options.jobs ?? 1 }, (_, job) => sessionOf(job));
  const common = {
    generalize,
    accepted: new Accepted(options.accepted ?? '', generalize),
    budget: controllers.budget.signal,
    deadlineMs: realClock.monotonic() + 3_600_000,
    signal: controllers.interrupt.signal,
    onTrial: () => undefined,
    onStep: () => Promise.resolve(),
  };
  const { attempts, recorded = {} } = options;
  const search =
    attempts === undefined
      ? new Search({ ...common, sessions, faults })
      : new Replayer({ ...common, session: sessionOf(0), fault: A, recorded, attempts });
  const stopped = await search.run().then(
    () => undefined,
    (error: unknown) => (assert.equal(error, controllers.interrupt.signal.reason), 'interrupted'),
  );
  const result: ReturnType<Replayer['result']> = search.result();
  const steps = new Map(faults.map((fault) => [fault, `the step before ${fault.at.object}`]));
  const plan = options.attempts === undefined ? { size: faults.length, steps } : undefined;
  const results = result.trials.map(({ result }) => result);
  return {
    ...result,
    plan,
    stopped,
    notes: [],
    warnings: [],
    durationMs: 0,
    results,
    order,
  };
}

test('FIND-1 a failure is not reported as a finding if it does not reproduce, or disappears after a longer wait', async () => {
  const resultsOf = async (runs: Partial<Trial>[], options?: Options) =>
    (await searched([A], runs, options)).results;
  assert.deepEqual(await resultsOf([missing('Secret b'), {}, missing('Secret c')]), ['not-repeated']);
  assert.deepEqual(await resultsOf([missing('Secret b'), { longestSilenceMs: 5000 }]), ['passed']);
  assert.deepEqual(await resultsOf([missing('Secret b')], { late: 'Secret b' }), ['passed']);
  assert.deepEqual(await resultsOf([missing('Secret b'), {}, missing('Secret b')]), ['finding']);
});

test('the symptom "pod created twice" is not blamed on a slow operator, even if the trial\'s rerun was slow', async () => {
  const symptoms = [{ type: 'recreated', object: 'Pod a', message: 'Pod a was created twice.' } as const];
  assert.deepEqual((await searched([A], [{ symptoms }, { longestSilenceMs: 5000 }])).results, [
    'not-repeated',
  ]);
});

test("a failure that first occurs in a rerun is reported as intermittent, with that run's log", async () => {
  const { intermittent } = await searched(
    [A],
    [missing('Secret x'), missing('Secret y'), { longestSilenceMs: 5000 }],
  );
  assert.deepEqual(
    intermittent.map(({ evidence }) => evidence.operatorLog),
    ['run 1', 'run 2'],
  );
});

test('one bug that affects two objects is one finding, and a different bug is a separate finding', async () => {
  const { findings, order } = await searched(
    ['Secret one-tls', 'Secret two-tls', 'Secret one-key'].map(crash),
    ['Secret one-ca', 'Secret one-ca', 'Secret two-ca', 'Secret one-pin', 'Secret one-pin'].map((id) =>
      missing(id),
    ),
  );
  assert.deepEqual(
    findings.map(({ also }) => also.length),
    [1, 0],
  );
  assert.deepEqual(order, [
    'hasty one-tls',
    'patient one-tls',
    'hasty two-tls',
    'hasty one-key',
    'patient one-key',
  ]);
});

test('a failed trial is rerun before new trials start, even if that exceeds the time budget', async () => {
  const bug = missing('Secret x');
  assert.deepEqual((await searched([A, B], [bug, bug])).order, ['hasty a', 'patient a', 'hasty b']);
  assert.deepEqual((await searched([A, B], [bug, 'budget', bug])).results, ['finding', 'not-tried']);
});

test('a failure that does not reproduce at once is rerun after the other trials, or earlier if time is short', async () => {
  const runs = () => [missing('Secret x'), {}, missing('Secret x')];
  assert.deepEqual((await searched([A, B], [missing('Secret x')])).order, [
    'hasty a',
    'patient a',
    'hasty b',
    'patient a',
    'patient a',
  ]);
  const { order, results } = await searched([A, B], runs(), { repeatMs: 2_000_000 });
  assert.deepEqual(order, ['hasty a', 'patient a', 'patient a', 'hasty b']);
  assert.deepEqual(results, ['finding', 'passed']);
});

test('a repeated action is confirmed without the long waits', async () => {
  const run: Partial<Trial> = {
    symptoms: [{ type: 'repeated', object: 'Job a', field: 'Stopped', message: '' }],
  };
  const { order, results } = await searched([A], [run, run]);
  assert.deepEqual([order, results], [['hasty a', 'hasty a'], ['finding']]);
});

test('the summary of an incomplete search says how long the whole plan would take', async () => {
  const split = { reset: 1000, operatorStart: 2000, workload: 20_000, fault: 500, settling: 1500 };
  assert.match(
    reportText(await searched([A, B, C], [{ split }, 'budget'])),
    /^The whole plan would take about 75 s with one job\.\nA trial took 25\.0 s on average: reset 1\.0 s, operator start 2\.0 s, /m,
  );
});

test('a missing object is still reported if the rerun of the trial shows only a flapping condition', async () => {
  const flap = { type: 'condition', object: 'Queue q', message: 'A condition flapped.' } as const;
  const both = { symptoms: [flap, ...(missing('Secret x').symptoms ?? [])] };
  const objectsOf = (found: readonly Finding[]) =>
    found.map(({ symptoms }) => symptoms.map(({ object }) => object));
  const confirmed = await searched([A], [both, { symptoms: [flap] }, { symptoms: [flap] }, both]);
  assert.deepEqual(objectsOf(confirmed.findings), [['Queue q'], ['Secret x']]);
  assert.deepEqual([confirmed.results, confirmed.intermittent], [['finding'], []]);
  const once = await searched([A], [both, { symptoms: [flap] }]);
  assert.deepEqual(objectsOf(once.intermittent), [['Secret x']]);
  assert.match(reportText(once), /1 finding .* 1 intermittent symptom/);
  const healed = await searched([A], [both, { symptoms: [flap], longestSilenceMs: 5000 }]);
  assert.deepEqual([healed.order.length, healed.intermittent], [2, []]);
});

test('trials are divided among parallel jobs, and a bug that two jobs hit is reported once', async () => {
  const bug = missing('Secret x');
  const { order, findings, results } = await searched([A, B], [bug, bug, bug, bug], { jobs: 2 });
  assert.deepEqual(order.slice(0, 2), ['hasty a', 'hasty b in 1']);
  assert.deepEqual([findings.length, results], [1, ['finding', 'finding']]);
});

test('the report lists what was not covered, and never counts an inconclusive trial as passed', async () => {
  const report = await searched(['Secret <a>', 'Secret b', 'Secret c', 'Secret d'].map(crash), [
    missing('Secret x'),
    missing('Secret x'),
    { wasInjected: false },
    {},
    'budget',
  ]);
  assert.equal(
    reportText(report),
    [
      '1. Killed after creating Secret <a>. Secret x was never created.\n',
      '1 finding in 3 of 4 trials (0 s); 1 passed. 75% of the plan ran.',
      'No verdict for 1 trial: the change at which to inject the fault did not occur.',
      '  Killed after creating Secret b.',
      'Not tried, because the budget ran out: 1 crash.',
      'No trial ran at these steps of the workload:',
      '  the step before Secret d\n',
    ].join('\n'),
  );
  assert.match(
    junitXml(report),
    /tests="4" failures="1" skipped="2"[^]*name="Killed after creating Secret &#60;a&#62;."/,
  );
});

test("an intermittent symptom is reported with the evidence from its run, and is counted in the report's summary line", async () => {
  const report = await searched([A, B, C], [{}, missing('Secret x'), {}, missing('Secret x')]);
  assert.match(
    reportText(report),
    /^No findings in 3 of 3 trials \(0 s\); 1 passed\. 1 intermittent symptom\. 100% /,
  );
  assert.deepEqual(
    report.intermittent.map(({ evidence, also }) => [evidence.operatorLog, also.length]),
    [['run 2', 1]],
  );
  assert.match(
    junitXml(report),
    /intermittent\. Killed after creating Secret b\. Secret x was never created\./,
  );
  assert.match(
    reportJson(report),
    /"intermittent": \[\n {4}\{\n {6}"summary": "Killed after creating Secret b/,
  );
});

test('an interrupted search still has a result, including the symptoms that were not confirmed yet', async () => {
  const report = await searched([A, B, C], [missing('Secret x'), {}, {}, 'interrupt']);
  assert.match(
    reportText(report),
    /^No findings in 2 of 3 .* 1 intermittent symptom\..*\nThe test stopped early: interrupted\n/,
  );
  assert.match(junitXml(report), /errors="1"[^]*<error message="interrupted"/);
});

test('a replay makes several attempts, and reports a finding if any of them reproduces the failure', async () => {
  const once = await searched([A], [{}, {}, missing('Secret x'), { wasInjected: false }], { attempts: 5 });
  assert.match(
    reportText(once),
    /^1 finding in 1 of 1 trial .* The replay failed in 1 of 4 attempts\. 1 attempt had no verdict\.$/m,
  );
  const never = await searched([A], [], { attempts: 5 });
  assert.match(
    reportText(never),
    /^No findings in 1 of 1 trial .*; 1 passed\. The replay failed in 0 of 5 attempts\.$/m,
  );
});

const RECORDED = { symptom: missing('Secret x').symptoms?.[0] };
const replayed = (runs: Partial<Trial>[], recorded: Recorded = RECORDED, accepted = '') =>
  searched([A], runs, { attempts: 5, recorded, accepted });

test('the first line of a replay says how often the recorded symptom came back', async () => {
  const report = await replayed([missing('Secret y', 'Secret x'), {}, missing('Secret x')]);
  assert.match(
    reportText(report),
    /^The recorded symptom came back in 2 of 5 attempts: Secret x was never created\.\n\n1\. Killed .* Secret x was/,
  );
  const unreached = await replayed(Array.from({ length: 5 }, () => ({ wasInjected: false })));
  assert.match(reportText(unreached), /^No attempt could check the recorded symptom: /);
  assert.deepEqual(unreached.results, ['not-reached']);
  const accepted = await replayed([missing('Secret x')], RECORDED, 'missing Secret x');
  assert.match(reportText(accepted), /^The recorded symptom came back in 1 of 5/);
  assert.deepEqual(accepted.results, ['accepted']);
});

test('FIND-1 a replay lists other differences apart, and fails only if one of them repeats', async () => {
  const once = await replayed([missing('Secret y'), {}, missing('Secret z')]);
  assert.deepEqual([once.results, once.findings, once.intermittent.length], [['passed'], [], 2]);
  assert.match(
    reportText(once),
    /^The recorded symptom came back in 0 of 5 attempts[^]*The replay failed in 0 of 5/,
  );
  const twice = await replayed([missing('Secret z', 'Secret y'), {}, missing('Secret y')]);
  assert.deepEqual(twice.results, ['finding']);
  assert.match(
    reportText(twice),
    /came back in 0 of 5 .*\n\nOther differences that appeared more than once:\n1\. Killed .* Secret y was never created\.\n\n1 finding .* failed in 2 of 5/,
  );
});

test('a replay file without a symptom is judged by its summary', async () => {
  const count = async (summary: string, run: Partial<Trial>) =>
    (await replayed([run], { summary })).replay?.recurred;
  const summary = 'Killed after creating Secret y. Secret x was never created.';
  assert.deepEqual(
    [await count(summary, missing('Secret x')), await count(summary, missing('Secret y'))],
    [1, 0],
  );
  const phase: Partial<Trial> = {
    symptoms: [
      {
        type: 'field',
        object: 'Job a',
        field: 'status.phase',
        message: 'Job a has status.phase "A" instead of "B".',
      },
    ],
  };
  assert.equal(await count('Restarted after the workload. Job a has a different status.phase.', phase), 1);
  assert.equal(await count('Job a has status.pha…', phase), 1);
  assert.equal(await count('Restarted after the workload. Job a has no status.ready.', phase), 0);
});

test('an accepted finding also matches with another fault or object name, but does not hide a new failure', async () => {
  const bug = missing('Secret one-ca');
  const accepted = `${acceptText((await searched([A], [bug, bug])).findings[0] as Finding)}\r\nextra Pod fixed\r\n`;
  const worse = missing('Secret one-ca', 'Secret one-key');
  const report = await searched([B, C], [missing('Secret two-ca'), worse, worse], { accepted });
  assert.deepEqual(report.results, ['accepted', 'finding']);
  assert.match(
    reportText(report),
    /^1\. Killed after creating Secret c\. Secret one-key was never created\./,
  );
  assert.match(reportText(report), /1 trial with accepted findings\./);
});

test('an accept-list entry does not hide an intermittent failure or an invariant violation in the same trial', async () => {
  const [known, accepted] = [missing('Secret x'), 'missing Secret x'];
  const once = await searched([A], [missing('Secret x', 'Secret y'), known, known, known], { accepted });
  assert.deepEqual(
    once.intermittent.map(({ symptoms }) => symptoms[0]?.object),
    ['Secret y'],
  );
  const symptoms = [...(known.symptoms ?? []), { type: 'invariant', field: 'false', message: '' } as const];
  assert.deepEqual((await searched([A], [{ symptoms }, { symptoms }], { accepted })).results, ['finding']);
});

test('an accept-list entry for one operator panic does not match a different panic', async () => {
  const exit = (output: string) => ({
    symptoms: [
      { type: 'operator-exited', message: `The operator exited with code 2. Its output: ${output}` } as const,
    ],
  });
  const known = exit('panic: index out of range [3]');
  const accepted = acceptText((await searched([A], [known, known])).findings[0] as Finding);
  const runs = [exit('panic: index out of range [7]'), exit('panic: nil map'), exit('panic: nil map')];
  assert.deepEqual((await searched([A, B], runs, { accepted })).results, ['accepted', 'finding']);
});

test('a trial passes with a note if only the text of a status message differs', async () => {
  const field = (name: string, actual: string) => ({
    symptoms: [
      {
        type: 'field',
        object: 'Database one',
        field: name,
        actual,
        message: `Database one has another ${name}.`,
      } as const,
    ],
  });
  const phase = field('status.phase', '"Not ready"');
  const report = await searched([A, B], [field('status.message[]', '"Error: no match"'), phase, phase]);
  assert.deepEqual(report.results, ['passed', 'finding']);
  assert.match(
    reportText(report),
    /only a status message differed\.\n {2}Database one has another status\.message/,
  );
});

test('parseReplay accepts format 1, and explains why it rejects any other file', () => {
  const text = replayText(
    { operator: ['./manager'], workload: 'true', ignore: [], options: {}, fault: crash('Secret a') },
    '',
  );
  assert.deepEqual(parseReplay(text).fault, crash('Secret a'));
  assert.throws(() => parseReplay(text.replace('"format": 1', '"format": 2')), /it has format 2/);
  assert.throws(
    () => parseReplay(text.replace('"crash"', '"flood"')),
    /its "fault" field is missing or invalid/,
  );
  assert.throws(() => parseReplay(text.replace('"summary"', '"symptom"')), /"symptom" field is invalid/);
  assert.throws(() => parseReplay(text.replace('"true"', '1')), /its commands or options/);
  for (const other of ['', 'null', '[]', '{}']) assert.throws(() => parseReplay(other), /not a replay.json/);
});

test('a trial is not repeated for a difference that is known to appear without a fault', async () => {
  const runs = [missing('Secret late'), missing('Secret late', 'Secret b'), missing('Secret b')];
  const { order, results } = await searched([A, B], runs, { late: 'Secret late' });
  assert.deepEqual(order, ['hasty a', 'hasty b', 'patient b']);
  assert.deepEqual(results, ['passed', 'finding']);
});

test('a violated invariant is a finding even if it also occurs without a fault', async () => {
  const run: Partial<Trial> = { symptoms: [{ type: 'invariant', object: 'Secret a', message: 'Violated.' }] };
  assert.deepEqual((await searched([A], [run, run], { late: 'Secret a' })).results, ['finding']);
});
