import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { RpcError, StatusCode } from '@kubelab/rpc';
import type { MemberRecord } from '../../core/members/replicated-members.ts';
import { memberRecord } from '../../testing/member-record.ts';
import { REMOVED_TEXT } from '../../transport/caller.ts';
import type { ClusterDescription, JoinResponse } from '../../wire.ts';
import { parseInitialCluster } from './initial-cluster.ts';
import { type JoinOptions, joinAsNew, joinExisting, makeJoin } from './join.ts';

const FLAGS = ['a', 'b', 'c'].map((name) => `${name}=http://${name}:2380`);
const cluster = parseInitialCluster(FLAGS, 'c', 'test');
const idOf = (name: string): string => cluster.members.find((member) => member.name === name)?.raftId ?? '';

function record(name: string, more: Partial<MemberRecord> = {}): MemberRecord {
  const urls = { peerUrls: [`http://${name}:2380`], clientUrls: [`http://${name}:2379`] };
  return memberRecord(idOf(name), { name, ...urls, ...more });
}

const unstarted = { name: '', clientUrls: [] };
const described = (more: Partial<ClusterDescription> = {}): ClusterDescription => ({
  clusterId: cluster.id,
  raftId: '',
  isFresh: false,
  term: 3,
  leader: idOf('a'),
  members: [record('a'), record('b'), record('c', unstarted)],
  removedMembers: [],
  ...more,
});
const fresh = described({ isFresh: true, term: 0, leader: '', members: [] });
const joined: JoinResponse = { raftId: 'new', term: 3, vote: idOf('a'), members: [] };

/**
 * The response of each host, or a function that is called for each request. Hosts that are not listed are
 * unreachable.
 */
type Answers = Readonly<Record<string, ClusterDescription | (() => ClusterDescription | JoinResponse)>>;

/**
 * Fakes the other members' responses. For host `a`, `answers['a']` is the response to Describe, and
 * `answers['join a']` is the response to Join.
 */
function world(answers: Answers) {
  const clock = new FakeClock();
  const asked: string[] = [];
  const call: JoinOptions['call'] = async <T>(url: string, rpc: string) => {
    const host = new URL(url).hostname;
    const key = rpc === 'Join' ? `join ${host}` : host;
    asked.push(key);
    const answer = answers[key];
    if (answer === undefined) throw new RpcError(StatusCode.UNAVAILABLE, 'connection refused');
    return Promise.resolve((typeof answer === 'function' ? answer() : answer) as T);
  };
  const options = {
    cluster,
    call,
    clock,
    log: silentLogger,
    hasAsked: () => false,
    onFresh: () => asked.push('fresh'),
  };
  return { clock, asked, options };
}

describe('a first start with --initial-cluster-state=new', () => {
  test('CONF-7 bootstraps a three-member cluster as soon as one other member without data responds', async () => {
    let isThere = false;
    const { clock, options, asked } = world({
      b: () => {
        if (isThere) return fresh;
        throw new Error('not yet');
      },
    });
    let isDone = false;
    const founding = joinAsNew(options).finally(() => (isDone = true));
    await clock.advance(3000);
    assert.equal(isDone, false);
    assert.equal(asked[0], 'fresh');
    isThere = true;
    await clock.advance(100);
    const { raftId, isFounder, term, vote, members } = await founding;
    assert.deepEqual([raftId, isFounder, term, vote, members.length], [idOf('c'), true, 1, idOf('c'), 3]);
  });

  test('contacts no peers in a single-member cluster', async () => {
    const alone = parseInitialCluster(FLAGS.slice(2), 'c', 'test');
    const { options } = world({});
    assert.equal((await joinAsNew({ ...options, cluster: alone })).isFounder, true);
  });

  test('CONF-4 a joining member uses the id that the leader assigns, and does not vote in past terms', async () => {
    const { options } = world({ a: described(), 'join a': () => joined });
    const { raftId, isFounder, first, term, vote } = await joinAsNew(options);
    assert.deepEqual([raftId, isFounder, first.index, term, vote], ['new', false, 0, 3, idOf('a')]);
  });

  test('CONF-5 a joining member keeps its flag-derived ID if the leader allows it, and records a vote for the leader', async () => {
    const { options } = world({ a: described(), 'join a': () => ({ ...joined, raftId: idOf('c') }) });
    const { raftId, isFounder, term, vote } = await joinAsNew(options);
    assert.deepEqual([raftId, isFounder, term, vote], [idOf('c'), true, 3, idOf('a')]);
  });

  test('retries the join request after a "not leader" error', async () => {
    let refusals = 3;
    const { clock, options } = world({
      a: described(),
      'join a': () => {
        if (refusals-- > 0) throw new RpcError(StatusCode.FAILED_PRECONDITION, 'etcdserver: not leader');
        return joined;
      },
    });
    const founding = joinAsNew(options);
    await clock.advance(5000);
    assert.equal((await founding).raftId, 'new');
  });

  test('a new member fails to join if its peers belong to another cluster', async () => {
    const { options } = world({ b: { ...fresh, clusterId: 5 } });
    await assert.rejects(joinAsNew(options), /cluster ID mismatch/);
  });

  test('CONF-1 a member that was removed from the cluster stops instead of joining', async () => {
    const removed = (): never => {
      throw new RpcError(StatusCode.FAILED_PRECONDITION, REMOVED_TEXT);
    };
    const { options } = world({ a: described(), 'join a': removed });
    await new Promise<void>((onRemoved) => {
      const never = makeJoin({ ...options, isNew: true, onRemoved })();
      void never.then(() => assert.fail('it joined'));
    });
  });
});

