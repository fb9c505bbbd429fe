import assert from 'node:assert/strict';
import { test } from 'node:test';
import { baselineOf, RunBuilder, type Story } from '../testing/runs.ts';
import { compare, learnBaseline } from './checks.ts';
import { compareRuns } from './evidence.ts';
import type { Fault } from './faults/index.ts';
import { significant, summaryOf } from './findings.ts';
import { signsOfFailure } from './health.ts';
import { diffText, findingText } from './report.ts';
import type { Request, Run } from './run.ts';

/**
 * Builds a run with one request for each of its writes. `others` are additional requests that changed
 * nothing.
 */
function runOf(story: Story, others: Partial<Request>[] = [], seed = 'zzzzz'): Run {
  const run = story(new RunBuilder(seed)).build();
  const own = run.writes.map(({ change }) => {
    const { resource, object, atMs, type } = change;
    return {
      verb: type === 'ADDED' ? 'POST' : 'PUT',
      resource,
      name: object.metadata.name,
      atMs,
      code: 200,
      change,
    };
  });
  const requests = [...own, ...others].map(
    (one) => ({ namespace: 'default', subresource: '', atMs: 99, ...one }) as Request,
  );
  return { ...run, requests };
}

const learned = (story: Story, others: Partial<Request>[] = []) =>
  learnBaseline(
    ['aaaaa', 'bbbbb', 'ccccc'].map((seed) => runOf(story, others, seed)),
    () => false,
  );

function findingOf(usual: Story, trial: Run, type: 'crash' | 'lag' = 'crash', object = 'Secret db-tls') {
  const baseline = learned(usual);
  const run = { ...trial, faultMs: 2.5 };
  const symptoms = significant(compare(baseline, run));
  const fault: Fault = { type, at: { action: 'create', resource: 'secrets', object, fields: '', nth: 1 } };
  const evidence = { ...compareRuns(baseline, run, symptoms), operatorLog: '', workloadLog: '' };
  return { fault, symptoms, also: [], waitedMs: 0, evidence };
}

const withTls: Story = (run) => run.put('other', 'Database/db').put('operator', 'Secret/db-tls');
const withBoth: Story = (run) =>
  withTls(run).put('operator', 'Secret/db-ca', { type: 'Opaque', data: { key: btoa('very secret value') } });

test('the diff shows a missing Secret with its values hidden, and the requests with and without the fault', () => {
  const lists = ['secrets', 'databases'].map((resource) => ({ verb: 'list', resource }));
  const text = diffText(
    findingOf(withBoth, runOf(withTls, [...lists, { verb: 'get', resource: 'secrets', name: 'db-tls' }])),
  );
  const requests = [
    ' UNDISTURBED            WITH THE FAULT',
    ' create Secret db-tls   create Secret db-tls',
    '                      > *** the fault begins ***',
    '                      > list databases, secrets',
    '                      > get Secret db-tls',
    ' create Secret db-ca  <',
  ];
  assert.ok(text.includes(requests.join('\n')), text);
  assert.match(text, /^@@ Secret db-ca\n-# exists at the end\n(-.*\n)*-type: Opaque$/m);
  assert.ok(!text.includes(btoa('very secret value')));
});

test('the diff shows requests that were repeated without effect once, with their count', () => {
  const retry = [
    { verb: 'get', resource: 'secrets', name: 'db-tls' },
    { verb: 'PUT', resource: 'databases', name: 'db', code: 200 },
  ];
  const text = diffText(findingOf(withBoth, runOf(withTls, Array.from({ length: 20 }, () => retry).flat())));
  assert.match(
    text,
    /begins \*+\n +> get Secret db-tls ×20\n +> update Database db \(no change\) ×20\n create Secret db-ca +</,
  );
});

test("a finding's headline lists lost or extra objects before differences in fields", () => {
  const symptoms = [
    {
      type: 'field',
      object: 'Workload *',
      field: 'status.conditions',
      message: 'The operator never updated it.',
    },
    { type: 'recreated', object: 'Pod *', message: 'Pod *: 1 object was created instead of 0.' },
  ] as const;
  assert.deepEqual(significant(symptoms), symptoms.toReversed());
});

test('the headline of a finding is one line; the injected fault and long values are on separate lines', () => {
  const image =
    (name: string): Story =>
    (run) =>
      withTls(run).put('operator', 'Database/db', { spec: { image: name.repeat(50) } });
  const object = `Secret ${'long'.repeat(20)}`;
  assert.deepEqual(findingText(findingOf(image('ab'), runOf(image('cd')), 'crash', object)).split('\n'), [
    'Database db has a different spec.image.',
    `   Fault: Killed after creating ${object}.`,
    '   Database db has a different spec.image:',
    `     undisturbed:    "${'ab'.repeat(50)}"`,
    `     with the fault: "${'cd'.repeat(50)}"`,
  ]);
});

test('a headline shortens a long object name, and keeps the symptom', () => {
  const finding = findingOf(withBoth, runOf(withTls), 'crash', 'Secret db-tls');
  const object = `Secret db-${'x'.repeat(240)}-tls`;
  for (const ending of ['was never created.', 'was deleted and not recreated.']) {
    const headline = summaryOf({
      ...finding,
      symptoms: [{ type: 'missing', object, message: `${object} ${ending}` }],
    });
    assert.equal(headline.replace(/x+…x+/, '…'), `Secret db-…-tls ${ending}`);
    assert.ok(headline.length <= 120);
  }
});

test('a finding for a lagging watch names the request that failed, not the change at which the lag began', () => {
  const run = runOf(withTls, [{ verb: 'POST', resource: 'secrets', name: 'db-tls', code: 409 }]);
  const text = findingText(findingOf(withBoth, run, 'lag', 'Secret lock'));
  assert.match(
    text,
    /The Secret watch lagged behind, and a request failed: create Secret db-tls again: 409\./,
  );
  assert.doesNotMatch(text, /lock/);
});

test('signsOfFailure detects a final error status, a write that keeps failing, and a repeated error in the log', () => {
  const failed = baselineOf((run) => run.put('operator', 'Database/db', { status: { state: 'error' } }));
  assert.deepEqual(signsOfFailure(failed, []), ['Database db ends with status.state "error".']);

  const twice = (code: number) =>
    Array.from({ length: 2 }, () => ({ verb: 'POST', resource: 'pods', name: 'a', code, error: 'denied' }));
  assert.deepEqual(signsOfFailure(learned(withTls, twice(403)), []), [
    'A request keeps failing: create pods a: 403 denied',
  ]);
  assert.deepEqual(signsOfFailure(learned(withTls, twice(409)), []), []);

  const log = (error: string) =>
    [1, 2, 3, 4].map((second) => `12:00:0${second} ERROR Reconciler error id=a${second} ${error}`).join('\n');
  const [broken, conflicts] = [log('no matches for kind'), log('the object has been modified')];
  assert.match(
    signsOfFailure(learned(withTls), [broken, broken, broken]).join(),
    /4 times: .* no matches for kind/,
  );
  assert.deepEqual(signsOfFailure(learned(withTls), [broken, '', broken]), []);
  assert.deepEqual(signsOfFailure(learned(withTls), [conflicts, conflicts, conflicts]), []);
});
