import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  CSIDriver,
  CSIStorageCapacity,
  errors,
  Event,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodGroup,
  Service,
  StorageClass,
} from '@kubelab/api';
import { createEventRecorder, createInformerFactory, TransportError } from '@kubelab/client';
import { failing, FakeKubeClient, startInformers } from '@kubelab/client/testing';
import { seededRandom, silentLogger } from '@kubelab/component-base';
import { FakeClock, startCpuTimer, takeInternalErrors } from '@kubelab/component-base/testing';
import { profileConfigs } from './configuration.ts';
import { buildProfile } from './profile.ts';
import { Scheduler } from './scheduler.ts';
import type { SchedulerOptions } from './state.ts';
import { newNode, newPod } from './testing/fixtures.ts';

async function setUp(options: Partial<SchedulerOptions> = {}) {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock, gracefulPods: true });
  const deps = { clock, random: seededRandom(7), log: silentLogger };
  const informers = createInformerFactory(client, deps);
  const events = createEventRecorder(client, { component: 'default-scheduler', ...deps });
  const scheduler = new Scheduler(
    { client, informers, events, ...deps },
    { profiles: [buildProfile()], ...options },
  );
  const stop = await startInformers(informers);
  await clock.advance(0);
  const run = () => void scheduler.run(stop.signal);
  const bindings = () =>
    client.actions
      .filter(({ subresource }) => subresource === 'binding')
      .map(({ name, body }) => `${name}>${(body as { target: { name: string } }).target.name}`);
  const messages = () => client.objects(Event).map(({ reason, message }) => `${reason}: ${message}`);
  const scheduled = (key: string) =>
    client.find(Pod, `default/${key}`)?.status?.conditions?.find(({ type }) => type === 'PodScheduled');
  /** Runs all pending work without advancing the clock. */
  const rest = async () => {
    for (let turn = 0; turn < 20; turn++) await clock.advance(0);
  };
  const advice = (name: string) => scheduler.explain(`default/${name}`)?.advice;
  return { advice, clock, client, stop, run, bindings, messages, scheduled, rest };
}

test('an unscheduled pod is bound at once, with the same event as upstream', async () => {
  const { clock, client, stop, run, bindings, messages } = await setUp();
  client.seed(Node, newNode('node-1'));
  run();
  client.seed(Pod, newPod('web-x'));
  await clock.advance(0);
  assert.deepEqual(bindings(), ['web-x>node-1']);
  assert.deepEqual(messages(), ['Scheduled: Successfully assigned default/web-x to node-1']);
  assert.equal(client.find(Pod, 'default/web-x')?.spec.nodeName, 'node-1');
  assert.equal(clock.pendingTimers, 0, 'nothing ticks at rest');
  stop.abort();
});

test('a plugin that throws for one pod fails only that pod, which is tried again', async () => {
  const profile = buildProfile();
  let isBroken = true;
  const filter: (typeof profile.filters)[number]['filter'] = ({ key }) => {
    if (isBroken && key === 'default/bad') throw new TypeError('broken plugin');
    return () => undefined;
  };
  const filters = [{ name: 'Broken', wakesOn: [], filter }, ...profile.filters];
  const { clock, client, stop, run, bindings, scheduled, rest } = await setUp({
    profiles: [{ ...profile, filters }],
  });
  client.seed(Node, newNode('node-1'));
  client.seed(Pod, newPod('bad'));
  client.seed(Pod, newPod('good'));
  run();
  await rest();
  assert.deepEqual(bindings(), ['good>node-1']);
  assert.equal(scheduled('bad')?.reason, 'SchedulerError');
  assert.equal(scheduled('bad')?.message, 'running "Broken" filter plugin: broken plugin');
  assert.equal(takeInternalErrors(/broken plugin/).length, 1);
  isBroken = false;
  await clock.advance(1000);
  await rest();
  assert.deepEqual(bindings(), ['good>node-1', 'bad>node-1']);
  stop.abort();
});

