import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ProgressStatus } from 'raft-consensus';
import { transfereeOf } from './handover.ts';

const follows: ProgressStatus = {
  match: 90,
  next: 91,
  state: 'replicate',
  isLearner: false,
  isRecentlyActive: true,
  isPaused: false,
  pendingSnapshot: 0,
  inflightMessages: 0,
};

function transferee(
  progress: Readonly<Record<string, Partial<ProgressStatus>>>,
  sinceMs: Readonly<Record<string, number>>,
): string | undefined {
  const whole = Object.fromEntries(Object.entries(progress).map(([id, own]) => [id, { ...follows, ...own }]));
  const conf = {
    voters: ['a', 'b', 'c'],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    autoLeave: false,
  };
  return transfereeOf({ id: 'a', conf, progress: whole }, (id) => sinceMs[id]);
}

test('leadership is transferred to the longest-connected voter, even if another has one more entry', () => {
  assert.equal(transferee({ a: {}, b: { match: 91 }, c: {} }, { b: 2000, c: 1000 }), 'c');
  assert.equal(transferee({ a: {}, b: {}, c: { match: 91 } }, { b: 1000, c: 2000 }), 'b');
});

test('leadership is transferred to a lagging voter only if there is no other candidate', () => {
  assert.equal(transferee({ a: {}, b: { state: 'snapshot', match: 0 }, c: {} }, { b: 1000, c: 2000 }), 'c');
  assert.equal(
    transferee({ a: {}, b: { state: 'probe' }, c: { isRecentlyActive: false } }, { b: 1000 }),
    'b',
  );
});

test('leadership is never transferred to an unresponsive member, a learner or the leader itself', () => {
  const silent = { isRecentlyActive: false };
  assert.equal(
    transferee({ a: {}, b: silent, c: silent, d: { isLearner: true } }, { b: 1, c: 2, d: 3 }),
    undefined,
  );
});

test('without connection times, the voter with the longest log is chosen', () => {
  assert.equal(transferee({ a: {}, b: {}, c: { match: 91 } }, {}), 'c');
});
