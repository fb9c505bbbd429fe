import assert from 'node:assert/strict';
import { test } from 'node:test';
import { baselineOf, RunBuilder, type Story } from '../testing/runs.ts';
import { compare } from './checks.ts';
import { unusedPatterns } from './ignore.ts';
import type { Request } from './run.ts';
import { normalEventOf } from './wire.ts';

function messagesOf(usual: Story, trial: Story, requests: Request[] = []): string[] {
  const run = { ...trial(new RunBuilder('zzzzz')).build(), requests };
  return compare(baselineOf(usual), run).map(({ message }) => message);
}

const preempted =
  (times: number): Story =>
  (run) =>
    run.put('other', 'Job/low').event('Job/low', 'Preempted', times);

test('repeated Events are a symptom only beyond the margin, whether they are separate objects or one with a count', () => {
  assert.deepEqual(messagesOf(preempted(1), preempted(11)), [
    'Job low got 11 Preempted Events instead of 1.',
  ]);
  assert.deepEqual(messagesOf(preempted(1), preempted(4)), []);
  assert.deepEqual(
    messagesOf(preempted(1), (run) => preempted(4)(run).event('Job/low', 'Preempted')),
    ['Job low got 5 Preempted Events instead of 1.'],
  );
});

test('Events about rejected retries, and reasons that undisturbed runs do not have, are not symptoms', () => {
  const request = {
    verb: 'PUT',
    resource: 'jobs',
    namespace: 'default',
    subresource: '',
    atMs: 1,
    code: 409,
  };
  const conflicts = (name: string) => Array.from({ length: 10 }, () => ({ ...request, name }));
  assert.deepEqual(messagesOf(preempted(1), preempted(11), conflicts('low')), []);
  assert.equal(messagesOf(preempted(1), preempted(11), conflicts('other')).length, 1);
  assert.deepEqual(
    messagesOf(preempted(1), (run) => preempted(1)(run).event('Job/low', 'Retrying', 20)),
    [],
  );
});

test('--ignore events turns off the comparison of Events, without a warning that it matched nothing', () => {
  const run = preempted(11)(new RunBuilder('zzzzz')).build();
  assert.deepEqual(compare(baselineOf(preempted(1), { ignore: ['events'] }), run), []);
  assert.deepEqual(unusedPatterns(['events'], [], run.final), []);
});

const evicted = (times: number, run: RunBuilder) => {
  run.put('other', 'Pod/db-0');
  run.subresource = 'eviction';
  for (let count = 0; count < times; count++) run.delete('operator', 'Pod/db-0').put('other', 'Pod/db-0');
  return run;
};

test('an extra eviction is a symptom, unless the undisturbed runs vary as much', () => {
  const [twice, thrice]: [Story, Story] = [(run) => evicted(2, run), (run) => evicted(3, run)];
  assert.deepEqual(
    messagesOf((run) => evicted(1, run), twice),
    ['Pod db-0 was evicted twice, but once in undisturbed runs.'],
  );
  assert.deepEqual(
    messagesOf((run) => evicted(run.seed === 'aaaaa' ? 1 : 2, run), thrice),
    [],
  );
});

test('Events of both API groups are counted, except Warnings', () => {
  const read = (fields: object) =>
    normalEventOf(Buffer.from(JSON.stringify({ metadata: { name: 'e' }, reason: 'R', ...fields })));
  const expected = { name: 'e', uid: 'u', reason: 'R', count: 3 };
  assert.deepEqual(read({ involvedObject: { uid: 'u' }, count: 3 }), expected);
  assert.deepEqual(read({ regarding: { uid: 'u' }, series: { count: 3 } }), expected);
  assert.equal(read({ involvedObject: { uid: 'u' }, type: 'Warning' }), undefined);
  assert.equal(read({ kind: 'Status' }), undefined);
});
