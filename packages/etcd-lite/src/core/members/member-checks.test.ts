import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { memberRecord } from '../../testing/member-record.ts';
import { type Connections, checkAdd, checkInSync, checkPromote, checkRemove } from './member-checks.ts';
import { ReplicatedMembers } from './replicated-members.ts';

/**
 * Creates a cluster in which member `1` handles the request. `-` marks a member that has not started, and `*`
 * a learner.
 */
function cluster(...members: string[]): ReplicatedMembers {
  return new ReplicatedMembers(
    members.map((word) => {
      const name = word.includes('-') ? '' : 'started';
      return memberRecord(word.replace(/[^0-9]/g, ''), { name, isLearner: word.includes('*') });
    }),
  );
}

/**
 * Builds the connection state from a list of member IDs. `2` means that member 2 has been connected for a
 * long time, and `2~` that it connected a second ago. Members that are not listed are disconnected.
 */
function connected(...words: string[]): Connections {
  const since = new Map(words.map((word) => [word.replace('~', ''), word.includes('~') ? 99_000 : 1000]));
  return { self: '1', nowMs: 100_000, activeSinceMs: (raftId) => since.get(raftId) };
}

const unhealthy = 'etcdserver: unhealthy cluster';
const few = 're-configuration failed due to not enough started members';

function outcome(check: () => void): string {
  try {
    check();
    return 'ok';
  } catch (error) {
    return (error as { details: string }).details;
  }
}

describe("etcd's strict reconfiguration checks", () => {
  const adds: readonly [string, ReplicatedMembers, boolean, Connections, string][] = [
    ['allowed in a single-member cluster', cluster('1'), false, connected(), 'ok'],
    ['allowed with two connected members', cluster('1', '2'), false, connected('2'), 'ok'],
    ['rejected with two disconnected members', cluster('1', '2'), false, connected(), unhealthy],
    [
      'rejected with two members that have only just connected',
      cluster('1', '2'),
      false,
      connected('2~'),
      unhealthy,
    ],
    [
      'rejected with one of three members down, because four members need a quorum of three',
      cluster('1', '2', '3'),
      false,
      connected('2'),
      unhealthy,
    ],
    [
      'a learner is rejected too with one of three members down',
      cluster('1', '2', '3'),
      true,
      connected('2'),
      unhealthy,
    ],
    ['allowed with one of four members down', cluster('1', '2', '3', '4'), false, connected('2', '3'), 'ok'],
    [
      'a voter is rejected if one of two members never started',
      cluster('1', '2-'),
      false,
      connected(),
      `etcdserver: ${few}`,
    ],
    ['learners are not counted', cluster('1', '2*'), false, connected(), 'ok'],
  ];
  for (const [name, members, isLearner, connections, want] of adds) {
    test(`adding a member: ${name}`, () =>
      assert.equal(
        outcome(() => checkAdd(members, isLearner, connections)),
        want,
      ));
  }

  const removals: readonly [string, ReplicatedMembers, string, Connections, string][] = [
    ['rejected for the last member', cluster('1'), '1', connected(), `etcdserver: ${few}`],
    ['always allowed for a learner', cluster('1', '2*'), '2', connected(), 'ok'],
    ['allowed for a member that is down', cluster('1', '2', '3'), '3', connected('2'), 'ok'],
    [
      'allowed for a running member if all members are running',
      cluster('1', '2', '3'),
      '3',
      connected('2', '3'),
      'ok',
    ],
    [
      'rejected for a running member if another one is down',
      cluster('1', '2', '3'),
      '2',
      connected('2'),
      unhealthy,
    ],
    [
      'rejected for the member that handles the request if another one is down',
      cluster('1', '2', '3'),
      '1',
      connected('2'),
      unhealthy,
    ],
    [
      'rejected for a started member if another one never started',
      cluster('1', '2', '3-'),
      '2',
      connected('2'),
      `etcdserver: ${few}`,
    ],
    ['an unknown member is left to a later check', cluster('1'), '7', connected(), 'ok'],
  ];
  for (const [name, members, raftId, connections, want] of removals) {
    test(`removing: ${name}`, () =>
      assert.equal(
        outcome(() => checkRemove(members, raftId, connections)),
        want,
      ));
  }

  test('the quorum check for a promotion counts the learner as a started member', () => {
    assert.equal(
      outcome(() => checkPromote(cluster('1', '2*'))),
      'ok',
    );
    assert.equal(
      outcome(() => checkPromote(cluster('1', '2-', '3-', '4*'))),
      `etcdserver: ${few}`,
    );
  });

  test("promoting: a learner must have 90 % of the leader's log", () => {
    const notReady = 'etcdserver: can only promote a learner member which is in sync with leader';
    assert.equal(
      outcome(() => checkInSync(90, 100)),
      'ok',
    );
    assert.equal(
      outcome(() => checkInSync(89, 100)),
      notReady,
    );
    assert.equal(
      outcome(() => checkInSync(undefined, 100)),
      'etcdserver: member not found',
    );
  });
});
