import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CachedPod } from '../shared/pods.ts';
import { podsToDelete } from '../shared/deletion-order.ts';
import { BURST_PODS_MAX, planReplicas, type CachedOwner, replicaStatus } from './plan.ts';

const pod = (i: number): CachedPod => ({
  metadata: {
    name: `web-${i}`,
    namespace: 'default',
    uid: `${i}`,
    resourceVersion: '1',
    creationTimestamp: '',
  },
  spec: { containers: [] },
});
const owner = (replicas: number): CachedOwner =>
  ({ metadata: { name: 'web' }, spec: { replicas } }) as unknown as CachedOwner;

test('RS-3 one pass creates or deletes no more pods than the burst limit', () => {
  const pods = Array.from({ length: 3 * BURST_PODS_MAX }, (_, i) => pod(i));
  assert.equal(planReplicas(owner(0), pods, pods, 0).toDelete.length, BURST_PODS_MAX);
  const { createCount } = planReplicas(owner(10 * BURST_PODS_MAX), [], [], 0);
  assert.ok(createCount > 0 && createCount <= BURST_PODS_MAX);
});

const NOW = Date.parse('2026-01-01T12:00:00Z');
const HOUR_MS = 3_600_000;
const running = (
  uid: string,
  of: { readyHours?: number; restarts?: number; cost?: number; isReady?: boolean; phase?: string } = {},
): CachedPod => {
  const { readyHours = 1, restarts = 0, cost, isReady = true, phase = 'Running' } = of;
  const lastTransitionTime = new Date(NOW - readyHours * HOUR_MS).toISOString();
  const base = pod(0);
  return {
    ...base,
    metadata: {
      ...base.metadata,
      uid,
      creationTimestamp: '2026-01-01T00:00:00Z',
      ...(cost !== undefined && { annotations: { 'controller.kubernetes.io/pod-deletion-cost': `${cost}` } }),
    },
    spec: { containers: [], nodeName: 'node-1' },
    status: {
      phase,
      conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime }],
      containerStatuses: [{ name: 'web', image: 'web', imageID: '', ready: isReady, restartCount: restarts }],
    },
  };
};

test('scale-down deletes pods in order of phase, readiness, deletion cost, time ready and restart count', () => {
  const cases: readonly (readonly [string, CachedPod, CachedPod])[] = [
    ['pending before running', running('b', { phase: 'Pending' }), running('a')],
    ['not ready before ready', running('b', { isReady: false }), running('a')],
    ['lower deletion cost first', running('b', { cost: -5 }), running('a')],
    ['ready for a quarter of the time', running('b', { readyHours: 1 }), running('a', { readyHours: 4 })],
    [
      'about the same age: by uid, whatever the restarts',
      running('a'),
      running('b', { readyHours: 1.1, restarts: 9 }),
    ],
    ['the same age: more restarts', running('b', { restarts: 9 }), running('a')],
  ];
  for (const [name, first, second] of cases) {
    for (const pods of [
      [first, second],
      [second, first],
    ])
      assert.equal(podsToDelete(pods, [], 1, NOW)[0], first, name);
  }
});

test('RS-3 a large ReplicaSet grows by at most the burst limit in one pass', () => {
  const pods = Array.from({ length: 2 * BURST_PODS_MAX }, (_, i) => pod(i));
  assert.equal(planReplicas(owner(10 * BURST_PODS_MAX), pods, pods, 0).createCount, BURST_PODS_MAX);
});

test('the status counts ready, available, fully labeled and terminating pods', () => {
  const labels = { app: 'web' };
  const set = {
    metadata: { name: 'web', generation: 7 },
    spec: { minReadySeconds: 3_600, template: { metadata: { labels } } },
  } as unknown as CachedOwner;
  const withMeta = (base: CachedPod, more: object) => ({ ...base, metadata: { ...base.metadata, ...more } });
  const deleted = { deletionTimestamp: '2026-01-01T00:00:00Z' };
  const pods = [
    withMeta(running('available', { readyHours: 2 }), { labels }),
    running('soon', { readyHours: 1 - 1 / HOUR_MS }),
    running('later', { readyHours: 0.5 }),
    running('starting', { isReady: false }),
    withMeta(running('terminating'), deleted),
    withMeta(running('also-terminating'), deleted),
    withMeta(running('stopped', { phase: 'Failed' }), deleted),
    running('failed', { phase: 'Failed' }),
  ];

  assert.deepEqual(replicaStatus(set, pods, undefined, { ms: NOW, text: '' }), {
    status: {
      replicas: 4,
      fullyLabeledReplicas: 1,
      readyReplicas: 3,
      availableReplicas: 1,
      terminatingReplicas: 2,
      observedGeneration: 7,
    },
    nextCheckMs: 1,
  });
  assert.equal(replicaStatus(set, [], undefined, { ms: NOW, text: '' }).nextCheckMs, undefined);
});
