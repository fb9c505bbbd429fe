import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  getCondition,
  Lease,
  type NewObject,
  Node,
  Pod,
  ReplicaSet,
  type Taint,
  type Toleration,
} from '@kubelab/api';
import { failing, type FakeKubeClient } from '@kubelab/client/testing';
import { Metrics, rfc3339, rfc3339Micro } from '@kubelab/component-base';
import { FakeClock, metricValue } from '@kubelab/component-base/testing';
import { adaptiveGrace } from '../optional/adaptive-grace/part.ts';
import { replicaSetController } from '../replica-set/controller.ts';
import { taintEvictionController } from '../taint-eviction/controller.ts';
import { type Harness, makeReady, podSpec, startHarness } from '../testing/harness.ts';
import { nodeLifecycleController, type NodeLifecycleFlags } from './controller.ts';

const STARTUP_GRACE_MS = 20_000;

const lab: NodeLifecycleFlags = {
  'node-monitor-period': 1_000,
  'node-monitor-grace-period': 4_000,
  'node-startup-grace-period': STARTUP_GRACE_MS,
  'unhealthy-zone-threshold': 0.55,
  'node-eviction-rate': 100,
  'secondary-node-eviction-rate': 0.1,
  'large-cluster-size-threshold': 0,
};

const readyNode = (name: string): NewObject<Node> => ({
  metadata: { name, labels: {} },
  spec: {},
  status: {
    conditions: [
      { type: 'Ready', status: 'True', reason: 'KubeletReady', lastHeartbeatTime: '2026-01-01T00:00:00Z' },
      { type: 'MemoryPressure', status: 'False', lastHeartbeatTime: '2026-01-01T00:00:00Z' },
    ],
  },
});

interface Lab extends Harness {
  readonly metrics: Metrics;
  /** Advances the clock while the given nodes and the leader renew their leases every second. */
  readonly live: (ms: number, ...nodes: string[]) => Promise<void>;
}

async function start(
  nodeNames: readonly string[],
  options = lab,
  more?: (client: FakeKubeClient) => void,
  processStartMs?: number,
): Promise<Lab> {
  const metrics = new Metrics();
  const harness = await startHarness(
    (deps) => [
      nodeLifecycleController({ ...deps, metrics }, options, { processStartMs, adaptiveGrace }),
      taintEvictionController(deps),
      replicaSetController(deps),
    ],
    {
      prepare: (client) => {
        client.seed(Node, ...nodeNames.map(readyNode));
        for (const name of nodeNames) {
          client.seed(Lease, {
            metadata: { name, namespace: 'kube-node-lease' },
            spec: { holderIdentity: name },
          });
        }
        client.seed(Lease, {
          metadata: { name: 'kube-controller-manager', namespace: 'kube-system' },
          spec: {},
        });
        more?.(client);
      },
    },
  );
  const renew = (key: string) =>
    harness.client.mutate(Lease, key, (lease) => {
      lease.spec.renewTime = rfc3339Micro(harness.clock.now());
    });
  return {
    ...harness,
    metrics,
    async live(ms, ...nodes) {
      for (let passed = 0; passed < ms; passed += 1_000) {
        await harness.pass(1_000);
        for (const node of nodes) renew(`kube-node-lease/${node}`);
        renew('kube-system/kube-controller-manager');
        await harness.quiet();
      }
    },
  };
}

const ready = (client: FakeKubeClient, name: string) =>
  getCondition(client.find(Node, name)?.status?.conditions, 'Ready');
const taints = (client: FakeKubeClient, name: string) =>
  (client.find(Node, name)?.spec.taints ?? []).map(({ key, effect }) => `${key}:${effect}`);

