import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RaftLog } from './log.ts';
import { confOf, type Entry, emptyHardState } from './types.ts';

/** Creates a log with one entry for each element of `terms`. */
function logOf(terms: readonly number[], snapshotIndex = 0, snapshotTerm = 0): RaftLog {
  const entries = terms.map((term, i) => entryOf(snapshotIndex + 1 + i, term));
  const log = { snapshotIndex, snapshotTerm, entries };
  return new RaftLog({ hardState: emptyHardState, conf: confOf(['1']), log });
}

function entryOf(index: number, term: number, bytes = 1): Entry {
  return { index, term, type: 'normal', data: new Uint8Array(bytes) };
}

const upToDate: [string, number, number, boolean][] = [
  ['a shorter log with a later last term', 1, 4, true],
  ['the same last term and length', 3, 3, true],
  ['the same last term, longer', 4, 3, true],
  ['the same last term, shorter', 2, 3, false],
  ['a longer log with an earlier last term', 9, 2, false],
];
for (const [name, index, term, want] of upToDate) {
  test(`§5.4.1 isUpToDate compares a candidate's log with this one: ${name}`, () =>
    assert.equal(logOf([1, 2, 3]).isUpToDate(index, term), want));
}

const conflicts: [string, number[], number[], number, number[]][] = [
  ['matching entries are kept, and so are the entries after them', [1, 1, 2], [1], 1, [1, 1, 2]],
  ['new entries are appended', [1, 1], [2, 2], 2, [1, 1, 2, 2]],
  ['a conflicting tail is truncated', [1, 1, 2, 2], [3], 2, [1, 1, 3]],
  ['an empty append changes nothing', [1, 1, 2], [], 1, [1, 1, 2]],
];
for (const [name, before, sent, prev, want] of conflicts) {
  test(`RAFT-7 appending a leader's entries: ${name}`, () => {
    const log = logOf(before);
    const matched = log.follow(
      prev,
      sent.map((term, i) => entryOf(prev + 1 + i, term)),
    );
    assert.equal(matched, prev + sent.length);
    assert.deepEqual(
      log.slice(1, log.lastIndex).map((entry) => entry.term),
      want,
    );
  });
}

test('RAFT-7 a committed entry is never truncated', () => {
  const log = logOf([1, 1, 1]);
  log.commitTo(2);
  assert.throws(() => log.follow(1, [entryOf(2, 3)]), /RAFT-7/);
});

test('RAFT-5 the commit index never decreases or passes the end of the log', () => {
  const log = logOf([1, 1, 1]);
  log.commitTo(2);
  log.commitTo(1);
  assert.equal(log.commit, 2);
  assert.throws(() => log.commitTo(4), /RAFT-5/);
});

test('RAFT-6 committed entries are delivered once, in order and in batches', () => {
  const log = logOf([1, 1, 1, 1]);
  log.commitTo(4);
  const pages = [log.takeCommitted(2), log.takeCommitted(2), log.takeCommitted(2)];
  assert.deepEqual(
    pages.map((page) => page.map((entry) => entry.index)),
    [[1, 2], [3, 4], []],
  );
  log.appliedTo(2);
  assert.throws(() => log.appliedTo(1), /RAFT-6/);
  assert.throws(() => log.compact(3), /RAFT-6/);
});

test('RAFT-8 entries that are truncated while they are being written do not count as stable when the write completes', () => {
  const log = logOf([1]);
  log.append([entryOf(2, 1), entryOf(3, 1)]);
  const old = log.takeUnwritten().write;
  log.follow(1, [entryOf(2, 2)]);
  const young = log.takeUnwritten();
  log.written(old);
  assert.equal(log.stable, 1);
  log.written(young.write);
  assert.equal(log.stable, 2);
});

test('RAFT-12 acknowledging log writes out of order throws an error', () => {
  const log = logOf([1]);
  log.takeUnwritten();
  const second = log.takeUnwritten().write;
  assert.throws(() => log.written(second), /RAFT-12/);
});

const hints: [string, number[], number, number, { index: number; term: number }][] = [
  ['skips its own later terms', [1, 3, 3, 4, 4, 5], 6, 3, { index: 3, term: 3 }],
  ['stays at an index whose term can match', [1, 1, 2, 2], 4, 5, { index: 4, term: 2 }],
  ['can go back to the start of the log', [5, 5, 5], 3, 2, { index: 0, term: 0 }],
  ['is limited to the end of the log', [1, 1], 9, 1, { index: 2, term: 1 }],
];
for (const [name, terms, index, term, want] of hints) {
  test(`the conflict hint ${name}`, () =>
    assert.deepEqual(logOf(terms).lastAtOrBelowTerm(index, term), want));
}

test('a compacted log knows the term of its last compacted entry, but no earlier ones', () => {
  const log = logOf([1, 2, 3, 3]);
  log.commitTo(4);
  log.takeCommitted(100);
  log.appliedTo(4);
  log.compact(2);
  assert.equal(log.firstIndex, 3);
  assert.deepEqual(
    [log.termAt(1), log.termAt(2), log.termAt(3), log.termAt(5)],
    [undefined, 2, 3, undefined],
  );
  assert.throws(() => log.slice(2, 3), /RAFT-7/);
});

test('a log slice has as many entries as fit in the size limit, but always at least one', () => {
  const log = logOf([]);
  log.append([entryOf(1, 1, 50), entryOf(2, 1, 5), entryOf(3, 1, 5)]);
  assert.equal(log.slice(1, 3, 10).length, 1);
  assert.equal(log.slice(2, 3, 10).length, 2);
  assert.equal(log.slice(2, 3, 9).length, 1);
});

test('a configuration change that a new leader has overwritten does not keep the member from campaigning', () => {
  const log = logOf([1]);
  log.follow(1, [{ ...entryOf(2, 1), type: 'conf-change' }]);
  log.follow(1, [entryOf(2, 2)]);
  log.commitTo(2);
  assert.equal(log.hasUnappliedConf(), false);
});
