import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  DeviceClass,
  type DeviceClaim,
  DeviceTaintRule,
  type NewObject,
  Node,
  Pod,
  ResourceClaim,
  ResourceSlice,
} from '@kubelab/api';
import { createInformerFactory } from '@kubelab/client';
import { FakeKubeClient, startInformers } from '@kubelab/client/testing';
import { seededRandom, silentLogger } from '@kubelab/component-base';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import { buildProfile } from '../../profile.ts';
import { Scheduler } from '../../scheduler.ts';
import type { SchedulerOptions } from '../../state.ts';
import { newNode, newPod } from '../../testing/fixtures.ts';

const DRIVER = 'gpu.example.com';
const gpu = (name: string, model: string, memory: string, numa = 0) => ({
  name,
  attributes: { model: { string: model }, numa: { int: numa }, driverVersion: { version: '1.2.3' } },
  capacity: { memory: { value: memory } },
});
const slice = (nodeName: string, devices: ReturnType<typeof gpu>[]): NewObject<ResourceSlice> => ({
  metadata: { name: nodeName },
  spec: { driver: DRIVER, nodeName, pool: { name: nodeName, generation: 1, resourceSliceCount: 1 }, devices },
});
const claim = (name: string, devices: DeviceClaim): NewObject<ResourceClaim> => ({
  metadata: { name, namespace: 'default' },
  spec: { devices },
});
const one = (expression?: string, count = 1): DeviceClaim => ({
  requests: [
    {
      name: 'gpu',
      exactly: {
        deviceClassName: 'gpu',
        count,
        ...(expression === undefined ? {} : { selectors: [{ cel: { expression } }] }),
      },
    },
  ],
});
const using = (name: string, claimName: string) =>
  newPod(name, { spec: { resourceClaims: [{ name: 'gpu', resourceClaimName: claimName }] } });

async function start(options: Partial<SchedulerOptions> = {}) {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock });
  const deps = { clock, random: seededRandom(3), log: silentLogger };
  const informers = createInformerFactory(client, deps);
  const events = { event: () => undefined };
  const scheduler = new Scheduler(
    { client, informers, events, ...deps },
    { profiles: [buildProfile()], ...options },
  );
  client.seed(Node, newNode('a'), newNode('b'));
  client.seed(DeviceClass, {
    metadata: { name: 'gpu' },
    spec: { selectors: [{ cel: { expression: `device.driver == "${DRIVER}"` } }] },
  });
  client.seed(
    ResourceSlice,
    slice('a', [gpu('a0', 'small', '8Gi')]),
    slice('b', [gpu('b0', 'large', '40Gi', 0), gpu('b1', 'large', '40Gi', 1), gpu('b2', 'large', '40Gi', 1)]),
  );
  const stop = await startInformers(informers);
  void scheduler.run(stop.signal);
  const settle = async (name: string) => {
    for (let turn = 0; turn < 30; turn++) await clock.advance(0);
    return client.find(Pod, `default/${name}`)?.spec.nodeName;
  };
  const placed = (name: string) => eventually(`${name} has a node`, () => settle(name));
  const devices = (name: string) =>
    client
      .find(ResourceClaim, `default/${name}`)
      ?.status?.allocation?.devices?.results?.map(({ device }) => device);
  return { client, clock, placed, settle, devices, stop: () => stop.abort() };
}

test("a claim gets a device that matches its selectors, and its pod is bound to that device's node", async (t) => {
  const { client, placed, devices, stop } = await start();
  t.after(stop);
  const expression = `device.attributes["${DRIVER}"].model == "large" &&
    device.capacity["${DRIVER}"].memory.compareTo(quantity("20Gi")) > 0 &&
    device.attributes["${DRIVER}"].driverVersion.isGreaterThan(semver("1.0.0"))`;
  client.seed(ResourceClaim, claim('large', one(expression)));
  client.seed(Pod, using('p', 'large'));
  assert.equal(await placed('p'), 'b');
  assert.deepEqual(devices('large'), ['b0']);
  const { metadata, status } = client.find(ResourceClaim, 'default/large') ?? {};
  assert.deepEqual(metadata?.finalizers, ['resource.kubernetes.io/delete-protection']);
  assert.equal(status?.reservedFor?.[0]?.name, 'p');
});

