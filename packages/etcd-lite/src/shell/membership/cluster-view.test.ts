import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ReplicatedMembers } from '../../core/members/replicated-members.ts';
import { memberRecord } from '../../testing/member-record.ts';
import type { PeerUrls } from '../../transport/peers.ts';
import { ClusterView } from './cluster-view.ts';

/** Creates member a's view of a cluster with the members a and b. `told` records the calls of `onOthers`. */
function memberA() {
  const members = new ReplicatedMembers([memberRecord('a'), memberRecord('b')]);
  const told: PeerUrls[] = [];
  const clusterView = new ClusterView({
    founding: { clusterId: 7, raftId: 'a' },
    members: () => members,
    onOthers: (others) => told.push(others),
    onRemoved: () => assert.fail('not removed'),
  });
  return { clusterView, members, told };
}

describe('peer addresses', () => {
  test('peer addresses come from the member list', () => {
    const { clusterView, members } = memberA();
    members.update('b', ['http://b2', 'http://b3']);
    assert.deepEqual([...clusterView.others()], [['b', ['http://b2', 'http://b3']]]);
  });

  test('the cluster view adds the addresses that peers report, and ignores duplicate reports', () => {
    const { clusterView, told } = memberA();
    clusterView.met('b', ['http://b']);
    clusterView.met('b', []);
    assert.deepEqual(told, []);
    for (let i = 0; i < 2; i++) clusterView.met('b', ['http://moved', 'http://b']);
    assert.deepEqual(told, [new Map([['b', ['http://b', 'http://moved']]])]);
  });

  test('a reported address is kept even before the peer is a member, but not for a removed member or this member', () => {
    const { clusterView, members } = memberA();
    clusterView.met('c', ['http://c']);
    clusterView.met('a', ['http://elsewhere']);
    assert.deepEqual([...clusterView.others().keys()], ['b', 'c']);
    members.apply({ kind: 'remove', raftId: 'b' });
    clusterView.met('b', ['http://b']);
    assert.deepEqual([...clusterView.others().keys()], ['c']);
  });

  test('the number of addresses that are remembered from connecting peers is limited, and the newest are kept', () => {
    const { clusterView } = memberA();
    for (let i = 0; i < 1000; i++) clusterView.met(`x${i}`, [`http://x${i}`]);
    assert.ok(clusterView.others().size < 100);
    assert.ok(clusterView.others().has('x999'));
  });
});

test("urlsOfSelf merges the member's URLs from its flags and from the member list", () => {
  const { clusterView, members } = memberA();
  members.update('a', ['http://a', 'http://a2']);
  assert.deepEqual(clusterView.urlsOfSelf(['http://flag', 'http://a']), [
    'http://flag',
    'http://a',
    'http://a2',
  ]);
});
