import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import {
  getCondition,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  VolumeAttributesClass,
} from '@kubelab/api';
import { rfc3339 } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { startHarness } from '../testing/harness.ts';
import {
  attributesClassProtectionController,
  claimProtectionController,
  volumeProtectionController,
} from './controller.ts';

test('a deleted claim is kept while a pod uses it, and a deleted volume while it is bound', async (t) => {
  const { client, pass, stop } = await startHarness(
    (deps) => [claimProtectionController(deps), volumeProtectionController(deps)],
    {
      prepare(fake) {
        const protectedBy = (finalizer: string) => ({ finalizers: [`kubernetes.io/${finalizer}`] });
        const metadata = { name: 'data', namespace: 'default', ...protectedBy('pvc-protection') };
        fake.seed(PersistentVolumeClaim, { metadata, spec: {} });
        fake.seed(PersistentVolume, {
          metadata: { name: 'disk', ...protectedBy('pv-protection') },
          spec: {},
          status: { phase: 'Bound' },
        });
        const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }];
        const spec = { nodeName: 'node-1', containers: [{ name: 'c' }], volumes };
        // The pod has terminated, but its node may still have the volume mounted.
        const deletionTimestamp = '2026-01-01T00:00:00Z';
        const user = { name: 'user', namespace: 'default', deletionTimestamp };
        fake.seed(Pod, { metadata: user, spec, status: { phase: 'Failed' } });
        const waiting = { name: 'waiting', namespace: 'default' };
        fake.seed(Pod, { metadata: waiting, spec: { containers: spec.containers, volumes } });
      },
    },
  );
  t.after(stop);
  const left = () => [client.objects(PersistentVolumeClaim).length, client.objects(PersistentVolume).length];
  await client.delete(PersistentVolumeClaim, { namespace: 'default', name: 'data' });
  await client.delete(PersistentVolume, { name: 'disk' });
  await pass(1000);
  assert.deepEqual(left(), [1, 1]);
  await client.delete(Pod, { namespace: 'default', name: 'user' });
  const [volume] = client.objects(PersistentVolume);
  if (volume !== undefined)
    await client.updateStatus(PersistentVolume, { ...volume, status: { phase: 'Released' } });
  await pass(1000);
  assert.deepEqual(left(), [0, 0]);
});

test('a deleted VolumeAttributesClass is kept while a claim uses it', async (t) => {
  const { client, pass, stop } = await startHarness((deps) => [attributesClassProtectionController(deps)], {
    prepare(fake) {
      fake.seed(VolumeAttributesClass, {
        metadata: { name: 'fast' },
        driverName: 'disks.example.org',
        parameters: { tier: 'fast' },
      });
      const metadata = { name: 'data', namespace: 'default' };
      fake.seed(PersistentVolumeClaim, { metadata, spec: { volumeAttributesClassName: 'fast' } });
    },
  });
  t.after(stop);
  await pass(1000);
  await client.delete(VolumeAttributesClass, { name: 'fast' });
  await pass(1000);
  assert.equal(client.objects(VolumeAttributesClass).length, 1);
  await client.delete(PersistentVolumeClaim, { namespace: 'default', name: 'data' });
  await pass(1000);
  assert.equal(client.objects(VolumeAttributesClass).length, 0);
});

test('claims that are deleted together share one live list of pods, which finds a pod that the cache lacks', async (t) => {
  const names = Array.from({ length: 30 }, (_, index) => `data-${index}`);
  const { client, pass, stop } = await startHarness((deps) => [claimProtectionController(deps)], {
    prepare(fake) {
      const finalizers = ['kubernetes.io/pvc-protection'];
      for (const name of names)
        fake.seed(PersistentVolumeClaim, { metadata: { name, namespace: 'default', finalizers }, spec: {} });
      for (let index = 0; index < 200; index++)
        fake.seed(Pod, {
          metadata: { name: `other-${index}`, namespace: 'default' },
          spec: { containers: [] },
        });
    },
  });
  t.after(stop);
  const list = client.list.bind(client);
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data-7' } }];
  const unseen = { metadata: { name: 'unseen' }, spec: { nodeName: 'node-1', volumes } };
  const lists = t.mock.method(client, 'list', async (...args: Parameters<typeof list>) => {
    const found = await list(...args);
    return { ...found, items: [...found.items, unseen] };
  });
  for (const name of names) await client.delete(PersistentVolumeClaim, { namespace: 'default', name });
  await pass(1000);
  assert.deepEqual(
    client.objects(PersistentVolumeClaim).map(({ metadata }) => metadata.name),
    ['data-7'],
  );
  assert.ok(lists.mock.callCount() <= 2, `${lists.mock.callCount()} lists`);
});

async function startWithClaims(t: TestContext, gates: readonly string[] = []) {
  const harness = await startHarness((deps) => [claimProtectionController(deps, new FeatureGates(gates))], {
    prepare(fake) {
      for (const [name, phase] of Object.entries({ data: 'Bound', waiting: 'Pending' }))
        fake.seed(PersistentVolumeClaim, {
          metadata: { name, namespace: 'default' },
          spec: {},
          status: { phase },
        });
    },
  });
  t.after(harness.stop);
  const unused = (name: string) =>
    getCondition(harness.client.find(PersistentVolumeClaim, `default/${name}`)?.status?.conditions, 'Unused');
  return { ...harness, unused };
}

test("a bound claim's Unused condition shows since when no pod has needed it", async (t) => {
  const { client, clock, pass, quiet, unused } = await startWithClaims(t);
  assert.deepEqual([unused('data')?.reason, unused('waiting')], ['NoPodsUsingPVC', undefined]);

  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }];
  for (const name of ['a', 'b'])
    await client.create(Pod, { metadata: { name, namespace: 'default' }, spec: { containers: [], volumes } });
  await pass(60_000);
  assert.equal(unused('data')?.status, 'False');

  await client.delete(Pod, { namespace: 'default', name: 'a' });
  await pass(60_000);
  assert.equal(unused('data')?.status, 'False');

  const finished = rfc3339(clock.now());
  client.mutate(Pod, 'default/b', (pod) => {
    pod.status = { phase: 'Succeeded' };
  });
  await quiet();
  await pass(60_000);
  await client.delete(Pod, { namespace: 'default', name: 'b' });
  await quiet();
  assert.deepEqual([unused('data')?.status, unused('data')?.lastTransitionTime], ['True', finished]);
});

test('without its feature gate, a claim gets no Unused condition', async (t) => {
  const { unused } = await startWithClaims(t, ['PersistentVolumeClaimUnusedSinceTime=false']);
  assert.equal(unused('data'), undefined);
});
