import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Node, Pod, PodDisruptionBudget } from '@kubelab/api';
import { buildProfile } from '../profile.ts';
import { clusterOf, node, pod } from '../testing/fixtures.ts';
import type { ClusterObjects } from './framework.ts';
import type { PodInfo } from './pod-info.ts';
import { planPreemption } from './preemption.ts';
import { findFeasible } from './select-node.ts';

function plan(
  incoming: PodInfo,
  nodes: readonly (readonly [Node, ...PodInfo[]])[],
  objects: Partial<ClusterObjects> = {},
): string {
  const profile = buildProfile();
  const cluster = clusterOf(nodes, objects);
  const nominations = new Map();
  const { diagnosis } = findFeasible(incoming, profile, { cluster, nominations });
  assert.ok(diagnosis !== undefined, 'it does not fit without');
  const result = planPreemption(incoming, { profile, cluster, nominations, diagnosis });
  if (result.nodeName === undefined) return result.message;
  return `${result.nodeName}: ${result.victims.map(({ pod }) => pod.metadata.name).join(' ')}`;
}

const p = (
  name: string,
  priority: number,
  cpu = '1',
  spec: Partial<Pod['spec']> = {},
  startTime = '2026-01-01T00:00:00Z',
) => pod(name, { cpu, spec: { priority, ...spec }, status: { startTime } });
const n = (name: string, cpu = '2') => node(name, { cpu });
const nominated = pod('vip', { cpu: '1', spec: { priority: 10 }, status: { nominatedNodeName: 'a' } });
const terminating = (reason: string) =>
  pod('x', {
    cpu: '1',
    spec: { priority: 1 },
    metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' },
    status: { conditions: [{ type: 'DisruptionTarget', status: 'True', reason }] },
  });

const cases: [string, PodInfo, (readonly [Node, ...PodInfo[]])[], string][] = [
  [
    'the fewest and least important pods are preempted',
    p('vip', 10),
    [[n('a'), p('low', 1), p('mid', 5)]],
    'a: low',
  ],
  ['as many victims as are needed', p('vip', 10, '2'), [[n('a'), p('low', 1), p('mid', 5)]], 'a: mid low'],
  [
    'the node whose most important victim is least important',
    p('vip', 10),
    [
      [n('a', '1'), p('x', 5)],
      [n('b', '1'), p('y', 2)],
    ],
    'b: y',
  ],
  [
    'ties go to the node with the fewest victims',
    p('vip', 10, '2'),
    [
      [n('a'), p('x', 5), p('y', 5)],
      [n('b'), p('z', 5, '2')],
    ],
    'b: z',
  ],
  [
    'ties go to the node whose victims started last',
    p('vip', 10),
    [
      [n('a', '1'), p('x', 5)],
      [n('b', '1'), p('y', 5, '1', {}, '2026-02-01T00:00:00Z')],
    ],
    'b: y',
  ],
  [
    'pods of equal priority are not preempted',
    p('vip', 5),
    [[n('a', '1'), p('x', 5)]],
    '0/1 nodes are available: 1 No preemption victims found for incoming pod.',
  ],
  [
    'no pod is preempted if that would not help',
    p('vip', 10, '9'),
    [[n('a'), p('x', 1)]],
    '0/1 nodes are available: 1 Preemption is not helpful for scheduling.',
  ],
  [
    'a pod with preemptionPolicy Never waits',
    p('vip', 10, '1', { preemptionPolicy: 'Never' }),
    [[n('a', '1'), p('x', 1)]],
    'not eligible due to preemptionPolicy=Never.',
  ],
  [
    'no more victims while earlier ones are still terminating',
    nominated,
    [[n('a', '1'), terminating('PreemptionByScheduler')]],
    'not eligible due to a terminating pod on the nominated node.',
  ],
  [
    'a pod that terminates for another reason does not delay preemption',
    nominated,
    [[n('a', '1'), terminating('EvictionByEvictionAPI')]],
    'a: x',
  ],
  [
    'a pod does not wait for victims on a node that it can no longer use',
    nominated,
    [
      [node('a', { cpu: '1', spec: { unschedulable: true } }), terminating('PreemptionByScheduler')],
      [n('b', '1'), p('y', 5)],
    ],
    'b: y',
  ],
];
for (const [name, incoming, nodes, want] of cases) {
  test(name, () => assert.equal(plan(incoming, nodes), want));
}

test('preemption evicts a pod whose anti-affinity blocks the preemptor, even if resources are sufficient', () => {
  const requiredDuringSchedulingIgnoredDuringExecution = [
    { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'vip' } } },
  ];
  const jealous = p('jealous', 1, '100m', {
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution } },
  });
  const vip = pod('vip', { labels: { app: 'vip' }, spec: { priority: 10 } });
  assert.equal(plan(vip, [[n('a'), jealous, p('other', 1, '100m')]]), 'a: jealous');
});

test('preemption avoids violating a PodDisruptionBudget if there are other victims', () => {
  const budget = (disruptionsAllowed: number): PodDisruptionBudget => ({
    metadata: { name: 'b', uid: 'b', resourceVersion: '1', creationTimestamp: '2026-01-01T00:00:00Z' },
    spec: { selector: { matchLabels: { app: 'web' } } },
    status: { disruptionsAllowed },
  });
  const web = (name: string, priority: number) =>
    pod(name, { cpu: '1', labels: { app: 'web' }, spec: { priority } });
  const nodes = [
    [n('a', '1'), web('guarded', 1)],
    [n('b', '1'), p('free', 5)],
  ] as const;
  const vip = p('vip', 10);
  const under = (allowed: number) => ({ disruptionBudgets: () => [budget(allowed)] });
  assert.equal(plan(vip, nodes, under(1)), 'a: guarded');
  assert.equal(plan(vip, nodes, under(0)), 'b: free');
  assert.equal(plan(vip, [nodes[0]], under(0)), 'a: guarded', 'a budget does not stop an important pod');
  assert.equal(plan(vip, [[n('c', '2'), web('guarded', 1), p('other', 5)]], under(0)), 'c: other');
  const ofAll = { ...budget(0), spec: { selector: {} } };
  const elsewhere = pod('free', { cpu: '1', namespace: 'other', spec: { priority: 5 } });
  assert.equal(
    plan(vip, [nodes[0], [n('b', '1'), elsewhere]], {
      disruptionBudgets: (namespace) => (namespace === 'default' ? [ofAll] : []),
    }),
    'b: free',
    'an empty selector covers the whole namespace',
  );
});
