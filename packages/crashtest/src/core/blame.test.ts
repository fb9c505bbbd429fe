import assert from 'node:assert/strict';
import { test } from 'node:test';
import { baselineOf, RunBuilder, type Story } from '../testing/runs.ts';
import { sinceFault, workloadRace } from './blame.ts';
import type { Moment } from './run.ts';

const SECRET: Moment = { action: 'create', resource: 'secrets', object: 'Secret a', fields: '', nth: 1 };
const runOf = (story: Story, faultMs: number) => ({ ...story(new RunBuilder('zzzzz')).build(), faultMs });
const messagesOf = (usual: Story, trial: Story, faultMs: number, at?: Moment) =>
  sinceFault(baselineOf(usual), runOf(trial, faultMs), at).map(({ message }) => message);
const counting =
  (count: number): Story =>
  (run) =>
    run.put('other', 'Job/j').put('operator', 'Job/j', { status: { count } }).put('operator', 'Secret/a');

test('FIND-2 a value that was written before the fault is not a symptom, but one that was written after it is', () => {
  assert.deepEqual(messagesOf(counting(1), counting(2), 3), []);
  assert.deepEqual(messagesOf(counting(1), counting(2), 3, SECRET), []);
  const later: Story = (run) => counting(1)(run).put('operator', 'Job/j', { status: { count: 2 } });
  assert.deepEqual(messagesOf(counting(1), later, 3), ['Job j has status.count 2 instead of 1.']);
});

test('FIND-2 an old value is a symptom if the fault may have prevented its replacement', () => {
  const after: Story = (run) => counting(5)(run).put('operator', 'Job/j', { status: { count: 1 } });
  assert.equal(messagesOf(after, counting(2), 3, SECRET).length, 1);
  // Another worker replaced the value just before the undisturbed runs reached the fault's moment.
  const concurrent: Story = (run) =>
    run
      .put('other', 'Job/j')
      .put('operator', 'Job/j', { status: { count: 2 } })
      .put('operator', 'Job/j', { status: { count: 1 } })
      .put('operator', 'Secret/a');
  assert.equal(messagesOf(concurrent, counting(2), 3, SECRET).length, 1);
  const withSecond: Story = (run) => counting(1)(run).put('operator', 'Secret/b');
  assert.deepEqual(messagesOf(withSecond, counting(1), 3, SECRET), ['Secret b was never created.']);
});

test('FIND-2 an action that was repeated before the fault is not a symptom', () => {
  const twice: Story = (run) => counting(1)(run).delete('operator', 'Secret/a').put('operator', 'Secret/a');
  assert.deepEqual(messagesOf(counting(1), twice, 5, SECRET), []);
  assert.equal(messagesOf(counting(1), twice, 3, SECRET).length, 1);
});

test('a status field that measures elapsed time may have any value', () => {
  const timed =
    (runSeconds: number): Story =>
    (run) =>
      run.put('other', 'Job/j').put('operator', 'Job/j', { status: { runSeconds } });
  assert.deepEqual(messagesOf(timed(1), timed(4), 0, SECRET), []);
});

test('a workload has a race if it goes on to another kind while its update is hidden, and the operator acts on that', () => {
  const story: Story = (run) =>
    run
      .put('other', 'Queue/q', { spec: { quota: 2 } })
      .put('other', 'Queue/q', { spec: { quota: 1 } })
      .put('other', 'Job/j')
      .put('operator', 'Job/j', { spec: { suspend: false } });
  const raceOf = (hidden: string, faultMs: number, endMs: number) =>
    workloadRace(baselineOf(story), runOf(story, faultMs), hidden, endMs);
  assert.equal(
    raceOf('queues', 2, 9),
    'The workload went on to the creation of Job j before the operator could see the update of spec.quota of Queue q.',
  );
  assert.deepEqual(
    [raceOf('queues', 2, 3), raceOf('queues', 2, 4), raceOf('queues', 3, 9), raceOf('jobs', 2, 9)],
    Array(4).fill(undefined),
  );
});
