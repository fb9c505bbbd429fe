import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fault } from './core/faults/index.ts';
import {
  Accepted,
  diffText,
  findingText,
  junitXml,
  reportJson,
  reportText,
  Search,
  search,
  Session,
  summaryOf,
} from './index.ts';
import type { Sandbox } from './sandbox.ts';
import type { Runner } from './search.ts';
import { baselineOf } from './testing/runs.ts';
import type { Trial } from './trial.ts';

test('search accepts its released options, and returns findings with their released fields', async () => {
  const baseline = baselineOf((run) => run.put('other', 'Database/one'));
  const faults = [1, 2, 3].map(
    (nth): Fault => ({
      type: 'crash',
      at: { action: 'create', resource: 'secrets', object: 'Secret a', fields: '', nth },
    }),
  );
  const { signal } = new AbortController();
  const calls: string[] = [];
  const trial = async (given: unknown, { at }: Fault) => {
    assert.equal(given, baseline);
    const symptoms =
      at.nth === 1 ? [] : [{ type: 'missing', object: 'Service a', message: 'It is missing.' }];
    return { wasInjected: true, symptoms, operatorLog: 'log' } as unknown as Trial;
  };
  const { findings, trials } = await search({
    session: { hastyMs: 2000, trial },
    baseline,
    faults,
    budget: signal,
    signal,
    onTrial: ({ result }) => calls.push(result),
    onFinding: async ({ operatorLog }, number) => void calls.push(`${operatorLog} ${number}`),
  });
  assert.deepEqual(calls, ['passed', 'log 1', 'finding', 'finding']);
  assert.deepEqual(
    trials.map(({ finding }) => finding),
    [undefined, 1, 1],
  );
  assert.equal(findings[0]?.also[0]?.at.nth, 3);
  assert.match(findings.map(findingText).join(), /Same symptom/);
});

const fault: Fault = {
  type: 'crash',
  at: { action: 'create', resource: 'secrets', object: 'Secret a', fields: '', nth: 1 },
};
const missing = [{ type: 'missing', object: 'Service a', message: 'It is missing.' }] as const;
const never = new AbortController().signal;

test('a Session accepts the progress callback in learn, and the baseline in trial', async () => {
  using session = new Session({
    subject: { operator: ['true'], workload: 'true', ignore: [] },
    cluster: { create: () => Promise.reject(new Error('no cluster')) },
    sandbox: {} as Sandbox,
    settleMs: undefined,
    timeoutMs: 1000,
    signal: never,
  });
  const lines: string[] = [];
  await assert.rejects(
    session.learn((line) => lines.push(line)),
    /no cluster/,
  );
  assert.deepEqual(lines, ['Undisturbed run 1 of 3']);
  await assert.rejects(session.trial(fault, 'hasty', never), /baseline runs have not finished/);
  const baseline = baselineOf((run) => run.put('other', 'Database/one'));
  await assert.rejects(session.trial(baseline, fault, 'hasty', never), /no cluster/);
  await assert.rejects(session.trial(baseline, fault, 'hasty', AbortSignal.abort()), { name: 'AbortError' });
});

test('Search.replay counts its attempts, and reports a symptom that appears once', async () => {
  const results = [[], missing, []];
  const session = {
    trial: async () => ({ wasInjected: true, symptoms: results.shift() }),
    evidenceOf: async () => ({}),
  } as unknown as Runner;
  const replaying = new Search({
    sessions: [session],
    faults: [fault],
    generalize: String,
    accepted: new Accepted('', String),
    budget: never,
    deadlineMs: Infinity,
    signal: never,
    onTrial: () => undefined,
    onStep: async () => undefined,
  });
  await replaying.replay(3);
  const { findings, trials } = replaying.result();
  assert.deepEqual(findings[0]?.symptoms, missing);
  assert.deepEqual(trials[0]?.attempts, { failed: 1, passed: 2, withoutVerdict: 0 });
});

test('the report functions accept findings without evidence, and reports without warnings', () => {
  const finding = { fault, symptoms: missing, also: [fault], waitedMs: 0 };
  const trials = [{ fault, result: 'finding', finding: 1, durationMs: 1 }] as const;
  const report = { findings: [finding], trials, notes: [], durationMs: 1 };
  for (const format of [summaryOf, findingText, diffText]) assert.match(format(finding), /It is missing/);
  for (const format of [reportText, reportJson, junitXml]) assert.match(format(report), /It is missing/);
});
