import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ControllerRevision, DaemonSet, type NewObject, Node, Pod, type Taint } from '@kubelab/api';
import { rfc3339 } from '@kubelab/component-base';
import { type Harness, podSpec, startHarness } from '../testing/harness.ts';
import { daemonSetController } from './controller.ts';
import { targetNode } from './plan.ts';

const labels = { app: 'agent' };
const node = (
  name: string,
  taints: Taint[] = [],
  nodeLabels: Record<string, string> = {},
): NewObject<Node> => ({
  metadata: { name, labels: nodeLabels },
  spec: { taints },
});
const agent = (spec: object = {}): NewObject<DaemonSet> => ({
  metadata: { name: 'agent', namespace: 'default' },
  spec: {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { ...podSpec, ...spec } },
    updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 1 } },
  },
});
const start = (nodes: NewObject<Node>[], spec: object = {}): Promise<Harness> =>
  startHarness((deps) => [daemonSetController(deps)], {
    prepare: (client) => {
      client.seed(Node, ...nodes);
      client.seed(DaemonSet, agent(spec));
    },
  });
const targets = ({ client }: Harness) =>
  client
    .objects(Pod)
    .map((pod) => targetNode(pod) ?? '')
    .toSorted((a, b) => (a < b ? -1 : 1));
const run = async ({ client, clock, quiet }: Harness) => {
  for (const pod of client.objects(Pod)) {
    client.mutate(Pod, `default/${pod.metadata.name}`, (object) => {
      object.spec.nodeName ??= targetNode(object);
      object.status = {
        phase: 'Running',
        conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: rfc3339(clock.now()) }],
      };
    });
  }
  await quiet();
};