test('a CEL selector error on one node keeps the pod pending, even if another node fits', async (t) => {
  const { client, settle, stop } = await start();
  t.after(stop);
  const attributes = `device.attributes["${DRIVER}"]`;
  client.seed(ResourceClaim, claim('wrong', one(`${attributes}.model == "small" || ${attributes}.missing`)));
  client.seed(Pod, using('p', 'wrong'));
  assert.equal(await settle('p'), undefined);
  const [condition] = client.find(Pod, 'default/p')?.status?.conditions ?? [];
  assert.equal(condition?.reason, 'SchedulerError');
  assert.match(condition?.message ?? '', /^running "DynamicResources" filter plugin: .*CEL runtime error/);
});

test('DRA-1 no device is allocated to two claims, and a pod waits until a device is free', async (t) => {
  const { client, placed, settle, devices, stop } = await start();
  t.after(stop);
  for (const name of ['w', 'x', 'y', 'z', 'late']) client.seed(ResourceClaim, claim(name, one()));
  for (const name of ['w', 'x', 'y', 'z']) client.seed(Pod, using(name, name));
  for (const name of ['w', 'x', 'y', 'z']) await placed(name);
  assert.deepEqual(new Set(['w', 'x', 'y', 'z'].flatMap((name) => devices(name))).size, 4);
  client.seed(Pod, using('late', 'late'));
  assert.equal(await settle('late'), undefined);
  client.mutate(ResourceClaim, 'default/x', (object) => {
    object.status = {};
  });
  await placed('late');
});

test('a matchAttribute constraint selects devices with the same attribute', async (t) => {
  const { client, placed, devices, stop } = await start();
  t.after(stop);
  const constraints = [{ matchAttribute: `${DRIVER}/numa` }];
  client.seed(ResourceClaim, claim('pair', { ...one(undefined, 2), constraints }));
  client.seed(Pod, using('p', 'pair'));
  assert.equal(await placed('p'), 'b');
  assert.deepEqual(devices('pair'), ['b1', 'b2']);
});

test('partitions of a device consume shared counters', async (t) => {
  const { client, placed, settle, stop } = await start();
  t.after(stop);
  const part = (name: string, memory: string) => ({
    ...gpu(name, 'part', memory),
    consumesCounters: [{ counterSet: 'card', counters: { memory: { value: memory } } }],
  });
  const spec = {
    driver: DRIVER,
    nodeName: 'a',
    pool: { name: 'card', generation: 1, resourceSliceCount: 2 },
  };
  const sharedCounters = [{ name: 'card', counters: { memory: { value: '40Gi' } } }];
  const devices = [part('whole', '40Gi'), part('half', '20Gi'), part('other', '20Gi')];
  client.seed(
    ResourceSlice,
    { metadata: { name: 'card' }, spec: { ...spec, devices } },
    { metadata: { name: 'card-counters' }, spec: { ...spec, sharedCounters } },
  );
  const ofCard = (text: string) =>
    one(
      `device.attributes["${DRIVER}"].model == "part" && device.capacity["${DRIVER}"].memory.compareTo(quantity("${text}")) == 0`,
    );
  for (const [name, size] of [
    ['first', '20Gi'],
    ['second', '40Gi'],
    ['third', '20Gi'],
  ] as const) {
    client.seed(ResourceClaim, claim(name, ofCard(size)));
    client.seed(Pod, using(name, name));
    if (name === 'second') assert.equal(await settle(name), undefined);
    else assert.equal(await placed(name), 'a');
  }
});

test('a device is shared until its capacity is used up', async (t) => {
  const { client, placed, settle, stop } = await start();
  t.after(stop);
  const pool = { name: 'net', generation: 1, resourceSliceCount: 1 };
  const capacity = {
    bandwidth: { value: '10G', requestPolicy: { default: '1G', validRange: { min: '1G', step: '2G' } } },
  };
  client.seed(ResourceSlice, {
    metadata: { name: 'net' },
    spec: {
      driver: DRIVER,
      nodeName: 'a',
      pool,
      devices: [
        { name: 'link', allowMultipleAllocations: true, attributes: { model: { string: 'net' } }, capacity },
      ],
    },
  });
  const asking = (bandwidth: string): DeviceClaim => ({
    requests: [
      {
        name: 'net',
        exactly: {
          deviceClassName: 'gpu',
          selectors: [{ cel: { expression: `device.attributes["${DRIVER}"].model == "net"` } }],
          capacity: { requests: { bandwidth } },
        },
      },
    ],
  });
  for (const name of ['x', 'y', 'z']) client.seed(ResourceClaim, claim(name, asking('4G')));
  for (const name of ['x', 'y']) {
    client.seed(Pod, using(name, name));
    assert.equal(await placed(name), 'a');
  }
  client.seed(Pod, using('z', 'z'));
  assert.equal(await settle('z'), undefined);
  const shares = ['x', 'y'].map(
    (name) => client.find(ResourceClaim, `default/${name}`)?.status?.allocation?.devices?.results?.[0],
  );
  assert.deepEqual(
    shares.map((share) => share?.consumedCapacity),
    [{ bandwidth: '5G' }, { bandwidth: '5G' }],
  );
  assert.notEqual(shares[0]?.shareID, shares[1]?.shareID);
});