test('an unschedulable pod gets the reason in an event and in its condition', async () => {
  const { clock, client, stop, run, bindings, messages, scheduled, rest } = await setUp();
  const taints = [{ key: 'dedicated', value: 'db', effect: 'NoSchedule' }];
  client.seed(
    Node,
    newNode('node-1', { spec: { taints } }),
    newNode('node-2', { cpu: '1' }),
    newNode('node-3', { cpu: '1' }),
  );
  client.seed(Node, newNode('node-4', { spec: { unschedulable: true } }));
  await rest();
  run();
  client.seed(Pod, newPod('big', { cpu: '2' }));
  await rest();
  const why =
    '0/4 nodes are available: 1 node(s) had untolerated taint(s), 1 node(s) were unschedulable, 2 Insufficient cpu. ' +
    'preemption: 0/4 nodes are available: 4 Preemption is not helpful for scheduling.';
  assert.deepEqual(messages(), [`FailedScheduling: ${why}`]);
  const { status, reason, message } = scheduled('big') ?? {};
  assert.deepEqual([status, reason, message], ['False', 'Unschedulable', why]);
  assert.deepEqual(bindings(), []);
  client.clearActions();
  await clock.advance(60_000);
  assert.deepEqual(client.actions, [], 'its own writes do not wake it');
  stop.abort();
});

test('without nodes a pod gets a FailedScheduling event, and it is bound as soon as a node joins', async () => {
  const { clock, client, stop, run, bindings, messages } = await setUp();
  run();
  client.seed(Pod, newPod('web'));
  await clock.advance(10);
  assert.deepEqual(messages(), ['FailedScheduling: no nodes available to schedule pods']);
  client.seed(Node, newNode('node-1'));
  await clock.advance(0);
  assert.deepEqual(bindings(), ['web>node-1']);
  stop.abort();
});

