import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { memberRecord } from '../../testing/member-record.ts';
import type { ClusterDescription } from '../../wire.ts';
import { nextJoinStep } from './join-step.ts';

const CLUSTER = 77;
const fresh = (term = 0): ClusterDescription => ({
  clusterId: CLUSTER,
  raftId: '',
  isFresh: true,
  term,
  leader: '',
  members: [],
  removedMembers: [],
});
const old = (leader: string, term: number): ClusterDescription => ({
  ...fresh(term),
  isFresh: false,
  leader,
  members: ['a', 'b'].map((raftId) => memberRecord(raftId)),
});

describe('a member without data', () => {
  const cases: readonly [string, number, ClusterDescription[], object][] = [
    ['CONF-7 waits while no member responds', 3, [], { kind: 'wait' }],
    ['CONF-7 bootstraps a cluster if a majority has no data', 3, [fresh()], { kind: 'found', term: 1 }],
    ['CONF-7 waits if only two of five members are known to have no data', 5, [fresh()], { kind: 'wait' }],
    [
      'CONF-7 bootstraps a cluster if three of five members have no data',
      5,
      [fresh(), fresh(4)],
      { kind: 'found', term: 4 },
    ],
    ['waits for the other member of a two-member cluster', 2, [], { kind: 'wait' }],
    ['CONF-7 does not bootstrap if any member has data', 3, [fresh(), old('', 3)], { kind: 'wait' }],
    [
      'asks the leader, if there is one',
      3,
      [fresh(), old('a', 3)],
      { kind: 'join', leader: 'a', urls: ['http://a'] },
    ],
    [
      'follows the newest leader that any member reports',
      5,
      [old('a', 3), old('b', 4), old('', 9)],
      { kind: 'join', leader: 'b', urls: ['http://b'] },
    ],
    [
      'CONF-7 does not count a member that bootstrapped earlier, because it may have missed decisions',
      3,
      [{ ...fresh(), raftId: 'b' }],
      { kind: 'wait' },
    ],
    [
      'CONF-7 counts a member that bootstrapped while this one was running',
      3,
      [{ ...fresh(), raftId: 'w' }],
      { kind: 'found', term: 1 },
    ],
    [
      'CONF-7 bootstraps a cluster if no other member has data, regardless of when they started',
      3,
      [
        { ...fresh(), raftId: 'b' },
        { ...fresh(), raftId: 'c' },
      ],
      { kind: 'found', term: 1 },
    ],
    ["waits until the leader's address is known", 3, [old('z', 3)], { kind: 'wait' }],
    [
      'detects peers that belong to another cluster',
      3,
      [{ ...fresh(), clusterId: 5 }],
      { kind: 'foreign', clusterId: 5 },
    ],
  ];
  for (const [name, count, answers, want] of cases) {
    test(name, () =>
      assert.deepEqual(
        nextJoinStep(CLUSTER, count, answers, (raftId) => raftId === 'w'),
        want,
      ),
    );
  }
});
