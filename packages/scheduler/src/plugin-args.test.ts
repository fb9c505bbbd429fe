import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { labelSetMatcher, type Node } from '@kubelab/api';
import type { ProfileConfig } from './configuration.ts';
import type { ClusterObjects } from './core/framework.ts';
import type { PodInfo } from './core/pod-info.ts';
import { buildProfile } from './profile.ts';
import { clusterOf, node, pod } from './testing/fixtures.ts';

type Placed = readonly [Node, ...PodInfo[]];

const profileWith = (name: string, args: object) => buildProfile({ pluginConfig: [{ name, args }] });

/** Runs one score plugin with the given arguments, and returns the scores in node order. */
function scoresOf(
  [name, args]: readonly [string, object],
  incoming: PodInfo,
  nodes: readonly Placed[],
  objects?: Partial<ClusterObjects>,
) {
  const plugin = profileWith(name, args).scores.find((each) => each.plugin.name === name)?.plugin;
  const cluster = clusterOf(nodes, objects);
  const scorer = plugin?.score(incoming, cluster, cluster.nodes);
  const raw = cluster.nodes.map((each) => scorer?.score(each) ?? 0);
  return scorer?.normalize?.(raw) ?? raw;
}

/**
 * Runs one filter plugin with the given arguments, and returns each node's rejection reasons, or undefined
 * for a node that passes.
 */
function reasonsOf(
  [name, args]: readonly [string, object],
  incoming: PodInfo,
  nodes: readonly Placed[],
  objects?: Partial<ClusterObjects>,
) {
  const plugin = profileWith(name, args).filters.find((each) => each.name === name);
  const cluster = clusterOf(nodes, objects);
  const judge = plugin?.filter(incoming, cluster);
  return cluster.nodes.map((each) => (typeof judge === 'function' ? judge(each)?.reasons[0] : undefined));
}