const wakes: [string, Parameters<typeof newNode>[1], Parameters<typeof newPod>[1], (node: Node) => void][] = [
  [
    'a removed taint',
    { spec: { taints: [{ key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' }] } },
    {},
    (node) => delete node.spec?.taints,
  ],
  ['uncordoning', { spec: { unschedulable: true } }, {}, (node) => delete node.spec?.unschedulable],
  [
    'an added label',
    {},
    { spec: { nodeSelector: { disk: 'ssd' } } },
    (node) => Object.assign(node.metadata.labels ?? {}, { disk: 'ssd' }),
  ],
  [
    'more room',
    { cpu: '1' },
    { cpu: '2' },
    (node) => Object.assign(node.status?.allocatable ?? {}, { cpu: '4' }),
  ],
  [
    'a newly declared feature',
    {},
    {
      spec: { initContainers: [{ name: 'init', restartPolicyRules: [{ action: 'RestartAllContainers' }] }] },
    },
    (node) => (node.status = { ...node.status, declaredFeatures: ['RestartAllContainersOnContainerExits'] }),
  ],
];
for (const [name, nodeWords, podWords, change] of wakes) {
  test(`SCHQ-2 ${name} immediately wakes the pods that wait for it`, async () => {
    const { clock, client, stop, run, bindings } = await setUp();
    client.seed(Node, newNode('node-1', nodeWords));
    run();
    client.seed(Pod, newPod('web', podWords));
    await clock.advance(20);
    client.mutate(Node, 'node-1', (node) => (node.status = { ...node.status, phase: 'Running' }));
    await clock.advance(0);
    assert.deepEqual(bindings(), []);
    client.mutate(Node, 'node-1', change);
    await clock.advance(0);
    assert.deepEqual(bindings(), ['web>node-1']);
    stop.abort();
  });
}

test('SCHQ-2 pods that wait for storage capacity are retried when the CSI driver reports it', async () => {
  const { client, stop, run, rest } = await setUp();
  client.seed(Node, newNode('node-1'));
  client.seed(CSIDriver, { metadata: { name: 'disks' }, spec: { storageCapacity: true } });
  const volumeBindingMode = 'WaitForFirstConsumer';
  client.seed(StorageClass, { metadata: { name: 'fast' }, provisioner: 'disks', volumeBindingMode });
  const resources = { requests: { storage: '1Gi' } };
  const claim = { storageClassName: 'fast', accessModes: ['ReadWriteOnce'], resources };
  client.seed(PersistentVolumeClaim, { metadata: { name: 'data', namespace: 'default' }, spec: claim });
  run();
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  client.seed(Pod, newPod('db', { spec: { volumes } }));
  await rest();
  const node = () =>
    client.find(PersistentVolumeClaim, 'default/data')?.metadata.annotations?.[
      'volume.kubernetes.io/selected-node'
    ];
  assert.equal(node(), undefined);
  client.seed(CSIStorageCapacity, {
    metadata: { name: 'free', namespace: 'default' },
    storageClassName: 'fast',
    capacity: '10Gi',
    nodeTopology: {},
  });
  await rest();
  assert.equal(node(), 'node-1');
  stop.abort();
});

test('nominatedNodeName is set while a pod waits for its volume, and cleared when the wait times out', async () => {
  const { clock, client, stop, run, rest, bindings } = await setUp();
  client.seed(Node, newNode('node-1'));
  const volumeBindingMode = 'WaitForFirstConsumer';
  client.seed(StorageClass, { metadata: { name: 'slow' }, provisioner: 'disks', volumeBindingMode });
  const spec = { storageClassName: 'slow', resources: { requests: { storage: '1Gi' } } };
  client.seed(PersistentVolumeClaim, { metadata: { name: 'data', namespace: 'default' }, spec });
  run();
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  client.seed(Pod, newPod('db', { spec: { volumes } }));
  client.seed(Pod, newPod('web'));
  await rest();
  const nominated = (name: string) => client.find(Pod, `default/${name}`)?.status?.nominatedNodeName;
  assert.deepEqual([nominated('db'), nominated('web'), bindings()], ['node-1', undefined, ['web>node-1']]);
  await clock.advance(10 * 60_000 + 600);
  assert.equal(nominated('db') ?? '', '');
  stop.abort();
});

test('a pod is not bound to a node that cannot access the provisioned volume', async () => {
  const { clock, client, stop, run, rest, bindings, scheduled } = await setUp();
  client.seed(Node, newNode('node-1'));
  client.seed(StorageClass, {
    metadata: { name: 'far' },
    provisioner: 'disks',
    volumeBindingMode: 'WaitForFirstConsumer',
  });
  client.seed(PersistentVolumeClaim, {
    metadata: { name: 'data', namespace: 'default' },
    spec: { storageClassName: 'far' },
  });
  run();
  client.seed(
    Pod,
    newPod('db', { spec: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] } }),
  );
  await rest();
  const required = { nodeSelectorTerms: [{ matchExpressions: [{ key: 'far', operator: 'Exists' }] }] };
  client.seed(PersistentVolume, { metadata: { name: 'disk' }, spec: { nodeAffinity: { required } } });
  client.mutate(PersistentVolumeClaim, 'default/data', (claim) => {
    claim.spec.volumeName = 'disk';
    claim.status = { phase: 'Bound' };
  });
  await clock.advance(600);
  stop.abort();
  assert.deepEqual(bindings(), []);
  assert.match(scheduled('db')?.message ?? '', /pv "disk" node affinity doesn't match node "node-1"/);
});

test("an assigned pod's anti-affinity repels a pod that has no affinity, until it finishes", async () => {
  const { clock, client, stop, run, bindings, rest } = await setUp();
  const node = newNode('node-1');
  client.seed(Node, { ...node, metadata: { ...node.metadata, labels: { zone: 'a' } } });
  const terms = [{ labelSelector: {}, topologyKey: 'zone' }];
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } };
  client.seed(Pod, newPod('alone', { spec: { nodeName: 'node-1', affinity } }));
  run();
  client.seed(Pod, newPod('plain'));
  await rest();
  assert.deepEqual(bindings(), []);
  client.mutate(Pod, 'default/alone', (pod) => void (pod.status = { phase: 'Succeeded' }));
  await clock.advance(2000);
  stop.abort();
  assert.deepEqual(bindings(), ['plain>node-1']);
});

test('SCHQ-2 a terminated pod makes room for a waiting pod', async () => {
  const { clock, client, stop, run, bindings } = await setUp();
  client.seed(Node, newNode('node-1', { cpu: '1' }));
  client.seed(Pod, newPod('old', { cpu: '1', spec: { nodeName: 'node-1' } }));
  run();
  client.seed(Pod, newPod('new', { cpu: '1' }));
  await clock.advance(10);
  assert.deepEqual(bindings(), []);
  client.mutate(Pod, 'default/old', (pod) => (pod.status = { phase: 'Succeeded' }));
  await clock.advance(0);
  assert.deepEqual(bindings(), ['new>node-1']);
  stop.abort();
});

test('SCHED-4 pods of another scheduler are left alone; two profiles may run side by side', async () => {
  const { clock, client, stop, run, bindings } = await setUp({
    profiles: [
      buildProfile(),
      buildProfile({ schedulerName: 'second', plugins: { multiPoint: { disabled: [{ name: '*' }] } } }),
    ],
  });
  client.seed(Node, newNode('node-1', { cpu: '1' }));
  run();
  client.seed(Pod, newPod('theirs', { spec: { schedulerName: 'other' } }));
  client.seed(Pod, newPod('anything-goes', { cpu: '100', spec: { schedulerName: 'second' } }));
  await clock.advance(10);
  assert.deepEqual(bindings(), ['anything-goes>node-1']);
  stop.abort();
});

test('a resource that an extender marks as ignoredByScheduler does not have to exist on the node', async () => {
  const managedResources = [
    { name: 'example.com/gpu', ignoredByScheduler: true },
    { name: 'example.com/nic' },
  ];
  const configs = profileConfigs({ extenders: [{ urlPrefix: '', managedResources }] }, 'default-scheduler');
  const { client, stop, run, rest, bindings } = await setUp({
    profiles: configs.map((each) => buildProfile(each)),
  });
  client.seed(Node, newNode('node-1'));
  run();
  for (const name of ['gpu', 'nic'])
    client.seed(Pod, newPod(name, { requests: { [`example.com/${name}`]: '1' } }));
  await rest();
  assert.deepEqual(bindings(), ['gpu>node-1']);
  stop.abort();
});

test('a gated pod waits until its scheduling gates are removed', async () => {
  const { clock, client, stop, run, bindings, messages } = await setUp();
  client.seed(Node, newNode('node-1'));
  run();
  client.seed(Pod, newPod('web', { spec: { schedulingGates: [{ name: 'example.com/quota' }] } }));
  await clock.advance(10);
  assert.deepEqual([bindings(), messages()], [[], []]);
  client.mutate(Pod, 'default/web', (pod) => (pod.spec.schedulingGates = []));
  await clock.advance(0);
  assert.deepEqual(bindings(), ['web>node-1']);
  stop.abort();
});

test('higher-priority pods are scheduled first', async () => {
  const { client, stop, run, bindings, rest } = await setUp();
  client.seed(Node, newNode('node-1'));
  for (const [name, priority] of [
    ['a', 0],
    ['b', 10],
    ['c', 10],
    ['d', 100],
  ] as const) {
    client.seed(Pod, newPod(name, { spec: { priority } }));
  }
  await rest();
  run();
  await rest();
  assert.deepEqual(bindings(), ['d>node-1', 'b>node-1', 'c>node-1', 'a>node-1']);
  stop.abort();
});

test('SCHED-3 a rejected binding frees the reserved resources, and is retried after a backoff', async () => {
  const { clock, client, stop, run, bindings } = await setUp();
  client.seed(Node, newNode('node-1', { cpu: '1' }));
  client.intercept(failing({ subresource: 'binding' }, errors.internalError(new Error('etcd'))));
  run();
  client.seed(Pod, newPod('web', { cpu: '1' }));
  await clock.advance(500);
  assert.equal(bindings().length, 1);
  await clock.advance(500);
  assert.deepEqual(bindings(), ['web>node-1', 'web>node-1']);
  assert.equal(client.find(Pod, 'default/web')?.spec.nodeName, 'node-1');
  stop.abort();
});

test("SCHED-3 if the response to a binding is lost, the pod's resources are not given to another pod", async () => {
  const { clock, client, stop, run, bindings } = await setUp();
  client.seed(Node, newNode('node-1', { cpu: '1' }));
  // The binding reaches the server, but the response is lost and the watch is late.
  const bind = client.createSubresource.bind(client);
  client.createSubresource = async (...args) => {
    client.createSubresource = bind;
    await bind(...args);
    throw new TransportError('a', 'reset', { maybeSent: true });
  };
  run();
  client.seed(Pod, newPod('web', { cpu: '1' }), newPod('second', { cpu: '1' }));
  await clock.advance(2000);
  assert.deepEqual(bindings(), ['web>node-1'], 'the second did not get the place');
  assert.equal(client.find(Pod, 'default/web')?.spec.nodeName, 'node-1');
  stop.abort();
});

test('SCHED-3 after a server error, the resources stay reserved until the API server says whether the pod is bound', async () => {
  const { clock, client, stop, run, bindings } = await setUp();
  client.seed(Node, newNode('node-1', { cpu: '1' }));
  const watch = client.watch.bind(client);
  client.watch = async function* (...args) {
    for await (const event of watch(...args)) {
      if (bindings().length > 0) await clock.sleep(5000);
      yield event;
    }
  };
  client.dropWatches();
  await clock.advance(5000);
  // etcd commits the binding, but changes its leader before it responds.
  const bind = client.createSubresource.bind(client);
  client.createSubresource = async (...args) => {
    client.createSubresource = bind;
    await bind(...args);
    throw errors.internalError(new Error('etcdserver: leader changed'));
  };
  client.intercept(failing({ verb: 'get', resource: 'pods' }));
  client.seed(Pod, newPod('web', { cpu: '1' }), newPod('second', { cpu: '1' }));
  await clock.advance(0);
  run();
  await clock.advance(4000);
  assert.deepEqual(bindings(), ['web>node-1']);
  stop.abort();
});

test('a pod that is deleted while it waits is removed from the queue', async () => {
  const { clock, client, stop, run, bindings } = await setUp();
  run();
  client.seed(Pod, newPod('web'));
  await clock.advance(10);
  client.removeNow(Pod, 'default/web');
  client.seed(Node, newNode('node-1'));
  await clock.advance(20_000);
  assert.deepEqual(bindings(), []);
  stop.abort();
});

test('the pods of a Service spread across nodes, even if one node is emptier', async () => {
  const { client, stop, run, rest } = await setUp();
  client.seed(Service, { metadata: { name: 'web' }, spec: { selector: { app: 'web' } } });
  for (const name of ['a', 'b', 'c'])
    client.seed(Node, newNode(name, name === 'c' ? { cpu: '16', memory: '32Gi' } : {}));
  await rest();
  run();
  for (let i = 0; i < 9; i++) client.seed(Pod, newPod(`web-${i}`, { labels: { app: 'web' } }));
  await rest();
  const counts = new Map<string, number>();
  for (const { spec } of client.objects(Pod))
    counts.set(spec.nodeName ?? '', (counts.get(spec.nodeName ?? '') ?? 0) + 1);
  assert.deepEqual([...counts.values()], [3, 3, 3]);
  stop.abort();
});

test('preemption evicts lower-priority pods, and the preemptor takes their place', async () => {
  const { clock, client, stop, run, bindings, messages } = await setUp();
  client.seed(Node, newNode('node-1', { cpu: '2' }), newNode('node-2', { cpu: '2' }));
  const on = (nodeName: string, priority: number) => ({ cpu: '1', spec: { nodeName, priority } });
  client.seed(Pod, newPod('low-1', on('node-1', 1)), newPod('mid-1', on('node-1', 5)));
  client.seed(Pod, newPod('low-2', on('node-2', 2)), newPod('mid-2', on('node-2', 5)));
  run();
  client.seed(Pod, newPod('vip', { cpu: '1', spec: { priority: 10 } }));
  await clock.advance(10);
  const victim = client.find(Pod, 'default/low-1');
  assert.notEqual(
    victim?.metadata.deletionTimestamp,
    undefined,
    'the lowest-priority pod is deleted gracefully',
  );
  assert.equal(victim?.status?.conditions?.[0]?.reason, 'PreemptionByScheduler');
  assert.equal(client.find(Pod, 'default/vip')?.status?.nominatedNodeName, 'node-1');
  assert.deepEqual(bindings(), []);
  const placement = 'preemption: found a potential placement for pod on node node-1, preempting 1 victims';
  assert.ok(
    messages().includes(`FailedScheduling: 0/2 nodes are available: 2 Insufficient cpu. ${placement}`),
  );
  // A lower-priority pod must not take the room that is reserved for the nominated pod.
  client.removeNow(Pod, 'default/low-1');
  client.seed(Pod, newPod('late', { cpu: '1', spec: { priority: 0 } }));
  await clock.advance(10);
  assert.deepEqual(bindings(), ['vip>node-1']);
  assert.match(
    messages().find((message) => message.startsWith('Preempted')) ?? '',
    /by pod .* on node node-1$/,
  );
  stop.abort();
});

/** `mid` has preempted `low` on the only node, which has 4 CPUs, and waits for it to terminate. */
async function setUpNominated() {
  const world = await setUp();
  const { client, run, rest } = world;
  client.seed(Node, newNode('a'));
  client.seed(Pod, newPod('low', { cpu: '2', spec: { nodeName: 'a' } }));
  run();
  client.seed(Pod, newPod('mid', { cpu: '3', spec: { priority: 10 } }));
  await rest();
  const nomination = () => client.find(Pod, 'default/mid')?.status?.nominatedNodeName ?? '';
  assert.equal(nomination(), 'a');
  return { ...world, nomination };
}

type Change = (client: FakeKubeClient) => void;
const endsOfNominations: [string, Change, string[]][] = [
  [
    'a higher-priority pod takes the room',
    (client) => client.seed(Pod, newPod('high', { cpu: '2', spec: { priority: 20 } })),
    ['high>a', 'small>a'],
  ],
  [
    'its node is cordoned',
    (client) => client.mutate(Node, 'a', (node) => (node.spec = { unschedulable: true })),
    [],
  ],
  ['its node is deleted', (client) => client.removeNow(Node, 'a'), []],
];
for (const [name, change, want] of endsOfNominations) {
  test(`a nomination is cleared when ${name}`, async () => {
    const { client, stop, rest, bindings, nomination } = await setUpNominated();
    change(client);
    client.seed(Pod, newPod('small', { cpu: '1' }));
    await rest();
    client.removeNow(Pod, 'default/low');
    await rest();
    assert.deepEqual([nomination(), bindings()], ['', want]);
    stop.abort();
  });
}

test('a preemptor clears the nominations of lower-priority pods on its node', async () => {
  const { client, stop, rest, nomination } = await setUpNominated();
  client.seed(Pod, newPod('high', { cpu: '4', spec: { priority: 20 } }));
  await rest();
  assert.deepEqual([nomination(), client.find(Pod, 'default/high')?.status?.nominatedNodeName], ['', 'a']);
  stop.abort();
});

test('the room that a nominated pod reserved is offered to other pods when it is deleted', async () => {
  const { client, stop, rest, bindings } = await setUpNominated();
  client.seed(Pod, newPod('small', { cpu: '1' }));
  await rest();
  assert.deepEqual(bindings(), []);
  client.removeNow(Pod, 'default/mid');
  await rest();
  assert.deepEqual(bindings(), ['small>a']);
  stop.abort();
});

test('a nominated pod takes its node, even if another node scores higher', async () => {
  const { client, stop, run, rest, bindings } = await setUp();
  client.seed(Node, newNode('a', { cpu: '1' }), newNode('b', { cpu: '64' }));
  client.seed(Pod, newPod('web', { cpu: '1', status: { nominatedNodeName: 'a' } }));
  await rest();
  run();
  await rest();
  assert.deepEqual(bindings(), ['web>a']);
  stop.abort();
});

test('a pod is retried when a deletion makes preemption possible', async () => {
  const { client, stop, run, rest } = await setUp();
  client.seed(Node, newNode('a'));
  for (const priority of [0, 20])
    client.seed(Pod, newPod(`p-${priority}`, { cpu: '2', spec: { nodeName: 'a', priority } }));
  run();
  client.seed(Pod, newPod('mid', { cpu: '3', spec: { priority: 10 } }));
  await rest();
  client.removeNow(Pod, 'default/p-20');
  await rest();
  assert.equal(client.find(Pod, 'default/mid')?.status?.nominatedNodeName, 'a');
  stop.abort();
});

test('a preemption that fails is tried again after a backoff', async () => {
  const { clock, client, stop, run, rest } = await setUp();
  client.seed(Node, newNode('a'));
  client.seed(Pod, newPod('low', { cpu: '4', spec: { nodeName: 'a' } }));
  client.intercept(failing({ name: 'low', subresource: 'status' }, errors.internalError(new Error('etcd'))));
  run();
  client.seed(Pod, newPod('high', { cpu: '1', spec: { priority: 1 } }));
  await rest();
  await clock.advance(1000);
  await rest();
  assert.notEqual(client.find(Pod, 'default/low')?.metadata.deletionTimestamp, undefined);
  stop.abort();
});

/** Two nodes, and pods whose claims wait for their first consumer. */
async function setUpClaims(provisioner: string, claimsOfPods: string[][], volumeCount = 0) {
  const world = await setUp();
  const { client, run, rest } = world;
  client.seed(Node, newNode('a'), newNode('b'));
  client.seed(StorageClass, {
    metadata: { name: 'late' },
    provisioner,
    volumeBindingMode: 'WaitForFirstConsumer',
  });
  const spec = { storageClassName: 'late' };
  for (let index = 0; index < volumeCount; index++)
    client.seed(PersistentVolume, {
      metadata: { name: `pv-${index}` },
      spec,
      status: { phase: 'Available' },
    });
  for (const name of new Set(claimsOfPods.flat()))
    client.seed(PersistentVolumeClaim, { metadata: { name, namespace: 'default' }, spec });
  for (const [index, claims] of claimsOfPods.entries()) {
    const volumes = claims.map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
    client.seed(Pod, newPod(`db-${index}`, { spec: { volumes } }));
  }
  await rest();
  run();
  await rest();
  return world;
}

test('each claim gets its own volume, and a pod gets none unless all of its claims get one', async () => {
  const claims = [['a', 'b'], ['c', 'd'], ['e']];
  const { client, stop, scheduled } = await setUpClaims('kubernetes.io/no-provisioner', claims, 3);
  assert.deepEqual(
    client.objects(PersistentVolume).map(({ spec }) => spec?.claimRef?.name),
    ['a', 'b', 'e'],
  );
  assert.match(scheduled('db-1')?.message ?? '', /2 node\(s\) didn't find available persistent volumes/);
  stop.abort();
});

test('a pod is rescheduled when the provisioner removes the selected node from its claim', async () => {
  const { clock, client, stop, rest, scheduled } = await setUpClaims('disks', [['data']]);
  client.mutate(PersistentVolumeClaim, 'default/data', ({ metadata }) => delete metadata.annotations);
  await clock.advance(500);
  await rest();
  assert.match(scheduled('db-0')?.message ?? '', /provisioning failed for PVC "data"/);
  await clock.advance(1000);
  await rest();
  assert.notEqual(client.find(PersistentVolumeClaim, 'default/data')?.metadata.annotations, undefined);
  stop.abort();
});

test('300 pods over 50 nodes are scheduled in a few seconds of CPU time', async () => {
  const { clock, client, stop, run, bindings } = await setUp();
  client.seed(Namespace, { metadata: { name: 'default' }, spec: {} });
  for (let i = 0; i < 50; i++)
    client.seed(Node, newNode(`node-${i}`, { labels: { 'topology.kubernetes.io/zone': `z${i % 3}` } }));
  for (let i = 0; i < 300; i++)
    client.seed(Pod, newPod(`p-${i}`, { cpu: '500m', memory: '256Mi', labels: { app: `a${i % 5}` } }));
  await clock.advance(0);
  const cpuMs = startCpuTimer();
  run();
  for (let i = 0; i < 1000 && bindings().length < 300; i++) await clock.advance(1);
  const tookMs = cpuMs();
  assert.equal(bindings().length, 300);
  assert.ok(tookMs < 5000, `took ${Math.round(tookMs)} ms of CPU time`);
  stop.abort();
});

test('the scheduler explains why a pod is pending when the cause is not a node filter', async () => {
  const { advice, client, stop, run, rest, scheduled } = await setUp({ isGangScheduling: true });
  client.seed(Node, newNode('node-1'));
  client.seed<PodGroup>(PodGroup, {
    metadata: { name: 'two', namespace: 'default' },
    spec: { schedulingPolicy: { gang: { minCount: 2 } } },
  });
  client.seed(StorageClass, {
    metadata: { name: 'late' },
    provisioner: 'example.com/late',
    volumeBindingMode: 'WaitForFirstConsumer',
  });
  client.seed(PersistentVolumeClaim, {
    metadata: { name: 'late', namespace: 'default' },
    spec: { storageClassName: 'late' },
  });
  client.intercept(
    failing({ name: 'refused', subresource: 'binding' }, errors.forbidden(Pod, 'refused', 'not today')),
  );
  await rest();
  run();
  const using = (claimName: string) => ({
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
  });
  const cases: [name: string, spec: Partial<Pod['spec']>, sentence: RegExp][] = [
    ['gang', { schedulingGroup: { podGroupName: 'two' } }, /only together with its group: .* 1 of 2 exist/],
    ['groupless', { schedulingGroup: { podGroupName: 'none' } }, /pod group "default\/none" to be created/],
    [
      'gated',
      { schedulingGates: [{ name: 'example.com/hold' }] },
      /scheduling gates are removed: example.com\/hold/,
    ],
    ['foreign', { schedulerName: 'other' }, /the scheduler "other"/],
    [
      'device',
      { resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'gpu' }] },
      /created from its templates: gpu/,
    ],
    ['claimless', using('absent'), /no node can change: .*"absent" not found/],
    ['provisioned', using('late'), /node-1 is chosen. The pod waits until its volumes/],
    ['refused', {}, /ended with an error.*not today/],
  ];
  for (const [name, spec] of cases) {
    const pod = newPod(name);
    client.seed<Pod>(Pod, { ...pod, spec: { ...pod.spec, ...spec } });
  }
  await rest();
  for (const [name, , sentence] of cases) {
    assert.match(advice(name)?.[0] ?? '', sentence);
    assert.equal(advice(name)?.length, 1, name);
  }
  assert.equal(scheduled('gang')?.observedGeneration, 1);
  stop.abort();
});
