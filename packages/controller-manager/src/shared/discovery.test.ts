/**
 * Tests the controllers that use API discovery. The cases include a kind that is not served in its group's
 * preferred version, and kinds whose served versions change.
 */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { ConfigMap, errors, Namespace, ResourceQuota, type ResourceType } from '@kubelab/api';
import type { ControllerDeps, ControllerSpec } from '@kubelab/client';
import { garbageCollector } from '../garbage-collector/controller.ts';
import { namespaceController } from '../namespace/controller.ts';
import { resourceQuotaController } from '../resource-quota/controller.ts';
import { startHarness } from '../testing/harness.ts';
import { ScaleClient } from './scale-client.ts';

const custom = (resource: string, kind: string, version: string): ResourceType => ({
  group: 'example.com',
  version,
  apiVersion: `example.com/${version}`,
  resource,
  kind,
  namespaced: true,
});
const New = custom('news', 'New', 'v1');
const Old = custom('olds', 'Old', 'v1alpha1');
const OldBeta = custom('olds', 'Old', 'v1beta1');
const a = { name: 'a', namespace: 'shop' };
const ownerReferences = [{ apiVersion: Old.apiVersion, kind: 'Old', name: 'a', uid: 'uid-a' }];

async function start(t: TestContext, make: (deps: ControllerDeps, signal: AbortSignal) => ControllerSpec[]) {
  const stop = new AbortController();
  const harness = await startHarness((deps) => make(deps, stop.signal), {
    prepare(client) {
      client.served.push(New, Old);
      client.seed(Old, { metadata: { ...a, uid: 'uid-a' } });
    },
  });
  t.after(() => stop.abort(new Error('test is over')));
  t.after(harness.stop);
  await harness.pass(1000);
  return harness;
}

const collector = (deps: ControllerDeps, signal: AbortSignal) => [garbageCollector(deps, { signal })];

test("GC-2 a dependent survives a change of its owner's served API version, and is deleted with the owner", async (t) => {
  const { client, quiet, pass } = await start(t, collector);
  client.replaceServed(Old, OldBeta);
  // Add a second owner that does not exist. This makes the garbage collector look up both owners while it
  // still knows only the old API version.
  const missing = { apiVersion: 'v1', kind: 'ConfigMap', name: 'missing', uid: 'uid-missing' };
  client.seed(ConfigMap, { metadata: { ...a, ownerReferences: [...ownerReferences, missing] } });
  await quiet();
  await pass(3000);
  assert.deepEqual(client.find(ConfigMap, 'shop/a')?.metadata.ownerReferences, ownerReferences);
  await client.delete(OldBeta, a);
  await pass(1000);
  assert.deepEqual(client.objects(ConfigMap), []);
});

test('a dependent is garbage collected after the served API version of its kind has changed', async (t) => {
  const { client, pass } = await start(t, collector);
  client.seed(Old, { metadata: { ...a, name: 'b', ownerReferences } });
  await pass(1000);
  client.replaceServed(Old, OldBeta);
  await client.delete(OldBeta, a);
  await pass(3000);
  assert.deepEqual(client.objects(Old), []);
});

test("GC-2 when an owner's kind is no longer served, its dependents are kept unless the owner was already deleted", async (t) => {
  const { client, pass } = await start(t, collector);
  client.seed(Old, { metadata: { ...a, name: 'b', uid: 'uid-b' } });
  const ofB = ownerReferences.map((owner) => ({ ...owner, name: 'b', uid: 'uid-b' }));
  client.seed(ConfigMap, { metadata: { ...a, ownerReferences } });
  client.seed(ConfigMap, { metadata: { ...a, name: 'b', ownerReferences: ofB } });
  await pass(1000);
  client.removeNow(Old, 'shop/a');
  client.replaceServed(Old);
  await pass(5000);
  assert.deepEqual(
    client.objects(ConfigMap).map(({ metadata }) => metadata.name),
    ['b'],
  );
});

test('NS-1 namespace deletion waits for an object whose served API version changes in the meantime', async (t) => {
  const { client, pass } = await start(t, (deps) => [namespaceController(deps)]);
  const setFinalizers = (finalizers: string[]) =>
    client.mutate(Old, 'shop/a', ({ metadata }) => Object.assign(metadata, { finalizers }));
  setFinalizers(['example.com/hold']);
  client.seed(Namespace, {
    metadata: { name: 'shop', deletionTimestamp: '2026-01-01T00:00:00Z' },
    spec: { finalizers: ['kubernetes'] },
  });
  await pass(1000);
  assert.ok(client.find(Old, 'shop/a')?.metadata.deletionTimestamp);
  client.replaceServed(Old, OldBeta);
  await pass(3000);
  assert.deepEqual(client.find(Namespace, 'shop')?.spec.finalizers, ['kubernetes']);
  client.removeNow(Old, 'shop/a');
  await pass(2000);
  assert.deepEqual(client.find(Namespace, 'shop')?.spec.finalizers ?? [], []);
});

test('a quota still counts a resource after its API version changes, and keeps the count while discovery fails', async (t) => {
  const { client, pass } = await start(t, (deps, signal) => [resourceQuotaController(deps, signal)]);
  const name = 'count/olds.example.com';
  const used = () => client.objects(ResourceQuota)[0]?.status?.used?.[name];
  client.seed(Old, { metadata: { ...a, name: 'b' } });
  client.seed(ResourceQuota, { metadata: a, spec: { hard: { [name]: '5' } } });
  await pass(2000);
  assert.equal(used(), '2');
  client.replaceServed(Old, OldBeta);
  await pass(5000);
  await client.delete(OldBeta, a);
  await pass(1000);
  assert.equal(used(), '1');
  const raw = client.raw.bind(client);
  t.mock.method(client, 'raw', (verb: 'get', path: string) =>
    path.endsWith('v1beta1') ? Promise.reject(errors.noSuchPath()) : raw(verb, path),
  );
  await pass(301_000);
  assert.equal(used(), '1');
});

test("the scale client switches to a resource's new API version when the old one is no longer served", async (t) => {
  const { client, clock } = await start(t, () => []);
  const scales = new ScaleClient(client, clock);
  const target = { apiVersion: Old.apiVersion, kind: 'Old', name: 'a' };
  assert.equal((await scales.typeOf(target)).version, 'v1alpha1');
  client.replaceServed(Old, OldBeta);
  assert.equal((await scales.get(target, 'shop')).metadata.name, 'a');
  assert.equal((await scales.typeOf(target)).version, 'v1beta1');
});