suite('plugin arguments in a KubeSchedulerConfiguration', () => {
  const gpus = (name: string, used: number): Placed => [
    node(name, { extra: { 'example.com/gpu': '4' } }),
    pod(`on-${name}`, { requests: { 'example.com/gpu': String(used) } }),
  ];

  test('DefaultPreemption accepts the minCandidateNodes arguments, unless both are zero', () => {
    const search = { minCandidateNodesPercentage: 1, minCandidateNodesAbsolute: 5 };
    assert.deepEqual(profileWith('DefaultPreemption', search).preemption, search);
    const none = { minCandidateNodesPercentage: 0, minCandidateNodesAbsolute: 0 };
    assert.throws(() => profileWith('DefaultPreemption', none), /cannot both be zero/);
  });

  test('RequestedToCapacityRatio scoring can bin-pack pods by an extended resource', () => {
    const scoringStrategy = {
      type: 'RequestedToCapacityRatio',
      resources: [{ name: 'example.com/gpu', weight: 3 }],
      requestedToCapacityRatio: {
        shape: [
          { utilization: 0, score: 0 },
          { utilization: 100, score: 10 },
        ],
      },
    };
    const nodes = [gpus('free', 0), gpus('half', 1), gpus('full', 3)];
    const wanted = pod('p', { requests: { 'example.com/gpu': '1' } });
    assert.deepEqual(scoresOf(['NodeResourcesFit', { scoringStrategy }], wanted, nodes), [25, 50, 100]);
    // If a pod does not request the extended resource, all nodes get the same score.
    assert.deepEqual(scoresOf(['NodeResourcesFit', { scoringStrategy }], pod('q'), nodes), [0, 0, 0]);
  });

  test('resource weights affect the score', () => {
    const nodes: Placed[] = [
      [node('cpu-free', { cpu: '4', memory: '4Gi' }), pod('a', { cpu: '0.1', memory: '3Gi' })],
      [node('memory-free', { cpu: '4', memory: '4Gi' }), pod('b', { cpu: '3', memory: '0.1Gi' })],
    ];
    const strategy = (name: string) => ({ scoringStrategy: { resources: [{ name, weight: 1 }] } });
    const incoming = pod('p', { cpu: '100m', memory: '100Mi' });
    const [a = 0, b = 0] = scoresOf(['NodeResourcesFit', strategy('cpu')], incoming, nodes);
    assert.ok(a > b);
    const [c = 0, d = 0] = scoresOf(['NodeResourcesFit', strategy('memory')], incoming, nodes);
    assert.ok(c < d);
  });

  test('NodeResourcesFit skips ignoredResources and ignoredResourceGroups', () => {
    const nodes: Placed[] = [[node('a', { cpu: '4', memory: '4Gi' })]];
    const wanted = pod('p', { requests: { 'example.com/gpu': '1' } });
    assert.deepEqual(reasonsOf(['NodeResourcesFit', {}], wanted, nodes), ['Insufficient example.com/gpu']);
    for (const args of [
      { ignoredResources: ['example.com/gpu'] },
      { ignoredResourceGroups: ['example.com'] },
    ])
      assert.deepEqual(reasonsOf(['NodeResourcesFit', args], wanted, nodes), [undefined]);
  });

  test('addedAffinity applies to every pod', () => {
    const matchExpressions = [{ key: 'disk', operator: 'In', values: ['ssd'] }];
    const addedAffinity = {
      requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] },
    };
    const ssd = node('ssd', { labels: { disk: 'ssd' } });
    const found = reasonsOf(['NodeAffinity', { addedAffinity }], pod('p'), [[ssd], [node('other')]]);
    assert.deepEqual(found, [undefined, "node(s) didn't match scheduler-enforced node affinity"]);
  });

  test('defaultConstraints apply to the pods of a Service if they have no topology spread constraints of their own', () => {
    const constraint = { maxSkew: 1, topologyKey: 'kubernetes.io/hostname' };
    const args = {
      defaultingType: 'List',
      defaultConstraints: [{ ...constraint, whenUnsatisfiable: 'DoNotSchedule' }],
    };
    const web = (name: string) => pod(name, { labels: { app: 'web' } });
    const nodes: Placed[] = [[node('a'), web('1')], [node('b')]];
    const ownerSelector = () => labelSetMatcher({ app: 'web' });
    assert.deepEqual(reasonsOf(['PodTopologySpread', args], web('p'), nodes, { ownerSelector }), [
      "node(s) didn't match pod topology spread constraints",
      undefined,
    ]);
    assert.deepEqual(reasonsOf(['PodTopologySpread', {}], web('p'), nodes, { ownerSelector }), [
      undefined,
      undefined,
    ]);
  });

  test("hardPodAffinityWeight sets the weight of existing pods' required affinity", () => {
    const podAffinityTerm = {
      topologyKey: 'kubernetes.io/hostname',
      labelSelector: { matchLabels: { app: 'web' } },
    };
    const fan = pod('fan', {
      spec: {
        affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [podAffinityTerm] } },
      },
    });
    const nodes: Placed[] = [[node('a'), fan], [node('b')]];
    const incoming = pod('p', { labels: { app: 'web' } });
    const weight = (hardPodAffinityWeight: number) =>
      scoresOf(['InterPodAffinity', { hardPodAffinityWeight }], incoming, nodes);
    assert.deepEqual(weight(5), [100, 0]);
    assert.deepEqual(weight(0), [0, 0]);
  });

  test('a weight of zero and an empty list of resources select the defaults', () => {
    for (const resources of [[], [{ name: 'cpu', weight: 0 }]])
      assert.doesNotThrow(() => profileWith('NodeResourcesFit', { scoringStrategy: { resources } }));
  });

  for (const [what, [name, args], message] of [
    [
      'a misspelt argument',
      ['NodeAffinity', { affinity: {} }],
      /unknown field "affinity" for plugin NodeAffinity/,
    ],
    [
      'defaultConstraints with defaultingType System',
      ['PodTopologySpread', { defaultConstraints: [{ maxSkew: 1 }] }],
      /when .defaultingType is System/,
    ],
    [
      'RequestedToCapacityRatio without a shape',
      ['NodeResourcesFit', { scoringStrategy: { type: 'RequestedToCapacityRatio' } }],
      /at least one point/,
    ],
  ] as const)
    test(`${what} is rejected`, () => assert.throws(() => profileWith(name, args), message));

  test('the built-in queue and bind plugins can be named in a configuration', () => {
    const plugins: ProfileConfig['plugins'] = {
      queueSort: { enabled: [{ name: 'PrioritySort' }] },
      bind: { enabled: [{ name: 'DefaultBinder' }] },
      preEnqueue: { enabled: [{ name: 'SchedulingGates' }] },
    };
    assert.doesNotThrow(() => buildProfile({ plugins }));
  });
});
