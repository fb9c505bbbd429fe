import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DaemonSet, Node } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { BURST_PODS_MAX, planDaemons } from './plan.ts';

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