test('a node that stops renewing its lease becomes Unknown and tainted after the grace period; other nodes are unaffected', async (t) => {
  const { client, live, metrics, stop } = await start(['node-1', 'node-2']);
  t.after(stop);
  await live(10_000, 'node-1', 'node-2');
  assert.equal(ready(client, 'node-2')?.status, 'True');
  await live(3_000, 'node-1');
  assert.equal(ready(client, 'node-2')?.status, 'True');
  await live(2_000, 'node-1');
  assert.equal(ready(client, 'node-1')?.status, 'True');
  assert.deepEqual(taints(client, 'node-1'), []);
  const condition = ready(client, 'node-2');
  assert.deepEqual([condition?.status, condition?.reason], ['Unknown', 'NodeStatusUnknown']);
  assert.equal(condition?.message, 'Kubelet stopped posting node status.');
  assert.equal(condition?.lastHeartbeatTime, '2026-01-01T00:00:00Z');
  assert.deepEqual(taints(client, 'node-2'), [
    'node.kubernetes.io/unreachable:NoSchedule',
    'node.kubernetes.io/unreachable:NoExecute',
  ]);
  for (const [name, value] of Object.entries({
    unhealthy_nodes_in_zone: 1,
    zone_health: 50,
    evictions_total: 1,
  }))
    assert.equal(await metricValue(metrics, `node_collector_${name}`, { zone: '' }), value, name);
});

test('the taints are removed from a node that recovers', async (t) => {
  const { client, live, clock, stop } = await start(['node-1', 'node-2']);
  t.after(stop);
  await live(1_000, 'node-1', 'node-2');
  await live(6_000, 'node-1');
  assert.equal(taints(client, 'node-2').length, 2);
  client.mutate(Node, 'node-2', (node) => {
    const condition = getCondition(node.status?.conditions, 'Ready');
    assert(condition !== undefined);
    Object.assign(condition, { status: 'True', lastHeartbeatTime: rfc3339(clock.now()) });
  });
  await live(3_000, 'node-1', 'node-2');
  assert.deepEqual(taints(client, 'node-2'), []);
  assert.equal(ready(client, 'node-2')?.status, 'True');
});

test('NL-1 after a controller restart, a node with an old lease gets the startup grace period to renew it', async (t) => {
  const { client, live, stop } = await start(['node-1', 'node-2']);
  t.after(stop);
  await live(STARTUP_GRACE_MS - 2_000, 'node-1');
  assert.equal(ready(client, 'node-2')?.status, 'True');
  await live(4_000, 'node-1');
  assert.equal(ready(client, 'node-2')?.status, 'Unknown');
});

test('NL-1 a node gets no startup grace period if it renewed its lease while the new leader was still on standby', async (t) => {
  const nowMs = new FakeClock().now();
  const renewals = {
    died: nowMs - 5_000,
    'just-died': nowMs,
    starting: nowMs - 10_000,
    'clock-ahead': nowMs + 60_000,
  };
  const prepare = (client: FakeKubeClient) => {
    for (const [name, ms] of Object.entries(renewals)) {
      client.mutate(Lease, `kube-node-lease/${name}`, (lease) => {
        lease.spec.renewTime = rfc3339Micro(ms);
      });
    }
  };
  const names = Object.keys(renewals);
  const { client, live, stop } = await start(['alive', ...names], lab, prepare, nowMs - 10_000);
  t.after(stop);
  const statuses = () => names.map((name) => ready(client, name)?.status);
  await live(3_000, 'alive');
  assert.deepEqual(statuses(), ['True', 'True', 'True', 'True']);
  await live(2_000, 'alive');
  assert.deepEqual(statuses(), ['Unknown', 'Unknown', 'True', 'True']);
});

test('NL-2 no pods are evicted after a period in which the controller could not reach the API server', async (t) => {
  const { client, live, pass, stop } = await start(['node-1', 'node-2']);
  t.after(stop);
  await live(5_000, 'node-1', 'node-2');
  // The API server is unreachable for a minute, and leases are not renewed.
  client.intercept(failing({ verb: 'list', resource: 'leases' }, undefined, 100));
  await pass(60_000);
  await live(3_000, 'node-1', 'node-2');
  assert.equal(ready(client, 'node-1')?.status, 'True');
  assert.equal(ready(client, 'node-2')?.status, 'True');
});

test('NL-3 nodes are marked Unknown if no lease is renewed but the API server responds', async (t) => {
  const { client, pass, stop } = await start(['node-1']);
  t.after(stop);
  for (let second = 0; second < 30; second++) await pass(1_000);
  assert.equal(ready(client, 'node-1')?.status, 'Unknown');
});

