import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Inflights, Progress } from './progress.ts';

const limits = { messagesMax: 3, bytesMax: 100 };

test('RAFT-11 the in-flight window limits both messages and bytes, and rejects additions when full', () => {
  const byCount = new Inflights(limits);
  for (const index of [1, 2, 3]) byCount.add(index, 1);
  assert.ok(byCount.isFull());
  assert.throws(() => byCount.add(4, 1), /RAFT-11/);
  byCount.freeTo(2);
  assert.equal(byCount.count, 1);
  const byBytes = new Inflights(limits);
  byBytes.add(1, 100);
  assert.ok(byBytes.isFull());
  byBytes.freeTo(1);
  assert.ok(!byBytes.isFull());
});

test('the count of in-flight appends stays correct after 1,000 appends and acknowledgements', () => {
  const window = new Inflights(limits);
  for (let index = 1; index <= 1000; index++) {
    window.add(index, 10);
    if (index > 2) window.freeTo(index - 2);
  }
  assert.equal(window.count, 2);
});

test('a follower in the probe state is sent one append at a time', () => {
  const progress = new Progress(0, 5, limits);
  progress.sentEntries(3, 30);
  assert.ok(progress.isPaused());
  assert.equal(progress.next, 5);
  assert.ok(progress.updateTo(7));
  assert.ok(!progress.isPaused());
  assert.equal(progress.next, 8);
});

test('a replicating member is sent appends without waiting for responses, until the window is full', () => {
  const progress = new Progress(4, 5, limits);
  progress.becomeReplicate();
  for (let i = 0; i < 3; i++) {
    assert.ok(!progress.isPaused());
    progress.sentEntries(1, 10);
  }
  assert.ok(progress.isPaused());
  assert.equal(progress.next, 8);
});

const retreats: [string, () => Progress, number, number, boolean, number][] = [
  ['a probe goes back to the hint', () => new Progress(2, 10, limits), 9, 5, true, 6],
  ['a probe never goes below match', () => new Progress(4, 10, limits), 9, 1, true, 5],
  ['a response to an earlier probe is ignored', () => new Progress(2, 10, limits), 7, 5, false, 10],
  [
    'a hint beyond the rejected index does not advance the probe',
    () => new Progress(0, 5, limits),
    4,
    9,
    true,
    4,
  ],
  ['replication falls back to match', () => streaming(3, 9), 6, 5, true, 4],
  [
    'replication ignores rejections of entries that have matched since',
    () => streaming(6, 9),
    6,
    5,
    false,
    9,
  ],
];

for (const [name, make, rejected, hint, wantNews, wantNext] of retreats) {
  test(`after a rejection: ${name}`, () => {
    const progress = make();
    assert.equal(progress.decreaseNext(rejected, hint), wantNews);
    assert.equal(progress.next, wantNext);
  });
}

test("the leader resumes probing after the snapshot's index, or at the previous index if the snapshot was lost", () => {
  const delivered = new Progress(2, 3, limits);
  delivered.becomeSnapshot(20);
  assert.ok(delivered.isPaused());
  delivered.becomeProbe();
  assert.equal(delivered.next, 21);
  const lost = new Progress(2, 3, limits);
  lost.becomeSnapshot(20);
  lost.pendingSnapshot = 0;
  lost.becomeProbe();
  assert.equal(lost.next, 3);
});

function streaming(match: number, next: number): Progress {
  const progress = new Progress(match, next, limits);
  progress.becomeReplicate();
  progress.next = next;
  return progress;
}
