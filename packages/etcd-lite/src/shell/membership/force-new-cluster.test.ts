import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { confOf, decodeConfChange, type InitialState, nextConf } from 'raft-consensus';
import { changeEntry } from '../../core/members/member-change-codec.ts';
import { type MemberRecord, ReplicatedMembers } from '../../core/members/replicated-members.ts';
import { memberRecord } from '../../testing/member-record.ts';
import { entriesToBeAlone } from './force-new-cluster.ts';

const record = (raftId: string, isLearner = false): MemberRecord => memberRecord(raftId, { isLearner });

function initial(
  voters: string[],
  learners: string[],
  entries: InitialState['log']['entries'],
): InitialState {
  return {
    hardState: { term: 4, vote: undefined, commit: 10 },
    conf: confOf(voters, learners),
    log: { snapshotIndex: 10, snapshotTerm: 3, entries },
  };
}

/** Returns the Raft configuration after all log entries are applied. */
function confAfter(state: InitialState, added: InitialState['log']['entries']) {
  let { conf } = state;
  for (const { type, data } of [...state.log.entries, ...added])
    if (type === 'conf-change') conf = nextConf(conf, decodeConfChange(data));
  return conf;
}

describe('--force-new-cluster', () => {
  test('CONF-3 appends one removal entry for each other member to the end of the log', () => {
    const later = changeEntry(
      { change: { kind: 'add', member: record('d'), learnersMax: 1 }, proposer: 'a', id: 1 },
      { term: 4, index: 11 },
    );
    const state = initial(['a', 'b', 'c'], [], [later]);
    const added = entriesToBeAlone(
      state,
      new ReplicatedMembers(['a', 'b', 'c'].map((id) => record(id))),
      'a',
    );
    assert.deepEqual(
      added.map(({ index, term }) => [index, term]),
      [
        [12, 4],
        [13, 4],
        [14, 4],
      ],
    );
    assert.deepEqual(confAfter(state, added), confOf(['a']));
  });

  test('a surviving learner becomes the only voter of the new cluster', () => {
    const state = initial(['a', 'b'], ['l'], []);
    const members = new ReplicatedMembers([record('a'), record('b'), record('l', true)]);
    assert.deepEqual(confAfter(state, entriesToBeAlone(state, members, 'l')), confOf(['l']));
  });

  test('CONF-1 a removed member cannot form a new cluster', () => {
    const state = initial(['a', 'b'], [], []);
    assert.throws(() => entriesToBeAlone(state, new ReplicatedMembers([record('a')], ['c']), 'c'), /CONF-1/);
  });
});
