import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DaemonSet, Node } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { BURST_PODS_MAX, daemonStatus, planDaemons } from './plan.ts';

const meta = (name: string) => ({ name, uid: name, resourceVersion: '1', creationTimestamp: '' });
const nodes = Array.from(
  { length: 2 * BURST_PODS_MAX },
  (_, i): Cached<Node> => ({ metadata: meta(`n${i}`), spec: {} }),
);
const set = (nodeSelector: Record<string, string>): Cached<DaemonSet> => ({
  metadata: meta('agent'),
  spec: { selector: {}, template: { spec: { containers: [], nodeSelector } } },
});

test('DS-3 one pass creates and deletes no more daemon pods than the burst limit', () => {
  assert.equal(planDaemons(set({}), nodes, [], 'hash', 0).createOn.length, BURST_PODS_MAX);
  const daemons = nodes.map(({ metadata: { name } }): CachedPod => {
    return { metadata: meta(`on-${name}`), spec: { containers: [], nodeName: name } };
  });
  const plan = planDaemons(set({ fits: 'none' }), nodes, daemons, 'hash', 0);
  assert.deepEqual([plan.createOn.length, plan.remove.length], [0, BURST_PODS_MAX]);
});

test('the status counts a terminating pod until it has terminated', () => {
  const counts = (phase: string) => {
    const pod: CachedPod = {
      metadata: { ...meta('old'), deletionTimestamp: '2026-01-01T00:00:00Z' },
      spec: { containers: [], nodeName: 'n0' },
      status: { phase, conditions: [{ type: 'Ready', status: 'True' }] },
    };
    const { status } = daemonStatus(set({}), nodes, [pod], 'hash', 0);
    return [status.currentNumberScheduled, status.numberReady];
  };
  assert.deepEqual(counts('Running'), [1, 1]);
  assert.deepEqual(counts('Failed'), [0, 0]);
});

test('a DaemonSet is checked again when a surge pod has been ready for minReadySeconds', () => {
  const readyAt = (name: string, ms: number): CachedPod => {
    const time = new Date(ms).toISOString();
    return {
      metadata: { ...meta(name), creationTimestamp: time },
      spec: { containers: [], nodeName: 'n0' },
      status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: time }] },
    };
  };
  const slow = { ...set({}), spec: { ...set({}).spec, minReadySeconds: 5 } };
  const pods = [readyAt('old', 1000), readyAt('new', 60_000)];
  assert.equal(daemonStatus(slow, nodes, pods, 'hash', 61_000).nextCheckMs, 4000);
});