test('pods of an unreachable node become unready at once, are evicted when their toleration expires, and are replaced', async (t) => {
  const labels = { app: 'web' };
  const tolerations: Toleration[] = [
    { key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 1 },
  ];
  const harness = await start(['node-1', 'node-2'], lab, (client) => {
    const template = { metadata: { labels }, spec: { ...podSpec, nodeName: 'node-2', tolerations } };
    client.seed(ReplicaSet, {
      metadata: { name: 'web', namespace: 'default' },
      spec: { replicas: 2, selector: { matchLabels: labels }, template },
    });
  });
  const { client, clock, live, pass, events, stop } = harness;
  t.after(stop);
  const first = client.objects(Pod);
  for (const pod of first) makeReady(client, pod, rfc3339(clock.now()));
  await live(1_000, 'node-1', 'node-2');
  await live(4_000, 'node-1');
  await pass(100);
  const isReady = (pod: Pod) => getCondition(pod.status?.conditions, 'Ready')?.status;
  assert.deepEqual(client.objects(Pod).map(isReady), ['False', 'False']);
  const told = events.filter(({ about, reason }) => about.startsWith('Pod/') && reason === 'NodeNotReady');
  assert.deepEqual(
    [new Set(told.map(({ about }) => about)).size, told[0]?.message],
    [2, 'Node is not ready'],
  );
  assert.deepEqual(
    new Set(client.objects(Pod).map((pod) => pod.metadata.uid)),
    new Set(first.map((pod) => pod.metadata.uid)),
  );
  await pass(1_100);
  const uids = new Set(first.map(({ metadata }) => metadata.uid));
  assert.equal(client.objects(Pod).length, 2);
  assert(client.objects(Pod).every(({ metadata }) => !uids.has(metadata.uid)));
  const eviction = events.find(({ reason }) => reason === 'TaintManagerEviction');
  assert.match(eviction?.message ?? '', /^Marking for deletion Pod default\/web-/);
});

const isTainted = (client: FakeKubeClient, name: string) =>
  taints(client, name).includes('node.kubernetes.io/unreachable:NoExecute');

test('NL-5 no pods are evicted when all nodes go down one by one and come back one by one', async (t) => {
  const { client, live, stop } = await start(['node-1', 'node-2', 'node-3']);
  t.after(stop);
  const seen: string[] = [];
  const watch = async (seconds: number, ...nodes: string[]) => {
    for (let second = 0; second < seconds; second++) {
      await live(1_000, ...nodes);
      seen.push(...['node-1', 'node-2', 'node-3'].filter((name) => isTainted(client, name)));
    }
  };
  await watch(3, 'node-1', 'node-2', 'node-3');
  await watch(1, 'node-1', 'node-2');
  await watch(1, 'node-1');
  await watch(20);
  await watch(2, 'node-2');
  await watch(6, 'node-1', 'node-2', 'node-3');
  assert.deepEqual(seen, []);
});

test('NL-5 pods are evicted within seconds when two of three nodes die', async (t) => {
  const { client, live, stop } = await start(['node-1', 'node-2', 'node-3']);
  t.after(stop);
  await live(3_000, 'node-1', 'node-2', 'node-3');
  await live(6_000, 'node-1');
  assert.deepEqual(
    ['node-1', 'node-2', 'node-3'].map((name) => isTainted(client, name)),
    [false, true, true],
  );
});

test('when most of ten nodes go down at once, they are tainted one by one at the reduced eviction rate', async (t) => {
  const names = Array.from({ length: 10 }, (_, index) => `node-${index}`);
  const { client, live, stop } = await start(names);
  t.after(stop);
  const count = () => names.filter((name) => isTainted(client, name)).length;
  await live(3_000, ...names);
  await live(8_000, ...names.slice(0, 3));
  assert.equal(count(), 0);
  await live(20_000, ...names.slice(0, 3));
  assert(count() >= 1 && count() <= 3, `${count()} of seven`);
});

