import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { IMAGE_PULLS_ANNOTATION } from '@kubelab/api/image-pulls';
import type { EndpointSliceLike, NodeLike, PodLike } from './objects.ts';
import { advance, type ClusterState, formatTook, startStopwatch, type Stopwatch } from './stopwatch.ts';

function node(name: string, ready = true, isTainted = false): NodeLike {
  return {
    metadata: { name },
    spec: { taints: isTainted ? [{ key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' }] : [] },
    status: { conditions: [{ type: 'Ready', status: ready ? 'True' : 'Unknown' }] },
  };
}

function pod(uid: string, nodeName: string | undefined, phase = 'Running', owner = 'ReplicaSet'): PodLike {
  return {
    metadata: {
      name: uid,
      uid,
      ownerReferences: [
        { apiVersion: 'v1', kind: owner, name: owner, uid: `${owner}-uid`, controller: true },
      ],
    },
    spec: { nodeName },
    status: { phase, conditions: [{ type: 'Ready', status: phase === 'Running' ? 'True' : 'False' }] },
  };
}

function leaving(of: PodLike): PodLike {
  return { ...of, metadata: { ...of.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } };
}

function slice(...uids: string[]): EndpointSliceLike {
  return {
    metadata: { name: 'web', uid: 'web' },
    endpoints: uids.map((uid) => ({ conditions: { ready: true }, targetRef: { uid } })),
  };
}

const daemon = pod('d', 'node-2', 'Running', 'DaemonSet');
const before: ClusterState = {
  nodes: [node('node-1'), node('node-2')],
  pods: [pod('a', 'node-1'), pod('b', 'node-2'), pod('c', 'node-2'), daemon],
  slices: [slice('a', 'b', 'c')],
  heartbeat: { renewTime: 't0', leaseSeconds: 4 },
};
const fault = { member: 'node-2', what: 'killed', isNode: true };

function reached({ stages }: Stopwatch): string[] {
  return stages.filter(({ tookMs }) => tookMs !== undefined).map(({ id, tookMs }) => `${id} ${tookMs}`);
}

suite('the fault stopwatch', () => {
  test('STOPWATCH-1 the stopwatch times each stage of recovery from a node failure, such as NotReady and eviction', () => {
    let watch = startStopwatch(fault, before, 1000);
    const see = (ms: number, state: Partial<ClusterState>) => {
      watch = advance(watch, { ...before, ...state }, ms);
    };
    see(1500, {});
    assert.deepEqual(reached(watch), []);
    see(3100, {});
    assert.deepEqual(reached(watch), ['silent 2100']);
    const nodes = [node('node-1'), node('node-2', false, true)];
    see(4500, { nodes });
    assert.deepEqual(reached(watch).slice(1), ['not-ready 3500', 'tainted 3500']);
    const old = [pod('a', 'node-1'), leaving(pod('b', 'node-2')), leaving(pod('c', 'node-2')), daemon];
    see(4600, { nodes, pods: [...old, pod('e', 'node-1', 'Pending'), pod('f', undefined, 'Pending')] });
    assert.deepEqual(reached(watch).slice(3), ['evicted 3600']);
    assert.equal(watch.stages.find(({ id }) => id === 'scheduled')?.detail, '1 of 2');
    const pods = [...old, pod('e', 'node-1'), pod('f', 'node-1')];
    see(5000, { nodes, pods, slices: [slice('a', 'e')] });
    assert.deepEqual(reached(watch).slice(4), ['scheduled 4000', 'running 4000', 'ready 4000']);
    assert.equal(watch.isOver, false);
    see(5200, { nodes, pods, slices: [slice('a', 'e', 'f')] });
    assert.deepEqual(reached(watch).slice(7), ['services 4200']);
    assert.equal(watch.isOver, true);
    see(9000, before);
    assert.equal(reached(watch).length, 8);
  });

  test('the stopwatch says which image a replacement is waiting for, until the pull has finished', () => {
    const pulls = JSON.stringify([{ image: 'nginx', state: 'downloading', bytes: 12e6, totalBytes: 63e6 }]);
    const metadata = { name: 'node-1', annotations: { [IMAGE_PULLS_ANNOTATION]: pulls } };
    const spec = { nodeName: 'node-1', containers: [{ name: 'c', image: 'nginx' }] };
    const pulledFor = (owner: string) => ({
      ...before,
      nodes: [{ ...node('node-1'), metadata }, node('node-2')],
      pods: [...before.pods, { ...pod('e', 'node-1', 'Pending', owner), spec }],
    });
    const watch = advance(startStopwatch(fault, before, 0), pulledFor('Job'), 10);
    assert.equal(watch.imageWait, undefined);

    const waiting = advance(watch, pulledFor('ReplicaSet'), 20);
    assert.equal(waiting.imageWait, 'node-1: downloading nginx (12 of 63 MB)');
    assert.equal(
      advance(waiting, { ...pulledFor('ReplicaSet'), nodes: before.nodes }, 30).imageWait,
      undefined,
    );
  });

  test('the stopwatch reaches no stage while the node keeps sending heartbeats', () => {
    const watch = startStopwatch(fault, before, 0);
    const later = advance(watch, { ...before, heartbeat: { renewTime: 't1', leaseSeconds: 4 } }, 1900);
    assert.deepEqual(
      reached(advance(later, { ...before, heartbeat: { renewTime: 't1', leaseSeconds: 4 } }, 3000)),
      [],
    );
    const seen = advance(watch, before, 100);
    assert.equal(advance(seen, before, 200), seen);
  });

  test('the stopwatch skips eviction and rescheduling if the dead node has only DaemonSet and StatefulSet pods', () => {
    const state = { ...before, pods: [daemon, pod('db-0', 'node-2', 'Running', 'StatefulSet')], slices: [] };
    const watch = advance(
      startStopwatch(fault, state, 0),
      { ...state, nodes: [node('node-2', false, true)] },
      10,
    );
    assert.deepEqual(
      watch.stages.filter(({ isSkipped }) => isSkipped).map(({ id }) => id),
      ['evicted', 'scheduled', 'running', 'ready', 'services'],
    );
    assert.equal(watch.isOver, true);
  });

  test('the stopwatch waits for an election if the etcd leader is killed, but not if a follower is killed', () => {
    const member = { member: 'etcd-1', what: 'killed', isNode: false };
    const led = startStopwatch(member, { ...before, leader: 'etcd-1' }, 0);
    assert.equal(advance(led, { ...before, leader: undefined }, 5).isOver, false);
    const done = advance(led, { ...before, leader: 'etcd-3' }, 40);
    assert.deepEqual([done.isOver, done.stages[0]?.detail, done.stages[0]?.tookMs], [true, 'etcd-3', 40]);
    assert.equal(advance(startStopwatch(member, { ...before, leader: 'etcd-2' }, 0), before, 5).isOver, true);
  });

  test('times are formatted concisely', () => {
    assert.deepEqual([480.4, 3440, 61_000].map(formatTook), ['480 ms', '3.4 s', '61.0 s']);
  });
});

test('the stopwatch keeps the longer grace period that applied while the node was still Ready', () => {
  const waiting = advance(startStopwatch(fault, before, 0), { ...before, gracePeriod: '7 s' }, 100);
  const after = { ...before, nodes: [node('node-2', false)], gracePeriod: '9 s' };
  assert.equal(advance(advance(waiting, after, 7000), after, 8000).gracePeriod, '7 s');
  assert.equal(advance(startStopwatch(fault, before, 0), after, 100).gracePeriod, undefined);
});
