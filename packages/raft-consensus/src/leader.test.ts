import assert from 'node:assert/strict';
import { test } from 'node:test';
import { confOf } from './index.ts';
import { entryOf, SingleMember, type SingleMemberOptions } from './testing/single-member.ts';

const bytes = (count: number) => new Uint8Array(count);

/** Returns a leader whose first entry member 2 has acknowledged. Member 3 has not responded. */
function leaderWith(options: SingleMemberOptions = {}): SingleMember {
  const leader = new SingleMember({ preVote: false, checkQuorum: false, ...options }).elected(['2', '3']);
  leader.settle();
  leader.acknowledge('2', leader.raft.status().lastIndex);
  leader.settle();
  return leader;
}

/** Describes the appends to member 2 as `prevIndex+entries`. */
const appendsTo2 = (leader: SingleMember) =>
  leader
    .sent('append')
    .flatMap(({ to, prevIndex, entries }) => (to === '2' ? `${prevIndex}+${entries.length}` : []));

test('a new leader that hears from nobody steps down after one election timeout', () => {
  const leader = new SingleMember({ checkQuorum: true, electionTicks: 10 }).elected();
  leader.ticks(9);
  assert.equal(leader.raft.status().role, 'leader');
  leader.ticks(1);
  assert.equal(leader.raft.status().role, 'follower');
});

test('a write may be as large as the limit for entries, but not larger', () => {
  const { raft } = leaderWith({ entryBytesMax: 10 });
  assert.deepEqual([raft.propose(bytes(11)), raft.propose(bytes(10))], ['too-large', 'accepted']);
});

test('writes are rejected beyond the limit for uncommitted bytes, except the first one and empty ones', () => {
  const outcomes = (...sizes: number[]) => {
    const { raft } = leaderWith({ uncommittedBytesMax: 4 });
    return sizes.map((size) => raft.propose(bytes(size)) === 'accepted');
  };
  assert.deepEqual(outcomes(1, 4, 3, 1), [true, false, true, false]);
  assert.deepEqual(outcomes(9, 0, 1), [true, true, false]);
});

test('a new leader counts the uncommitted entries that it inherits against the limit, but not the committed ones', () => {
  const member = new SingleMember({ preVote: false, checkQuorum: false, uncommittedBytesMax: 4 });
  const entries = [entryOf(1, 1, 'old'), entryOf(2, 1, 'new')];
  member.step({ type: 'append', from: '2', term: 1, prevIndex: 0, prevTerm: 0, entries, commit: 1 });
  member.settle();

  const { raft } = member.elected();
  assert.deepEqual([raft.propose(bytes(2)), raft.propose(bytes(1))], ['too-many-uncommitted', 'accepted']);
});

test("a follower learns at once of a commit that the leader's own slow disk has delayed", () => {
  const leader = leaderWith();
  leader.raft.propose(bytes(1));
  const writing = leader.raft.ready() ?? assert.fail();
  leader.acknowledge('2', 2);
  assert.deepEqual(leader.settle(), []);

  leader.raft.advance(writing);
  assert.deepEqual(
    leader.sent('commit').map(({ to, commit }) => [to, commit]),
    [['2', 2]],
  );
});

test('an acknowledgement does not make the leader send later entries again', () => {
  const leader = leaderWith();
  for (const want of ['1+1', '2+1']) {
    leader.raft.propose(bytes(1));
    assert.deepEqual(appendsTo2(leader), [want]);
  }
  leader.acknowledge('2', 2);
  assert.deepEqual(appendsTo2(leader), []);
});

test('a member that was unreachable gets a stream of appends again after a current response, but not after an old one', () => {
  const leader = leaderWith({ logTerms: [1] });
  leader.raft.reportUnreachable('2');
  const stateAfter = (index: number) => {
    leader.acknowledge('2', index);
    return leader.raft.status().progress['2']?.state;
  };
  assert.deepEqual([stateAfter(1), stateAfter(2)], ['probe', 'replicate']);
});

test('after a rejected append, the leader skips the entries that cannot match', () => {
  // A term of 0 means that the follower does not know the entry's term.
  for (const [hintTerm, want] of [
    [1, '1+3'],
    [0, '2+2'],
  ] as const) {
    const leader = new SingleMember({ preVote: false, logTerms: [1, 2, 2] }).elected();
    leader.settle();
    leader.step({
      type: 'append-response',
      from: '2',
      term: 3,
      index: 3,
      reject: true,
      hintIndex: 2,
      hintTerm,
    });
    assert.deepEqual(appendsTo2(leader), [want]);
  }
});

test('a delayed heartbeat response does not block a read that the same member has already confirmed', () => {
  const leader = leaderWith({ conf: confOf(['1', '2', '3', '4', '5']) });
  leader.acknowledge('3', 1);
  leader.settle();
  leader.raft.readIndex('read');
  const [{ round, term } = assert.fail()] = leader.sent('heartbeat');

  leader.step({ type: 'heartbeat-response', from: '2', term, round });
  leader.step({ type: 'heartbeat-response', from: '2', term, round: round - 1 });
  leader.step({ type: 'heartbeat-response', from: '3', term, round });
  assert.equal(leader.raft.ready()?.reads.length, 1);
});