test('NL-4 the grace period grows if all nodes send heartbeats less often, but a dead node is still detected', async (t) => {
  const { client, live, stop } = await start(['node-1', 'node-2', 'node-3']);
  t.after(stop);
  for (let round = 0; round < 5; round++) {
    await live(2_000);
    await live(1_000, 'node-1', 'node-2', 'node-3');
  }
  for (let round = 0; round < 2; round++) {
    await live(2_000);
    await live(1_000, 'node-1', 'node-2');
  }
  assert.equal(ready(client, 'node-3')?.status, 'True');
  for (let round = 0; round < 3; round++) {
    await live(2_000);
    await live(1_000, 'node-1', 'node-2');
  }
  assert.deepEqual([isTainted(client, 'node-1'), isTainted(client, 'node-3')], [false, true]);
});

test('NL-6 slow requests extend the grace period only a little while another node is punctual', async (t) => {
  const { client, clock, live, stop } = await start(['node-1', 'node-2']);
  t.after(stop);
  await live(3_000, 'node-1', 'node-2');
  client.intercept(async ({ verb, resource }) => {
    if (verb === 'list' && resource === 'leases') await clock.sleep(500);
    return undefined;
  });
  await live(5_000, 'node-1');
  assert.equal(ready(client, 'node-2')?.status, 'True');
  await live(3_000, 'node-1');
  assert.equal(isTainted(client, 'node-2'), true);
});

test('NL-4 one slow request does not postpone the next check of a dead node', async (t) => {
  const { client, clock, live, stop } = await start(['node-1', 'node-2']);
  t.after(stop);
  await live(3_000, 'node-1', 'node-2');
  let count = 0;
  client.intercept(async ({ verb, resource }) => {
    if (verb === 'list' && resource === 'leases' && count++ === 0) await clock.sleep(900);
    return undefined;
  });
  await live(10_000, 'node-1');
  assert.equal(isTainted(client, 'node-2'), true);
});

test('no pods are evicted when all nodes are unreachable', async (t) => {
  const { client, live, stop } = await start(['node-1', 'node-2']);
  t.after(stop);
  await live(1_000, 'node-1', 'node-2');
  await live(8_000);
  assert.equal(ready(client, 'node-1')?.status, 'Unknown');
  for (const name of ['node-1', 'node-2']) {
    assert.deepEqual(taints(client, name), ['node.kubernetes.io/unreachable:NoSchedule']);
  }
});

test('a node has the unschedulable taint while it is cordoned', async (t) => {
  const { client, quiet, stop } = await start(['node-1']);
  t.after(stop);
  const cordon = async (unschedulable: boolean) => {
    client.mutate(Node, 'node-1', (node) => {
      node.spec.unschedulable = unschedulable;
    });
    await quiet();
    return taints(client, 'node-1');
  };
  assert.deepEqual(await cordon(true), ['node.kubernetes.io/unschedulable:NoSchedule']);
  assert.deepEqual(await cordon(false), []);
});

test('pods stay ready when their node itself reports that it is NotReady', async (t) => {
  const { client, clock, live, stop } = await start(['node-1', 'node-2']);
  t.after(stop);
  const pod = await client.create(Pod, {
    metadata: { name: 'web', namespace: 'default' },
    spec: { ...podSpec, tolerations: [{ operator: 'Exists' }] },
  });
  makeReady(client, pod, rfc3339(clock.now()));
  await live(1_000, 'node-1', 'node-2');
  client.mutate(
    Node,
    'node-1',
    (node) => void (node.status = { conditions: [{ type: 'Ready', status: 'False' }] }),
  );
  await live(3_000, 'node-1', 'node-2');
  assert.ok(taints(client, 'node-1').includes('node.kubernetes.io/not-ready:NoSchedule'));
  assert.equal(getCondition(client.find(Pod, 'default/web')?.status?.conditions, 'Ready')?.status, 'True');
});

test('a node with the exclude-disruption label is tainted for eviction even if no node is healthy', async (t) => {
  const { client, live, stop } = await start(['node-1']);
  t.after(stop);
  client.mutate(Node, 'node-1', (node) => {
    node.metadata.labels = { 'node.kubernetes.io/exclude-disruption': 'true' };
    node.status = { conditions: [{ type: 'Ready', status: 'False' }] };
  });
  await live(1_000, 'node-1');
  assert.ok(taints(client, 'node-1').includes('node.kubernetes.io/not-ready:NoExecute'));
});

