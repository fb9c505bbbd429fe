import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { after, afterEach, before, beforeEach, suite, test } from 'node:test';
import { Node, Pod } from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import { realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import type { PodObject } from '../../core/types.ts';
import { NODE_NAME, startTestKubelet, type TestKubelet, testPod } from '../../testing/test-kubelet.ts';
import { Channel } from '@kubelab/rpc/client';
import { grantedOptions } from './cdi.ts';
import { DeviceManager } from './device-manager.ts';
import { podResourcesService } from './pod-resources.ts';
import { type DonglePlugin, startDonglePlugin } from './testing/dongle-plugin.ts';

const DONGLE = 'example.org/dongle';
const asks = (count: number) => ({ resources: { limits: { [DONGLE]: String(count) } } });
const container = (name: string, count: number, more: object = {}) => ({ name, ...asks(count), ...more });
const podOf = (uid: string, containers: object[], initContainers: object[] = []) =>
  ({ metadata: { name: uid, uid }, spec: { containers, initContainers } }) as unknown as PodObject;

suite('device manager', () => {
  let folder: string;
  let stop: AbortController;
  let plugin: DonglePlugin;
  let manager: DeviceManager;
  let ended: Set<string>;

  async function startManager(): Promise<void> {
    stop = new AbortController();
    const options = { folder, clock: realClock, log: silentLogger, onDevices: () => undefined };
    manager = new DeviceManager({ ...options, isActive: (uid) => !ended.has(uid) });
    await manager.start(stop.signal);
  }
  async function startPlugin(devices: readonly string[], prefer?: () => readonly string[]): Promise<void> {
    plugin = await startDonglePlugin({ folder, resource: DONGLE, devices, ...(prefer && { prefer }) });
    await plugin.register();
    await isCounted(devices.length, devices.length);
  }
  const isCounted = (capacity: number, allocatable: number) =>
    eventually(`${allocatable} of ${capacity} devices are healthy`, () => {
      const counts = manager.counts().get(DONGLE);
      return counts?.capacity === capacity && counts.allocatable === allocatable;
    });
  const donglesOf = async (pod: PodObject, name: string) =>
    (await grantedOptions(await manager.prepare(pod, name))).env;

  beforeEach(async () => {
    folder = await mkdtemp('/tmp/devices-'); // the temporary folder of macOS is too long for a socket
    ended = new Set();
    await startManager();
  });
  afterEach(async () => {
    stop.abort();
    await plugin.stop();
    // The manager may still be writing to the folder.
    await rm(folder, { recursive: true, force: true, maxRetries: 5 });
  });

  test('DEV-1 a device is not reassigned until its pod has terminated', async () => {
    await startPlugin(['a', 'b']);
    const [one, two] = [podOf('one', [container('c', 1)]), podOf('two', [container('c', 2)])];
    await manager.allocate(one);
    await assert.rejects(manager.allocate(two), {
      message: `requested number of devices unavailable for ${DONGLE}. Requested: 2, Available: 1`,
    });
    assert.deepEqual(await donglesOf(one, 'c'), [['DONGLES', 'a']]);
    ended.add('one');
    await manager.allocate(two);
    assert.deepEqual(await donglesOf(two, 'c'), [['DONGLES', 'a,b']]);
  });

  test('DEV-1 a restarted kubelet keeps its allocations, and reports zero capacity until the plugin is back', async () => {
    await startPlugin(['a', 'b']);
    const [one, two] = [podOf('one', [container('c', 1)]), podOf('two', [container('c', 1)])];
    await manager.allocate(one);
    stop.abort();
    await plugin.stop();
    await startManager();
    assert.deepEqual(manager.counts().get(DONGLE), { capacity: 0, allocatable: 0 });
    await assert.rejects(manager.allocate(two), /no healthy devices present/);
    assert.deepEqual(await donglesOf(one, 'c'), [['DONGLES', 'a']]);
    await startPlugin(['a', 'b']);
    assert.deepEqual(await donglesOf(two, 'c'), [['DONGLES', 'b']]);
  });

  test('devices of init containers are reused, and those of sidecars are not', async () => {
    await startPlugin(['a', 'b', 'c']);
    const init = [container('first', 2), container('side', 1, { restartPolicy: 'Always' })];
    const pod = podOf('pod', [container('main', 2)], init);
    await manager.allocate(pod);
    const given = [];
    for (const name of ['first', 'side', 'main']) given.push((await donglesOf(pod, name))[0]?.[1]);
    assert.deepEqual(given, ['a,b', 'a', 'b,c']);
  });

  test('an unhealthy device is not allocated, but counts towards the capacity', async () => {
    await startPlugin(['a', 'b']);
    plugin.setHealth({ a: false, b: true });
    await isCounted(2, 1);
    assert.deepEqual(await donglesOf(podOf('one', [container('c', 1)]), 'c'), [['DONGLES', 'b']]);
    await plugin.stop();
    await isCounted(2, 0);
  });

  test("the device plugin's preferred devices are allocated, and PreStartContainer is called before each start", async () => {
    await startPlugin(['a', 'b', 'c'], () => ['c']);
    const pod = podOf('one', [container('c', 1)]);
    assert.deepEqual(await donglesOf(pod, 'c'), [['DONGLES', 'c']]);
    await manager.prepare(pod, 'c');
    assert.deepEqual(
      plugin.calls.map(({ rpc, devicesIds }) => [rpc, ...devicesIds]),
      [
        ['Allocate', 'c'],
        ['PreStartContainer', 'c'],
        ['PreStartContainer', 'c'],
      ],
    );
  });

  test('an invalid resource name is rejected', async () => {
    await startPlugin(['a']);
    const other = await startDonglePlugin({ folder, resource: 'dongle', devices: [] });
    await assert.rejects(other.register(), /the ResourceName "dongle" is invalid/);
    await other.stop();
  });
});

interface Shown {
  readonly podResources?: {
    readonly containers: readonly {
      readonly devices: readonly { readonly resourceName: string; readonly deviceIds: readonly string[] }[];
    }[];
  };
}

suite('devices of a node', () => {
  const client = new FakeKubeClient({ clock: realClock, gracefulPods: true });
  let folder: string;
  let kubelet: TestKubelet;
  let plugin: DonglePlugin;

  before(async () => {
    folder = await mkdtemp('/tmp/devices-'); // the temporary folder of macOS is too long for a socket
    kubelet = await startTestKubelet({ client, pluginDir: folder });
    const place = { folder: join(folder, 'device-plugins'), resource: DONGLE };
    plugin = await startDonglePlugin({ ...place, devices: ['a', 'b'] });
    await plugin.register();
  });
  after(async () => {
    await plugin.stop();
    await kubelet.stop();
    await rm(folder, { recursive: true, force: true });
  });

  test("the Node reports the devices' capacity and allocatable count", async () => {
    const told = () => {
      const { capacity, allocatable } = client.find(Node, NODE_NAME)?.status ?? {};
      return `${allocatable?.[DONGLE]}/${capacity?.[DONGLE]}`;
    };
    await eventually('both can be had', () => told() === '2/2');
    plugin.setHealth({ a: true, b: false });
    await eventually('one can be had', () => told() === '1/2');
  });

  test('the pod resources API shows which pod has which device', async () => {
    const socket = `unix://${join(folder, 'pod-resources/kubelet.sock')}`;
    const channel = new Channel(socket, { keepaliveTimeMs: 0 });
    const ask = <Res>(rpc: string, request: object = {}) =>
      channel.unary<Res>(podResourcesService(), rpc, request, { timeoutMs: 10_000 });
    try {
      await client.create(Pod, testPod('agent', {}, asks(1)));
      const shown = () => ask<Shown>('Get', { podName: 'agent', podNamespace: 'default' });
      await eventually('it is admitted', async () => {
        const { podResources } = await shown().catch(() => ({ podResources: undefined }));
        return podResources?.containers[0]?.devices.length === 1;
      });
      const [own] = (await shown()).podResources?.containers ?? [];
      assert.deepEqual(own?.devices[0]?.deviceIds, ['a']);
      assert.equal(own.devices[0]?.resourceName, DONGLE);
      const { podResources } = await ask<{ podResources: { name: string }[] }>('List');
      assert.deepEqual(
        podResources.map(({ name }) => name),
        ['agent'],
      );
      const { devices } = await ask<{ devices: { deviceIds: string[] }[] }>('GetAllocatableResources');
      assert.deepEqual(
        devices.map(({ deviceIds }) => deviceIds),
        [['a']],
      );
      await assert.rejects(ask('Get', { podName: 'none', podNamespace: 'default' }), /not found/);
    } finally {
      channel.close();
      await client.delete(Pod, { name: 'agent', namespace: 'default' });
      await eventually('it is gone', () => client.find(Pod, 'default/agent') === undefined);
    }
  });

  test('a pod that requests more devices than are available is rejected', async () => {
    const phaseOf = (name: string) => client.find(Pod, `default/${name}`)?.status?.phase;
    await client.create(Pod, testPod('first', {}, asks(1)));
    await eventually('the first runs', () => phaseOf('first') === 'Running');
    await client.create(Pod, testPod('second', {}, asks(1)));
    await eventually('the second has failed', () => phaseOf('second') === 'Failed');
    const { reason, message } = client.find(Pod, 'default/second')?.status ?? {};
    assert.equal(reason, 'UnexpectedAdmissionError');
    assert.equal(
      message,
      'Pod was rejected: Allocate failed due to requested number of devices unavailable for ' +
        `${DONGLE}. Requested: 1, Available: 0, which is unexpected`,
    );
  });
});