test('DS-1 every eligible node runs one daemon pod, including nodes that join later and unhealthy nodes', async (t) => {
  const harness = await start([
    node('a'),
    node('b', [{ key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' }]),
    node('c', [{ key: 'dedicated', value: 'gpu', effect: 'NoSchedule' }]),
  ]);
  t.after(harness.stop);
  assert.deepEqual(targets(harness), ['a', 'b']);
  harness.client.seed(Node, node('d'));
  await harness.quiet();
  assert.deepEqual(targets(harness), ['a', 'b', 'd']);
  await run(harness);
  const status = harness.client.find(DaemonSet, 'default/agent')?.status;
  assert.deepEqual([status?.desiredNumberScheduled, status?.numberReady, status?.numberAvailable], [3, 3, 3]);
});

test('conditions that other writers added to the status are preserved', async (t) => {
  const harness = await start([node('a')]);
  t.after(harness.stop);
  const stored = () => harness.client.find(DaemonSet, 'default/agent')?.status;
  const condition = { type: 'Checked', status: 'True' };
  harness.client.mutate(DaemonSet, 'default/agent', (set) => {
    if (set.status !== undefined) set.status.conditions = [condition];
  });
  await run(harness);
  assert.equal(stored()?.numberReady, 1);
  assert.deepEqual(stored()?.conditions, [condition]);
});

test('DS-1 the daemon pod is deleted from a node that is no longer eligible', async (t) => {
  const harness = await start([node('a', [], { role: 'edge' }), node('b')], {
    nodeSelector: { role: 'edge' },
  });
  t.after(harness.stop);
  assert.deepEqual(targets(harness), ['a']);
  harness.client.mutate(Node, 'a', ({ metadata }) => {
    metadata.labels = {};
  });
  harness.client.mutate(Node, 'b', ({ metadata }) => {
    metadata.labels = { role: 'edge' };
  });
  await harness.quiet();
  assert.deepEqual(targets(harness), ['b']);
});

test('DS-2 an update replaces available daemon pods one at a time', async (t) => {
  const harness = await start([node('a'), node('b'), node('c')]);
  t.after(harness.stop);
  await run(harness);
  harness.client.mutate(DaemonSet, 'default/agent', (set) => {
    set.spec.template.spec.containers = [{ name: 'web', image: 'web:2' }];
  });
  await harness.quiet();
  const updated = () =>
    harness.client.objects(Pod).filter(({ spec }) => spec.containers[0]?.image === 'web:2').length;
  for (const want of [1, 2, 3]) {
    assert.equal(updated(), want);
    await run(harness);
  }
  assert.equal(harness.client.find(DaemonSet, 'default/agent')?.status?.updatedNumberScheduled, 3);
});

test('a daemon pod stays on a node that gets a NoSchedule taint, until an update deletes it', async (t) => {
  const harness = await start([node('a'), node('b')]);
  t.after(harness.stop);
  await run(harness);
  harness.client.mutate(Node, 'a', (tainted) => {
    tainted.spec.taints = [{ key: 'busy', effect: 'NoSchedule' }];
  });
  await harness.quiet();
  assert.deepEqual(targets(harness), ['a', 'b']);
  harness.client.mutate(DaemonSet, 'default/agent', (set) => {
    set.spec.template.spec.containers = [{ name: 'web', image: 'web:2' }];
  });
  await harness.quiet();
  await run(harness);
  assert.deepEqual(targets(harness), ['b']);
});

test('a failed daemon pod is deleted and recreated after a delay', async (t) => {
  const harness = await start([node('a')]);
  t.after(harness.stop);
  const [first] = harness.client.objects(Pod);
  harness.client.mutate(Pod, `default/${first?.metadata.name}`, (pod) => {
    pod.status = { phase: 'Failed' };
  });
  await harness.pass(5_000);
  assert.equal(harness.client.objects(Pod)[0]?.metadata.uid, first?.metadata.uid);
  await harness.pass(6_000);
  const [second] = harness.client.objects(Pod);
  assert.notEqual(second?.metadata.uid, first?.metadata.uid);
  const { name } = first?.metadata ?? {};
  const why = `Found failed daemon pod default/${name} on node a, will try to kill it`;
  assert.ok(harness.events.some(({ reason, message }) => reason === 'FailedDaemonPod' && message === why));
  assert.deepEqual(targets(harness), ['a']);
});

test('DS-4 with maxSurge a node keeps its old daemon pod until the new one is available', async (t) => {
  const harness = await start([node('a'), node('b')]);
  t.after(harness.stop);
  harness.client.mutate(DaemonSet, 'default/agent', (set) => {
    set.spec.updateStrategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } };
  });
  await run(harness);
  harness.client.mutate(DaemonSet, 'default/agent', (set) => {
    set.spec.template.spec.containers = [{ name: 'web', image: 'web:2' }];
  });
  await harness.quiet();
  const images = () =>
    harness.client
      .objects(Pod)
      .map(({ spec }) => spec.containers[0]?.image ?? '')
      .toSorted((a, b) => (a < b ? -1 : 1));
  assert.deepEqual(images(), ['web:1', 'web:1', 'web:2']);
  await run(harness);
  assert.deepEqual(images(), ['web:1', 'web:2', 'web:2']);
  await run(harness);
  assert.deepEqual(images(), ['web:2', 'web:2']);
});

test('with maxSurge, an old pod leaves a node that is no longer tolerated once the other nodes have available pods', async (t) => {
  const tainted = (name: string) => node(name, [{ key: name, effect: 'NoSchedule' }]);
  const harness = await start([tainted('a'), tainted('b')], {
    tolerations: [{ key: 'a', operator: 'Exists' }],
  });
  t.after(harness.stop);
  await run(harness);
  harness.client.mutate(DaemonSet, 'default/agent', ({ spec }) => {
    spec.updateStrategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } };
    spec.template.spec.tolerations = [{ key: 'b', operator: 'Exists' }];
  });
  await harness.quiet();
  assert.deepEqual(targets(harness), ['a', 'b']);
  await run(harness);
  assert.deepEqual(targets(harness), ['b']);
});

test('a terminated daemon pod is replaced even if a finalizer keeps it', async (t) => {
  const harness = await start([node('a')]);
  t.after(harness.stop);
  harness.client.mutate(Pod, `default/${harness.client.objects(Pod)[0]?.metadata.name}`, (pod) => {
    pod.metadata.finalizers = ['example.com/keep'];
    pod.status = { phase: 'Succeeded' };
  });
  await harness.quiet();
  assert.deepEqual(targets(harness), ['a', 'a']);
});

test('an unscheduled daemon pod is deleted with its node', async (t) => {
  const harness = await start([node('a'), node('b')]);
  t.after(harness.stop);
  harness.client.removeNow(Node, 'a');
  await harness.quiet();
  assert.deepEqual(targets(harness), ['b']);
});

test('an old revision that still has pods is kept, but counts against the history limit', async (t) => {
  const { client, pass, stop } = await start([node('a')]);
  t.after(stop);
  for (const image of ['second', 'third']) {
    client.mutate(DaemonSet, 'default/agent', ({ spec }) => {
      Object.assign(spec, { revisionHistoryLimit: 1, updateStrategy: { type: 'OnDelete' } });
      spec.template.spec.containers = [{ name: 'agent', image }];
    });
    await pass(1_000);
  }
  assert.deepEqual(
    new Set(client.objects(ControllerRevision).map(({ revision }) => revision)),
    new Set([1, 3]),
  );
});
