import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Symptom } from './core/checks.ts';
import type { Fault } from './core/faults/index.ts';
import { parseReplay, replayText } from './core/replay-file.ts';
import { junitXml, reportText } from './core/report.ts';
import { search } from './search.ts';
import { baselineOf } from './testing/runs.ts';
import type { Trial } from './trial.ts';

const crash = (object: string): Fault => ({
  type: 'crash',
  at: { action: 'create', resource: 'secrets', object, fields: '', nth: 1 },
});
const missing = (object: string): Partial<Trial> => {
  const symptom: Symptom = { type: 'missing', object, message: `${object} was never created.` };
  return { symptoms: [symptom] };
};

/** The budget ends when the prepared trials are used up. */
async function searched(faults: readonly Fault[], trials: Partial<Trial>[]) {
  const budget = new AbortController();
  const trial = (_baseline: unknown, _fault: unknown, _how: unknown, signal: AbortSignal) => {
    if (trials.length === 0) budget.abort();
    if (signal.aborted) return Promise.reject(signal.reason as Error);
    return Promise.resolve({
      wasInjected: true,
      symptoms: [],
      waitedMs: 0,
      longestSilenceMs: 0,
      ...trials.shift(),
    } as Trial);
  };
  const result = await search({
    session: { trial, hastyMs: 2000 },
    baseline: baselineOf((run) => run.put('other', 'Database/one').put('other', 'Database/two')),
    faults,
    budget: budget.signal,
    signal: new AbortController().signal,
    onTrial: () => undefined,
    onFinding: () => Promise.resolve(),
  });
  return { ...result, notes: [], durationMs: 0, results: result.trials.map(({ result }) => result) };
}

test('FIND-1 a symptom that does not repeat, or that resolves over time, is not a finding', async () => {
  const faults = [crash('Secret a')];
  assert.deepEqual((await searched(faults, [missing('Secret b'), {}, missing('Secret c')])).results, [
    'not-repeated',
  ]);
  assert.deepEqual((await searched(faults, [missing('Secret b'), { longestSilenceMs: 5000 }])).results, [
    'passed',
  ]);
  assert.deepEqual((await searched(faults, [missing('Secret b'), {}, missing('Secret b')])).results, [
    'finding',
  ]);
});

test('one bug that affects two objects is one finding, and a different bug is a separate finding', async () => {
  const { findings } = await searched(
    ['Secret one-tls', 'Secret two-tls', 'Secret one-key'].map(crash),
    ['Secret one-ca', 'Secret one-ca', 'Secret two-ca', 'Secret one-pin', 'Secret one-pin'].map(missing),
  );
  assert.deepEqual(
    findings.map(({ also }) => also.length),
    [1, 0],
  );
});

test('the report never counts a trial without a verdict as passed', async () => {
  const report = await searched(['Secret <a>', 'Secret b', 'Secret c', 'Secret d'].map(crash), [
    missing('Secret x'),
    missing('Secret x'),
    { wasInjected: false },
    {},
  ]);
  assert.equal(
    reportText(report),
    [
      '1. Killed after creating Secret <a>. Secret x was never created.\n',
      '1 finding in 3 of 4 trials (0 s); 1 passed.',
      'No verdict for 1 trial: the change at which to inject the fault did not occur.',
      '  Killed after creating Secret b.',
      'Not tried, because the budget ran out: 1 crash.\n',
    ].join('\n'),
  );
  assert.match(
    junitXml(report),
    /tests="4" failures="1" skipped="2"[^]*name="Killed after creating Secret &#60;a&#62;."/,
  );
});

test('a replay file of format 1 is read, and any other file is rejected with the reason', () => {
  const text = replayText(
    { operator: ['./manager'], workload: 'true', ignore: [], options: {}, fault: crash('Secret a') },
    '',
  );
  assert.deepEqual(parseReplay(text).fault, crash('Secret a'));
  assert.throws(() => parseReplay(text.replace('"format": 1', '"format": 2')), /it has format 2/);
  assert.throws(() => parseReplay(text.replace('"crash"', '"flood"')), /its fault is missing or invalid/);
  assert.throws(() => parseReplay(text.replace('"true"', '1')), /its commands or options/);
  for (const other of ['', 'null', '[]', '{}']) assert.throws(() => parseReplay(other), /not a replay.json/);
});