test('a pod is bound once the driver reports its device ready, and is rescheduled if binding fails', async (t) => {
  const { client, placed, settle, stop } = await start();
  t.after(stop);
  const pool = { name: 'fabric', generation: 1, resourceSliceCount: 1 };
  const device = {
    ...gpu('remote', 'remote', '8Gi'),
    bindingConditions: ['Attached'],
    bindingFailureConditions: ['Broken'],
  };
  client.seed(ResourceSlice, {
    metadata: { name: 'fabric' },
    spec: { driver: DRIVER, nodeName: 'a', pool, devices: [device] },
  });
  client.seed(ResourceClaim, claim('far', one(`device.attributes["${DRIVER}"].model == "remote"`)));
  client.seed(Pod, using('p', 'far'));
  const tell = (type: string) =>
    client.mutate(ResourceClaim, 'default/far', (object) => {
      const conditions = [
        { type, status: 'True', reason: 'Told', message: '', lastTransitionTime: '2026-01-01T00:00:00Z' },
      ];
      object.status = {
        ...object.status,
        devices: [{ driver: DRIVER, pool: 'fabric', device: 'remote', conditions }],
      };
    });
  const isAllocated = () => client.find(ResourceClaim, 'default/far')?.status?.allocation !== undefined;
  await eventually('the claim has its device', async () => (await settle('p'), isAllocated()));
  assert.equal(await settle('p'), undefined);
  tell('Attached');
  assert.equal(await placed('p'), 'a');
});

test('a pod that requests devices as an extended resource gets a generated claim', async (t) => {
  const { client, placed, stop } = await start();
  t.after(stop);
  client.mutate(DeviceClass, 'gpu', ({ spec }) => {
    spec.extendedResourceName = 'example.com/gpu';
  });
  const resources = { requests: { 'example.com/gpu': '2' }, limits: { 'example.com/gpu': '2' } };
  client.seed(Pod, newPod('p', { spec: { containers: [{ name: 'c', image: 'x', resources }] } }));
  assert.equal(await placed('p'), 'b');
  const [made, ...others] = client.objects(ResourceClaim);
  assert.deepEqual(others, []);
  assert.deepEqual(
    made?.status?.allocation?.devices?.results?.map(({ device }) => device),
    ['b0', 'b1'],
  );
  const pod = client.find(Pod, 'default/p');
  assert.equal(made.metadata.ownerReferences?.[0]?.uid, pod?.metadata.uid);
  const { resourceClaimName, requestMappings = [] } = pod?.status?.extendedResourceClaimStatus ?? {};
  assert.equal(resourceClaimName, made.metadata.name);
  assert.deepEqual(
    requestMappings.map(({ containerName, resourceName }) => [containerName, resourceName]),
    [['c', 'example.com/gpu']],
  );
});

test('a pod that lacks an extended resource is retried when a DeviceClass provides it', async (t) => {
  const { client, placed, settle, stop } = await start();
  t.after(stop);
  client.seed(Pod, newPod('p', { requests: { 'example.com/gpu': '2' } }));
  assert.equal(await settle('p'), undefined);
  client.mutate(DeviceClass, 'gpu', ({ spec }) => {
    spec.extendedResourceName = 'example.com/gpu';
  });
  assert.equal(await placed('p'), 'b');
});

test("the generated claim of an interrupted attempt is deleted, but not another pod's", async (t) => {
  const { client, placed, stop } = await start();
  t.after(stop);
  client.mutate(DeviceClass, 'gpu', ({ spec }) => {
    spec.extendedResourceName = 'example.com/gpu';
  });
  for (const name of ['p', 'other']) {
    const left = claim(`of-${name}`, one());
    const annotations = { 'resource.kubernetes.io/extended-resource-claim': 'true' };
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Pod', name, uid: name, controller: true }];
    client.seed(ResourceClaim, { ...left, metadata: { ...left.metadata, annotations, ownerReferences } });
  }
  const resources = { requests: { 'example.com/gpu': '2' }, limits: { 'example.com/gpu': '2' } };
  const pod = newPod('p', { spec: { containers: [{ name: 'c', image: 'x', resources }] } });
  client.seed(Pod, { ...pod, metadata: { ...pod.metadata, uid: 'p' } });
  assert.equal(await placed('p'), 'b');
  const names = client.objects(ResourceClaim).map(({ metadata }) => metadata.name);
  assert.deepEqual(
    names.filter((name) => name.startsWith('of-')),
    ['of-other'],
  );
});