describe('a first start with --initial-cluster-state=existing', () => {
  const wrong: readonly [string, ClusterDescription, RegExp][] = [
    ['too few members', described({ members: [record('a'), record('c')] }), /member count is unequal/],
    [
      'members at other URLs',
      described({ members: [record('a'), record('b', { peerUrls: ['http://x:1'] }), record('c')] }),
      /PeerURLs: no match found for existing member/,
    ],
  ];
  for (const [name, description, message] of wrong) {
    test(`joining fails with etcd's message if the existing cluster has ${name}`, async () => {
      await assert.rejects(joinExisting(world({ a: description }).options), message);
    });
  }

  test('a member joins if one peer lists it, even if another peer has an outdated member list', async () => {
    const { options } = world({
      a: described({ members: [record('a'), record('b')], removedMembers: [idOf('c')] }),
      b: described(),
      'join a': () => ({ ...joined, raftId: idOf('c') }),
    });
    assert.equal((await joinExisting(options)).raftId, idOf('c'));
  });

  test('fails if no peer responds', async () => {
    await assert.rejects(joinExisting(world({}).options), /could not retrieve cluster information/);
  });

  test('uses the member ID that the cluster assigned', async () => {
    const members = [record('a'), record('b'), record('c', { ...unstarted, raftId: 'cc' })];
    const { options } = world({
      a: described({ members }),
      'join a': () => ({ ...joined, raftId: 'cc', members }),
    });
    const { raftId, isFounder, members: known } = await joinExisting(options);
    assert.deepEqual([raftId, isFounder, known.length], ['cc', false, 3]);
  });

  test('a joining member starts without a leader if it is the second voter, because an election needs its vote', async () => {
    const two = parseInitialCluster(FLAGS.slice(1), 'c', 'test');
    const members = [record('b'), record('c', unstarted)];
    const { options } = world({ b: described({ leader: '', members }) });
    const { raftId, term, vote } = await joinExisting({ ...options, cluster: two });
    assert.deepEqual([raftId, term, vote], [idOf('c'), 3, idOf('c')]);
  });

  test('CONF-4 a member cannot join a three-member cluster that has no leader, even if it is listed as never started', async () => {
    const members = [record('a'), record('b'), record('c', unstarted)];
    const { clock, options } = world({ b: described({ leader: '', members }) });
    const refused = assert.rejects(
      joinExisting(options),
      /no leader, which member .* needs in order to rejoin/,
    );
    await clock.advance(10_000);
    await refused;
  });

  test('CONF-4 a member that has started before cannot rejoin while the cluster has no leader', async () => {
    const members = [record('a'), record('b'), record('c')];
    const { clock, options } = world({ a: described({ leader: '', members }) });
    const refused = assert.rejects(
      joinExisting(options),
      /no leader, which member .* needs in order to rejoin/,
    );
    await clock.advance(10_000);
    await refused;
  });
});