const NOT_READY = 'node.kubernetes.io/not-ready';
const ZONE = 'topology.kubernetes.io/zone';
const nodeNames = (count: number) => Array.from({ length: count }, (_, index) => `node-${index + 1}`);

/** Writes the Ready condition as the node's kubelet would. */
function report(client: FakeKubeClient, name: string, status: 'True' | 'False'): void {
  const lastHeartbeatTime = '2026-01-01T00:00:01Z';
  client.mutate(
    Node,
    name,
    (node) => void (node.status = { conditions: [{ type: 'Ready', status, lastHeartbeatTime }] }),
  );
}
const notReady = (names: readonly string[]) => (client: FakeKubeClient) => {
  for (const name of names) report(client, name, 'False');
};
const evictedCount = (client: FakeKubeClient) =>
  client.objects(Node).filter(({ spec }) => spec.taints?.some(({ effect }) => effect === 'NoExecute')).length;
const nodeEvents = ({ events }: Harness, name: string) =>
  events.filter(({ about }) => about === `Node/${name}`).map(({ reason }) => reason);

test('a node becomes Unknown exactly when its grace period ends, even with a long --node-monitor-period', async (t) => {
  const { client, live, pass, stop } = await start(['node-1'], { ...lab, 'node-monitor-period': 60_000 });
  t.after(stop);
  await live(2_000, 'node-1');
  client.clearActions();

  await pass(3_999);
  client.mutate(Node, 'node-1', ({ metadata }) => void (metadata.labels = { edited: 'yes' }));
  await pass(0);
  assert.equal(ready(client, 'node-1')?.status, 'True');

  await pass(1);
  assert.equal(ready(client, 'node-1')?.status, 'Unknown');
  assert.ok(client.actions.length < 10, 'the controller does not flood the API server');
});

test('healthy nodes, and a node that is already known to be dead, cause no API requests', async (t) => {
  const { client, live, stop } = await start(['node-1', 'node-2']);
  t.after(stop);
  await live(1_000, 'node-1', 'node-2');
  await live(6_000, 'node-1');
  client.clearActions();

  await live(4_000, 'node-1');
  assert.deepEqual(client.actions, []);
});

test('a node gets one event each when it registers, stops being ready and is removed', async (t) => {
  const harness = await start(['node-1', 'node-2'], lab, (client) => {
    // The first pass fails, and is repeated.
    client.mutate(Node, 'node-2', ({ spec }) => void (spec.unschedulable = true));
    client.intercept(failing({ verb: 'patch', resource: 'nodes' }));
  });
  t.after(harness.stop);
  await harness.live(1_000, 'node-1', 'node-2');
  await harness.live(8_000, 'node-1');
  harness.client.removeNow(Node, 'node-2');
  await harness.live(2_000, 'node-1');

  assert.deepEqual(nodeEvents(harness, 'node-2'), ['RegisteredNode', 'NodeNotReady', 'RemovingNode']);
});

test('NL-1 a node that is deleted and registers again gets the startup grace period again', async (t) => {
  const harness = await start(['node-1', 'node-2']);
  const { client, live, stop } = harness;
  t.after(stop);
  await live(2_000, 'node-1', 'node-2');
  client.removeNow(Node, 'node-2');
  client.seed(Node, readyNode('node-2'));

  await live(8_000, 'node-1');
  assert.equal(ready(client, 'node-2')?.status, 'True');
  assert.deepEqual(nodeEvents(harness, 'node-2'), ['RegisteredNode', 'RemovingNode', 'RegisteredNode']);
});