test('an unused claim whose devices are on a deleted node is reallocated', async (t) => {
  const { client, placed, devices, stop } = await start();
  t.after(stop);
  const matchFields = [{ key: 'metadata.name', operator: 'In', values: ['gone'] }];
  const result = { request: 'gpu', driver: DRIVER, pool: 'gone', device: 'old' };
  client.seed(ResourceClaim, {
    ...claim('moved', one()),
    status: {
      allocation: { devices: { results: [result] }, nodeSelector: { nodeSelectorTerms: [{ matchFields }] } },
    },
  });
  client.seed(Pod, using('p', 'moved'));
  const node = await placed('p');
  assert.deepEqual(devices('moved'), [`${node}0`]);
});

/** The second request needs the first device, so all combinations that include it are tried in vain first. */
function seedLongSearch(client: FakeKubeClient): void {
  const devices = Array.from({ length: 20 }, (_, index) =>
    gpu(`c${index}`, index === 0 ? 'rare' : 'small', '8Gi'),
  );
  const selectors = [{ cel: { expression: `device.attributes["${DRIVER}"].model == "rare"` } }];
  const requests = [
    { name: 'any', exactly: { deviceClassName: 'gpu', count: 6 } },
    { name: 'rare', exactly: { deviceClassName: 'gpu', selectors } },
  ];
  client.seed(Node, newNode('c'));
  client.seed(ResourceSlice, slice('c', devices));
  client.seed(ResourceClaim, claim('many', { requests }));
  client.seed(Pod, using('p', 'many'));
}

test('a long search for devices continues while other pods are scheduled', async (t) => {
  const { client, placed, devices, stop } = await start();
  t.after(stop);
  seedLongSearch(client);
  client.seed(Pod, newPod('other'));
  await placed('other');
  assert.equal(devices('many'), undefined);
  assert.equal(await placed('p'), 'c');
  assert.deepEqual(devices('many'), ['c1', 'c2', 'c3', 'c4', 'c5', 'c6', 'c0']);
});

test('a search that exceeds filterTimeout fails the scheduling attempt', async (t) => {
  const pluginConfig = [{ name: 'DynamicResources', args: { filterTimeout: '5ms' } }];
  const { client, clock, settle, stop } = await start({ profiles: [buildProfile({ pluginConfig })] });
  t.after(stop);
  let nowMs = clock.monotonic();
  t.mock.method(clock, 'monotonic', () => nowMs++);
  seedLongSearch(client);
  const condition = await eventually('the attempt has failed', async () => {
    await settle('p');
    return client
      .find(Pod, 'default/p')
      ?.status?.conditions?.find(({ reason }) => reason === 'SchedulerError');
  });
  assert.match(condition.message ?? '', /node c: timed out trying to allocate devices/);
});

test('a DeviceTaintRule keeps pods off its devices until it is deleted', async (t) => {
  const { client, placed, settle, stop } = await start();
  t.after(stop);
  const taint = { key: 'broken', effect: 'NoSchedule' };
  client.seed(DeviceTaintRule, { metadata: { name: 'r' }, spec: { deviceSelector: { all: true }, taint } });
  client.seed(
    ResourceClaim,
    claim('c', one()),
    claim('tolerant', {
      requests: [{ name: 'gpu', exactly: { deviceClassName: 'gpu', tolerations: [{ operator: 'Exists' }] } }],
    }),
  );
  client.seed(Pod, using('p', 'c'), using('tolerant', 'tolerant'));
  await placed('tolerant');
  assert.equal(await settle('p'), undefined);

  await client.delete(DeviceTaintRule, { name: 'r' });
  await placed('p');
});

test('a pool that is being updated rules out only its own node for a claim that wants all devices', async (t) => {
  const { client, placed, stop } = await start();
  t.after(stop);
  client.mutate(ResourceSlice, 'b', ({ spec }) => void (spec.pool.resourceSliceCount = 2));
  const exactly = { deviceClassName: 'gpu', allocationMode: 'All' };
  client.seed(ResourceClaim, claim('all', { requests: [{ name: 'gpu', exactly }] }));
  client.seed(Pod, using('p', 'all'));
  assert.equal(await placed('p'), 'a');
});
