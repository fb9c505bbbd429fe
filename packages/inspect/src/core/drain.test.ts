import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Node, Pod } from '@kubelab/api';
import { drainOnce, lossesOf } from './drain.ts';

function pod(name: string, owner?: string, more: object = {}): Pod {
  const ownerReferences = owner === undefined ? [] : [{ kind: owner, name: 'x', uid: 'x', controller: true }];
  return { metadata: { name, namespace: 'shop', uid: name, ownerReferences }, spec: {}, ...more } as Pod;
}

function cluster(pods: readonly Pod[], status?: object) {
  const node = { spec: { unschedulable: true } } as Node;
  const evicted: string[] = [];
  return {
    spec: node.spec,
    evicted,
    node: () => Promise.resolve(node),
    pods: () => Promise.resolve(pods),
    async evict({ metadata }: Pod) {
      if (status !== undefined) throw Object.assign(new Error('rejected'), { status });
      evicted.push(metadata.name);
    },
  };
}

const SCRATCH = { spec: { volumes: [{ name: 'tmp', emptyDir: {} }] } };

test('the pods that kubectl would protect are named, with the flags that it needs', () => {
  const losses = lossesOf([
    pod('web', 'ReplicaSet'),
    pod('sleeper'),
    pod('cache', 'ReplicaSet', SCRATCH),
    pod('agent', 'DaemonSet', SCRATCH),
    pod('finished', undefined, { status: { phase: 'Succeeded' } }),
  ]);
  assert.deepEqual(
    losses.map(({ text, flags }) => [text, ...flags]),
    [
      ['shop/sleeper has no controller to recreate it', '--force'],
      ['shop/cache has data in an emptyDir volume', '--delete-emptydir-data'],
    ],
  );
});

test('DRAIN-1 nothing is evicted until every loss is accepted, or after an uncordon', async () => {
  const api = cluster([pod('web', 'ReplicaSet'), pod('sleeper'), pod('agent', 'DaemonSet')]);
  assert.equal((await drainOnce(api, () => false)).type, 'unsafe');

  api.spec.unschedulable = false;
  assert.equal((await drainOnce(api, () => true)).type, 'uncordoned');
  assert.deepEqual(api.evicted, []);

  api.spec.unschedulable = true;
  assert.equal((await drainOnce(api, () => true)).type, 'waiting');
  assert.deepEqual(api.evicted, ['web', 'sleeper']);
});

test('a disruption budget is reported, and other errors end the drain', async () => {
  const pods = [pod('a', 'ReplicaSet'), pod('b', 'ReplicaSet')];
  const blocked = cluster(pods, { code: 429, details: { causes: [{ message: 'The budget web needs 2' }] } });
  assert.deepEqual(await drainOnce(blocked, () => false), {
    type: 'waiting',
    pods,
    reasons: ['The budget web needs 2'],
  });
  await assert.rejects(
    drainOnce(cluster(pods, { code: 403 }), () => false),
    /rejected/,
  );
});
