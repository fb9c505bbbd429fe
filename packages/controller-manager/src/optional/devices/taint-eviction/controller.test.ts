import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type DeviceTaint,
  DeviceTaintRule,
  type DeviceToleration,
  Pod,
  ResourceClaim,
  ResourceSlice,
} from '@kubelab/api';
import { podSpec, startHarness } from '../../../testing/harness.ts';
import { deviceTaintEvictionController } from './controller.ts';

const DRIVER = 'gpu.example.com';
const broken = (timeAdded: string): DeviceTaint => ({ key: 'broken', effect: 'NoExecute', timeAdded });

/**
 * Starts the controller with two pods, named `user` and `other`. The tests then taint the device of the
 * `user` pod.
 */
async function start(tolerations: DeviceToleration[] = []) {
  const harness = await startHarness((deps) => [deviceTaintEvictionController(deps)], {
    prepare(client) {
      const uses = (name: string) => ({
        metadata: { name, namespace: 'default', uid: name },
        spec: { ...podSpec, nodeName: 'n', resourceClaims: [{ name: 'dev', resourceClaimName: name }] },
      });
      client.seed(Pod, uses('user'), uses('other'));
      client.seed(ResourceSlice, {
        metadata: { name: 's' },
        spec: {
          driver: DRIVER,
          nodeName: 'n',
          pool: { name: 'n', generation: 1, resourceSliceCount: 1 },
          devices: [{ name: 'user' }, { name: 'other' }],
        },
      });
      for (const { metadata } of client.objects(Pod)) {
        const { name, uid } = metadata;
        const result = { request: 'r', driver: DRIVER, pool: 'n', device: name, tolerations };
        client.seed(ResourceClaim, {
          metadata: { name, namespace: 'default' },
          spec: { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'gpu' } }] } },
          status: {
            allocation: { devices: { results: [result] } },
            reservedFor: [{ resource: 'pods', name, uid }],
          },
        });
      }
    },
  });
  const names = () => harness.client.objects(Pod).map(({ metadata }) => metadata.name);
  const taint = async (...taints: DeviceTaint[]) => {
    harness.client.mutate(ResourceSlice, 's', ({ spec }) => {
      spec.devices = [{ name: 'user', taints }, { name: 'other' }];
    });
    await harness.quiet();
  };
  return { ...harness, names, taint };
}

test('DTE-1 only the pod that uses a device with a NoExecute taint is evicted', async (t) => {
  const { names, taint, events, stop } = await start();
  t.after(stop);
  await taint({ key: 'watch', effect: 'NoSchedule' });
  assert.deepEqual(names(), ['user', 'other']);
  await taint(broken('2000-01-01T00:00:00Z'));
  assert.deepEqual(names(), ['other']);
  assert.deepEqual(
    events.map(({ about, reason, message }) => [about, reason, message]),
    [['Pod/user', 'DeviceTaintManagerEviction', 'Marking for deletion']],
  );
});

test('DTE-2 tolerationSeconds count from when the taint was added, and removing the taint cancels the eviction', async (t) => {
  const { names, taint, events, pass, clock, stop } = await start([
    { key: 'broken', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 60 },
  ]);
  t.after(stop);
  const now = () => new Date(clock.now()).toISOString();
  await taint(broken(now()));
  await pass(50_000);
  await taint();
  assert.deepEqual(
    events.map(({ message }) => message),
    ['Cancelling deletion'],
  );
  await taint(broken(now()));
  await pass(50_000);
  assert.deepEqual(names(), ['user', 'other']);
  await pass(20_000);
  assert.deepEqual(names(), ['other']);
});

test('a DeviceTaintRule evicts only the pods that use the devices it selects', async (t) => {
  const { client, names, quiet, stop } = await start();
  t.after(stop);
  await client.create(DeviceTaintRule, {
    metadata: { name: 'r' },
    spec: { deviceSelector: { driver: DRIVER, device: 'other' }, taint: broken('2000-01-01T00:00:00Z') },
  });
  await quiet();
  assert.deepEqual(names(), ['user']);
});

test('a toleration without an effect also tolerates NoExecute', async (t) => {
  const { names, taint, stop } = await start([{ key: 'broken', operator: 'Exists' }]);
  t.after(stop);
  await taint(broken('2000-01-01T00:00:00Z'));
  assert.deepEqual(names(), ['user', 'other']);
});

test("a DeviceTaintRule's status shows a dry run, then the pending evictions, and then the finished ones", async (t) => {
  const { client, clock, names, quiet, pass, stop } = await start([
    { key: 'broken', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 60 },
  ]);
  t.after(stop);
  const report = () => {
    const [{ status, reason, message } = {}] = client.objects(DeviceTaintRule)[0]?.status?.conditions ?? [];
    return `${status} ${reason}: ${message}`;
  };
  const taint = broken(new Date(clock.now()).toISOString());
  await client.create(DeviceTaintRule, {
    metadata: { name: 'r' },
    spec: { deviceSelector: { all: true }, taint: { ...taint, effect: 'None' } },
  });
  await quiet();
  assert.match(
    report(),
    /^False NoEffect: 2 published devices selected. 2 allocated devices selected. 2 pods would be evicted in 1 namespace /,
  );

  await client.patch(DeviceTaintRule, { name: 'r' }, { spec: { taint } });
  await quiet();
  assert.equal(report(), 'True PodsPendingEviction: 2 pods need to be evicted in 1 namespace.');

  await pass(60_000);
  await pass(10_000);
  assert.deepEqual(names(), []);
  assert.equal(report(), 'False Completed: 2 pods evicted since starting the controller.');
});