test('NL-1 a node whose kubelet never starts becomes Unknown after the startup grace period', async (t) => {
  const { client, pass, stop } = await start([], lab, (fake) => {
    fake.seed(Node, { metadata: { name: 'new' }, spec: {} });
  });
  t.after(stop);
  await pass(STARTUP_GRACE_MS - 1);
  assert.equal(ready(client, 'new'), undefined);

  await pass(10_000);
  const { status, reason, message } = ready(client, 'new') ?? {};
  assert.deepEqual(
    [status, reason, message],
    ['Unknown', 'NodeStatusNeverUpdated', 'Kubelet never posted node status.'],
  );
});

test("a Lease with the node's name in another namespace does not keep a dead node Ready", async (t) => {
  const { client, live, stop } = await start(['node-1']);
  t.after(stop);
  client.seed(Lease, { metadata: { name: 'node-1', namespace: 'default' }, spec: {} });
  await live(1_000, 'node-1');

  for (let second = 0; second < 5; second++) {
    client.mutate(Lease, 'default/node-1', ({ spec }) => void (spec.leaseTransitions = second));
    await live(1_000);
  }
  assert.equal(ready(client, 'node-1')?.status, 'Unknown');
});

test("a node that renews its Lease stays Ready while the controller's watch of Leases is broken", async (t) => {
  const { client, live, stop } = await start(['node-1']);
  t.after(stop);
  await live(2_000, 'node-1');
  client.intercept(failing({ verb: 'watch', resource: 'leases' }, undefined, 1_000));
  client.dropWatches();

  await live(12_000, 'node-1');
  assert.equal(ready(client, 'node-1')?.status, 'True');
});

test('NL-5 an eviction is called off when the last healthy node goes silent too', async (t) => {
  const { client, live, stop } = await start(['node-1', 'node-2']);
  t.after(stop);
  await live(2_000, 'node-1', 'node-2');
  await live(5_000, 'node-1');
  assert.equal(evictedCount(client), 1);

  await live(5_000);
  assert.equal(evictedCount(client), 0);
});

test('NL-5 after an outage, a silent node gets another grace period, but a node that reports NotReady does not', async (t) => {
  const { client, live, pass, stop } = await start(nodeNames(3));
  t.after(stop);
  await live(2_000, ...nodeNames(3));
  await live(15_000);

  report(client, 'node-1', 'True');
  report(client, 'node-2', 'False');
  await live(3_000, 'node-1', 'node-2');
  await pass(999);
  assert.ok(taints(client, 'node-2').includes(`${NOT_READY}:NoExecute`));
  assert.equal(isTainted(client, 'node-3'), false);

  await pass(1);
  assert.equal(isTainted(client, 'node-3'), true);
});

test('NL-5 the only node of a cluster is never tainted for eviction', async (t) => {
  const { client, live, stop } = await start(['node-1'], lab, notReady(['node-1']));
  t.after(stop);
  await live(2_000, 'node-1');
  assert.deepEqual(taints(client, 'node-1'), [`${NOT_READY}:NoSchedule`]);
});

test('the first failed node is tainted at once, and the others at --node-eviction-rate', async (t) => {
  const { client, live, pass, stop } = await start(nodeNames(7), { ...lab, 'node-eviction-rate': 4 });
  t.after(stop);
  await live(1_000, ...nodeNames(7));
  notReady(nodeNames(3))(client);

  const counts: number[] = [];
  for (const ms of [0, 249, 1, 249, 1]) counts.push(await pass(ms).then(() => evictedCount(client)));
  assert.deepEqual(counts, [1, 1, 2, 2, 3]);
});

test('in a large unhealthy zone, even the first node waits for --secondary-node-eviction-rate', async (t) => {
  const flags = { ...lab, 'secondary-node-eviction-rate': 4 };
  const { client, pass, stop } = await start(nodeNames(4), flags, notReady(nodeNames(3)));
  t.after(stop);

  const counts: number[] = [];
  for (const ms of [249, 1, 249, 1]) counts.push(await pass(ms).then(() => evictedCount(client)));
  assert.deepEqual(counts, [0, 1, 1, 2]);
});

