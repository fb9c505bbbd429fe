import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { StatusCode } from '@kubelab/rpc';
import { confOf } from 'raft-consensus';
import { type MemberChange, ReplicatedMembers } from '../../core/members/replicated-members.ts';
import { memberRecord } from '../../testing/member-record.ts';
import { ClusterView } from './cluster-view.ts';
import { JoinRequests } from './join-requests.ts';

const started = { clientUrls: ['http://client'] };

interface World {
  readonly members?: ReplicatedMembers;
  /** For each member, the last index at which its log is known to match the leader's. */
  readonly match?: Readonly<Record<string, number>>;
  /** Term of the last committed entry; the leader's own term is 5. */
  readonly committedTerm?: number;
  readonly isLeader?: boolean;
  readonly connected?: string;
}

/** Sets up member `a` as the leader of a cluster in term 5. */
function leader(world: World) {
  const members =
    world.members ??
    new ReplicatedMembers([memberRecord('a', started), memberRecord('b', started), memberRecord('c')]);
  const changes: MemberChange[] = [];
  const asked: string[] = [];
  const clusterView = new ClusterView({
    founding: { clusterId: 1, raftId: 'a' },
    members: () => members,
    onOthers: () => undefined,
    onRemoved: () => undefined,
  });
  const progress = Object.fromEntries(
    members.all().map(({ raftId }) => [raftId, { match: world.match?.[raftId] ?? 0 }]),
  );
  const status = {
    term: 5,
    commit: 40,
    conf: confOf(members.voters().map(({ raftId }) => raftId)),
    progress,
  };
  const joins = new JoinRequests({
    clock: new FakeClock(),
    log: silentLogger,
    clusterView,
    leadership: { isLeader: world.isLeader ?? true },
    // The code under test only uses these two methods of Raft.
    raft: { status: () => status as never, termAt: () => world.committedTerm ?? 5 },
    changes: {
      change: (change) => {
        changes.push(change);
        members.apply(change);
        return Promise.resolve(members.all());
      },
    },
    learnersMax: 1,
    confirmLeadership: () => {
      asked.push('confirm');
      return Promise.resolve();
    },
    isConnected: (raftId) => raftId === world.connected,
    forgetStreams: (raftId) => asked.push(`forget ${raftId}`),
  });
  return { joins, changes, asked, members };
}

const request = (raftId: string) => ({ raftId, name: raftId, peerUrls: [`http://${raftId}`] });

describe('the leader handling a join request from a member without data', () => {
  test('CONF-4 a member that was never active keeps its ID, but may not vote in earlier terms', async () => {
    const { joins, changes, asked } = leader({});
    const answer = await joins.join(request('c'));
    assert.deepEqual([answer.raftId, answer.term, answer.vote], ['c', 5, 'a']);
    assert.deepEqual([changes, asked], [[], ['forget c', 'confirm']]);
  });

  const lost: readonly [string, World][] = [
    [
      'is known to have started',
      { members: new ReplicatedMembers(['a', 'b', 'c'].map((id) => memberRecord(id, started))) },
    ],
    ['has acknowledged an entry of this term', { match: { c: 1 } }],
    ['may have been part of a quorum, because nothing is committed in this term yet', { committedTerm: 4 }],
  ];
  for (const [name, world] of lost) {
    test(`CONF-4 assigns a new id and the learner role to a member that ${name}`, async () => {
      const { joins, changes, members } = leader(world);
      const answer = await joins.join(request('c'));
      assert.notEqual(answer.raftId, 'c');
      assert.deepEqual(
        changes.map((change) => [change.kind, 'raftId' in change && change.raftId]),
        [['replace', 'c']],
      );
      const { isLearner, autoPromote, peerUrls } = members.get(answer.raftId) ?? memberRecord('');
      assert.deepEqual([isLearner, autoPromote, peerUrls], [true, true, ['http://c']]);
      assert.ok(members.isRemoved('c'));
    });
  }

  test('a joining member that missed the response with its new ID is identified by its peer URL', async () => {
    const members = new ReplicatedMembers(
      [
        memberRecord('a', started),
        memberRecord('b', started),
        memberRecord('n', { peerUrls: ['http://c'], isLearner: true }),
      ],
      ['c'],
    );
    assert.equal((await leader({ members }).joins.join(request('c'))).raftId, 'n');
  });

  test('the second voter is admitted without a leadership check, because there is no quorum until it joins', async () => {
    const members = new ReplicatedMembers([memberRecord('a', started), memberRecord('b')]);
    const { joins, asked } = leader({ members, committedTerm: 4 });
    assert.equal((await joins.join(request('b'))).raftId, 'b');
    assert.deepEqual(asked, ['forget b']);
  });

  test('does not replace a running member', async () => {
    const { joins, asked, changes } = leader({ connected: 'c' });
    await assert.rejects(joins.join(request('c')), { code: StatusCode.UNAVAILABLE });
    assert.deepEqual([asked, changes], [[], []]);
  });

  test('a join request is rejected if it comes from a removed member, or if the receiver is not the leader', async () => {
    await assert.rejects(leader({}).joins.join(request('z')), /permanently removed/);
    await assert.rejects(leader({ isLeader: false }).joins.join(request('c')), { reason: 'notLeader' });
  });
});
