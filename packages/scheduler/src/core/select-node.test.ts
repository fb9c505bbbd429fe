import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '@kubelab/api';
import { seededRandom } from '@kubelab/component-base';
import { buildProfile } from '../profile.ts';
import { clusterOf, node, pod } from '../testing/fixtures.ts';
import { fitMessage } from './fit-message.ts';
import type { FilterPlugin, ScorePlugin } from './framework.ts';
import type { PodInfo } from './pod-info.ts';
import { findFeasible, pickBest, scoreByRule, type SearchInput, totalsOf } from './select-node.ts';

const forNodes = (...terms: readonly (readonly string[])[]): Partial<Pod['spec']> => {
  const nodeSelectorTerms = terms.map((values) => ({
    matchFields: [{ key: 'metadata.name', operator: 'In', values: [...values] }],
  }));
  return {
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
  };
};
const cluster = clusterOf([
  [node('a', { cpu: '1' })],
  [node('b', { spec: { unschedulable: true } })],
  [node('c', { spec: { taints: [{ key: 'x', effect: 'NoSchedule' }] } })],
]);

test("if a pod's affinity names specific nodes, NodeAffinity rejects all other nodes before any other filter runs", () => {
  const messageFor = (spec: Partial<Pod['spec']>) => {
    const { diagnosis } = findFeasible(pod('p', { cpu: '2', spec }), buildProfile(), {
      cluster,
      nominations: new Map(),
    });
    return diagnosis && fitMessage(diagnosis);
  };
  assert.equal(
    messageFor(forNodes(['a'])),
    "0/3 nodes are available: 1 Insufficient cpu, 2 node(s) didn't satisfy plugin(s) [NodeAffinity].",
  );
  assert.equal(
    messageFor(forNodes(['a'], ['b'])),
    "0/3 nodes are available: 1 Insufficient cpu, 1 node(s) didn't satisfy plugin(s) [NodeAffinity], 1 node(s) were unschedulable.",
  );
});

const three = clusterOf(['a', 'b', 'c'].map((name) => [node(name, { cpu: '1' })]));

function feasibleNames(wanted: PodInfo, search: Partial<SearchInput> = {}, profile = buildProfile()) {
  const result = findFeasible(wanted, profile, { cluster: three, nominations: new Map(), ...search });
  return result.diagnosis === undefined
    ? result.feasible.map(({ name }) => name)
    : fitMessage(result.diagnosis);
}

test('in a large cluster, the search stops after enough nodes, and the next one continues from there', () => {
  const large = clusterOf(Array.from({ length: 150 }, (_, index) => [node(`${index}`)]));
  const first = findFeasible(pod('p'), buildProfile(), { cluster: large, nominations: new Map() });
  assert.equal(first.examined, 100);

  const names = feasibleNames(pod('p'), { cluster: large, firstIndex: first.examined });
  assert.deepEqual([names.length, names[0], names[1], names.at(-1)], [100, '100', '101', '49']);
  assert.deepEqual(feasibleNames(pod('p')), ['a', 'b', 'c']);
});

test('a pod that has preempted others takes its nominated node if it fits there, and any other node if not', () => {
  const nominated = pod('p', { cpu: '1', status: { nominatedNodeName: 'b' } });
  const search = { cluster: three, nominations: new Map() };
  assert.deepEqual(feasibleNames(nominated), ['b']);
  assert.equal(findFeasible(nominated, buildProfile(), search).examined, 0);
  assert.deepEqual(feasibleNames(nominated, { prefersNominated: false }), ['a', 'b', 'c']);

  const nominations = new Map([['b', [pod('rival', { cpu: '1' })]]]);
  assert.deepEqual(feasibleNames(nominated, { nominations }), ['a', 'c']);
});

test('a nominated pod reserves its node against other pods, unless they have a higher priority', () => {
  const withPriority = (name: string, priority: number) => pod(name, { cpu: '1', spec: { priority } });
  const nominations = new Map([['a', [withPriority('nominated', 5)]]]);
  const mayUseIt = (wanted: PodInfo) => feasibleNames(wanted, { nominations }).includes('a');

  const pods = [
    withPriority('low', 4),
    withPriority('same', 5),
    withPriority('high', 6),
    withPriority('nominated', 5),
  ];
  assert.deepEqual(pods.map(mayUseIt), [false, false, true, true]);
});

test('a pod is not placed next to a nominated pod that it needs, because that pod may never arrive', () => {
  const term = { labelSelector: { matchLabels: { app: 'db' } }, topologyKey: 'kubernetes.io/hostname' };
  const affinity = { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  const nominations = new Map([['a', [pod('db', { labels: { app: 'db' } })]]]);
  assert.match(
    String(feasibleNames(pod('p', { spec: { affinity } }), { nominations })),
    /^0\/3 nodes are available/,
  );
});

test("a plugin's error fails the attempt even if another node fits, and a pod-wide rejection checks no node", () => {
  const withFilter = (filter: FilterPlugin['filter']) => ({
    ...buildProfile(),
    filters: [{ name: 'Test', wakesOn: [], filter }],
  });
  const search = { cluster: three, nominations: new Map() };
  const error = { reasons: ['broken'], isUnresolvable: false, isError: true };

  const failing = withFilter(
    () =>
      ({ name }) =>
        name === 'b' ? error : undefined,
  );
  assert.deepEqual(findFeasible(pod('p'), failing, search).diagnosis?.preFilter, {
    plugin: 'Test',
    ...error,
  });

  const { examined, diagnosis } = findFeasible(
    pod('p'),
    withFilter(() => ({ reasons: ['no'], isUnresolvable: true })),
    search,
  );
  assert.deepEqual([examined, diagnosis?.preFilter?.reasons], [0, ['no']]);
});

test("preemption is not tried on nodes that a pod's affinity excludes by name", () => {
  const { diagnosis } = findFeasible(pod('p', { cpu: '2', spec: forNodes(['a']) }), buildProfile(), {
    cluster: three,
    nominations: new Map(),
  });
  assert.equal(diagnosis?.verdicts.get('b')?.isUnresolvable, true);
});

test('the node with the highest weighted sum of scores wins, and ties are broken at random', () => {
  const scoring = (weight: number, scores: Record<string, number>) => {
    const plugin: ScorePlugin = {
      name: `${weight}`,
      score: () => ({ score: ({ name }) => scores[name] ?? 0 }),
    };
    return { plugin, weight };
  };
  const profile = { ...buildProfile(), scores: [scoring(1, { a: 50, c: 20 }), scoring(2, { b: 30, c: 20 })] };
  const totals = totalsOf(scoreByRule(pod('p'), profile, three, three.nodes), 3);
  assert.deepEqual(totals, [50, 60, 60]);

  const random = seededRandom(1);
  const winners = Array.from({ length: 20 }, () => pickBest(three.nodes, totals, random).name);
  assert.deepEqual(new Set(winners), new Set(['b', 'c']));
  assert.deepEqual(
    scoreByRule(pod('p'), profile, three, three.nodes.slice(0, 1)),
    [],
    'a single node is not scored',
  );
});