for (const [name, change] of Object.entries<(client: FakeKubeClient) => unknown>({
  recovers: (client) => report(client, 'node-3', 'True'),
  'is deleted': (client) => client.removeNow(Node, 'node-3'),
  'moves to another zone': (client) =>
    client.mutate(Node, 'node-3', ({ metadata }) => void (metadata.labels = { [ZONE]: 'b' })),
})) {
  test(`eviction stops in a small unhealthy zone, and resumes at once when a failed node ${name}`, async (t) => {
    const flags = { ...lab, 'large-cluster-size-threshold': 50 };
    const { client, live, pass, stop } = await start(nodeNames(4), flags, notReady(nodeNames(3)));
    t.after(stop);
    await live(3_000, ...nodeNames(4));
    assert.equal(evictedCount(client), 0);

    change(client);
    await pass(0);
    await pass(50);
    for (const node of nodeNames(2)) assert.ok(taints(client, node).includes(`${NOT_READY}:NoExecute`), node);
  });
}

test('a node keeps the taints that users have set, and each taint keeps its timeAdded', async (t) => {
  const own: Taint[] = [
    { key: 'dedicated', effect: 'NoExecute' },
    { key: NOT_READY, effect: 'PreferNoSchedule' },
  ];
  const timeAdded = '2020-01-01T00:00:00Z';
  const managed = ['NoSchedule', 'NoExecute'].map((effect) => ({ key: NOT_READY, effect, timeAdded }));
  const { client, live, stop } = await start(nodeNames(2), lab, (fake) => {
    report(fake, 'node-1', 'False');
    fake.mutate(Node, 'node-1', ({ spec }) => void (spec.taints = [...own, ...managed]));
  });
  t.after(stop);
  await live(1_000, ...nodeNames(2));
  assert.deepEqual(client.find(Node, 'node-1')?.spec.taints, [...own, ...managed]);

  report(client, 'node-1', 'True');
  await live(1_000, ...nodeNames(2));
  assert.deepEqual(client.find(Node, 'node-1')?.spec.taints, own);
});

test("each pod of a dead node is marked not ready once, except the pods of the lab's own processes", async (t) => {
  const { client, clock, events, live, stop } = await start(['node-1']);
  t.after(stop);
  for (const schedulerName of ['default-scheduler', 'kubelab-members']) {
    const metadata = { name: schedulerName, namespace: 'default' };
    makeReady(
      client,
      await client.create(Pod, { metadata, spec: { ...podSpec, schedulerName } }),
      rfc3339(clock.now()),
    );
  }
  await live(1_000, 'node-1');
  await live(7_000);

  const marked = events.filter(({ about }) => about.startsWith('Pod/')).map(({ about }) => about);
  assert.deepEqual(marked, ['Pod/default-scheduler']);
});

test('the metrics show the size and health of a zone, and count evictions from zero', async (t) => {
  const { client, live, metrics, stop } = await start(nodeNames(4));
  t.after(stop);
  const names = ['zone_size', 'unhealthy_nodes_in_zone', 'zone_health', 'evictions_total'];
  const values = () =>
    Promise.all(names.map((name) => metricValue(metrics, `node_collector_${name}`, { zone: '' })));
  assert.deepEqual(await values(), [4, 0, 100, 0]);

  report(client, 'node-1', 'False');
  await live(3_000, ...nodeNames(4));
  assert.deepEqual(await values(), [4, 1, 75, 1]);
});

test('a starting node is not marked Unknown if only the API server, and not the cache, shows its Lease', async (t) => {
  const { client, pass, stop } = await start([], lab, (fake) => {
    fake.seed(Node, { metadata: { name: 'new' }, spec: {} });
  });
  t.after(stop);
  client.intercept(failing({ verb: 'watch', resource: 'leases' }, undefined, 10_000));
  client.dropWatches();
  await pass(100);

  // Changes of the Node show that the connection works, so nothing else makes the controller read the Lease.
  const metadata = { name: 'new', namespace: 'kube-node-lease' };
  client.seed(Lease, { metadata, spec: { renewTime: '2026-01-01T00:00:00.000000Z' } });
  for (let ms = 0; ms <= STARTUP_GRACE_MS; ms += 200) {
    client.mutate(Node, 'new', (node) => {
      node.metadata.annotations = { at: String(ms) };
    });
    await pass(200);
  }
  assert.equal(ready(client, 'new'), undefined);
});
