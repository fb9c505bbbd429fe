import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import {
  ConfigMap,
  CustomResourceDefinition,
  Event,
  errors,
  type OwnerReference,
  PersistentVolume,
  Pod,
  ServiceAccount,
} from '@kubelab/api';
import { type FakeKubeClient, failing } from '@kubelab/client/testing';
import { repetitions } from '@kubelab/component-base/testing';
import * as fc from 'fast-check';
import { type Harness, podSpec, startHarness } from '../testing/harness.ts';
import { garbageCollector } from './controller.ts';

fc.configureGlobal({ seed: 1 });

const uidOf = (name: string) => `uid-${name}`;
const ref = (name: string, blockOwnerDeletion = true, uid = uidOf(name)): OwnerReference => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  name,
  uid,
  blockOwnerDeletion,
});
const seed = (client: FakeKubeClient, name: string, owners: OwnerReference[]) =>
  client.seed(ConfigMap, {
    metadata: {
      name,
      namespace: 'default',
      uid: uidOf(name),
      ...(owners.length === 0 ? {} : { ownerReferences: owners }),
    },
  });

async function start(objects: Record<string, OwnerReference[]>): Promise<Harness> {
  const stop = new AbortController();
  const harness = await startHarness((deps) => [garbageCollector(deps, { signal: stop.signal })], {
    prepare: (client) => {
      for (const [name, owners] of Object.entries(objects)) seed(client, name, owners);
    },
  });
  await harness.pass(1_000);
  return {
    ...harness,
    stop: () => {
      stop.abort(new Error('test is over'));
      harness.stop();
    },
  };
}

const names = (client: FakeKubeClient) =>
  client
    .objects(ConfigMap)
    .map(({ metadata }) => metadata.name)
    .toSorted();
const remove = async (
  { client, pass }: Harness,
  name: string,
  propagationPolicy?: 'Orphan' | 'Foreground',
) => {
  await client.delete(
    ConfigMap,
    { namespace: 'default', name },
    propagationPolicy === undefined ? {} : { propagationPolicy },
  );
  await pass(500);
};

test('the dependents of a deleted owner are deleted recursively', async (t) => {
  const harness = await start({ a: [], b: [ref('a')], c: [ref('b')], other: [] });
  t.after(harness.stop);
  await remove(harness, 'a');
  assert.deepEqual(names(harness.client), ['other']);
});

test('a cross-namespace owner reference is reported as invalid, and only the dependent that has it is deleted', async (t) => {
  const stop = new AbortController();
  const harness = await startHarness((deps) => [garbageCollector(deps, { signal: stop.signal })], {
    prepare: (client) => {
      seed(client, 'owner', []);
      seed(client, 'good', [ref('owner')]);
      const metadata = { name: 'bad', namespace: 'other', uid: 'uid-bad', ownerReferences: [ref('owner')] };
      client.seed(ConfigMap, { metadata });
    },
  });
  t.after(() => {
    stop.abort(new Error('test is over'));
    harness.stop();
  });
  await harness.pass(1_000);
  await remove(harness, 'nothing').catch(() => undefined);
  assert.deepEqual(names(harness.client), ['good', 'owner']);
  const [event] = harness.events;
  assert.deepEqual([event?.about, event?.reason], ['ConfigMap/bad', 'OwnerRefInvalidNamespace']);
  assert.equal(
    event?.message,
    'ownerRef [v1/ConfigMap, namespace: other, name: owner, uid: uid-owner] does not exist in namespace "other"',
  );
});

test('an object whose owner was deleted before the collector started is deleted too', async (t) => {
  const { client, stop } = await start({ b: [ref('never-was')], c: [] });
  t.after(stop);
  assert.deepEqual(names(client), ['c']);
});

test("GC-2 an object with the owner's name but a different UID is not treated as the owner", async (t) => {
  const { client, stop } = await start({ a: [], b: [ref('a', true, 'uid-of-a-former-a')] });
  t.after(stop);
  assert.deepEqual(names(client), ['a']);
});

test('GC-2 an object with one live owner stays, and its references to deleted owners are removed', async (t) => {
  const harness = await start({ a: [], b: [], c: [ref('a'), ref('b')] });
  t.after(harness.stop);
  await remove(harness, 'a');
  assert.deepEqual(names(harness.client), ['b', 'c']);
  const owners = harness.client.find(ConfigMap, 'default/c')?.metadata.ownerReferences;
  assert.deepEqual(
    owners?.map(({ name }) => name),
    ['b'],
  );
});

test('GC-2 dependents are deleted without a GET request, unless they have changed since they were cached', async (t) => {
  const harness = await start({ a: [], b: [] });
  const { client, pass } = harness;
  t.after(harness.stop);
  const seedPod = (name: string) =>
    client.seed(Pod, {
      metadata: { name, namespace: 'default', ownerReferences: [ref('a')] },
      spec: podSpec,
    });
  seedPod('first');
  await remove(harness, 'a');
  client.clearActions();
  client.intercept(({ verb, name }) => {
    if (verb === 'delete' && name === 'adopted')
      client.mutate(Pod, 'default/adopted', ({ metadata }) => (metadata.ownerReferences = [ref('b')]));
    return undefined;
  });
  for (const name of ['plain', 'adopted']) seedPod(name);
  await pass(500);
  assert.deepEqual(
    client.objects(Pod).map(({ metadata }) => metadata.name),
    ['adopted'],
  );
  assert.deepEqual(
    client.actions.filter(({ name }) => name === 'plain').map(({ verb }) => verb),
    ['delete'],
  );
});

test("GC-2 a dependent is not deleted if the API server does not serve its owner's kind", async (t) => {
  const { client, pass, stop } = await start({
    b: [{ ...ref('x'), apiVersion: 'example.com/v1', kind: 'Thing' }],
  });
  t.after(stop);
  await pass(60_000);
  assert.deepEqual(names(client), ['b']);
});

/**
 * Adds a kind to a running collector, as a CustomResourceDefinition would. ServiceAccounts stand in for that
 * kind.
 */
async function withNewKind(t: TestContext) {
  const stop = new AbortController();
  const harness = await startHarness((deps) => [garbageCollector(deps, { signal: stop.signal })], {
    prepare: (client) => client.served.push(CustomResourceDefinition),
  });
  t.after(() => stop.abort(new Error('test is over')));
  t.after(harness.stop);
  const { client, pass } = harness;
  await pass(61_000);
  client.served.push(ServiceAccount);
  const spec = {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: 'Widget', plural: 'widgets' },
    versions: [],
  };
  client.seed(CustomResourceDefinition, { metadata: { name: 'widgets.example.com' }, spec });
  const owner = { name: 'a', namespace: 'default' };
  client.seed(ServiceAccount, { metadata: { ...owner, uid: uidOf('a') } });
  seed(client, 'b', [{ ...ref('a'), kind: 'ServiceAccount' }]);
  await harness.quiet();
  return { client, pass, owner };
}

test('objects of a new kind are garbage collected as soon as its CRD exists, without waiting for discovery', async (t) => {
  const { client, pass, owner } = await withNewKind(t);
  await pass(500);
  assert.deepEqual(names(client), ['b']);
  await client.delete(ServiceAccount, owner);
  await pass(500);
  assert.deepEqual(names(client), []);
});

test('a new CRD makes the collector read only its own API group again, until the periodic discovery', async (t) => {
  const { client, pass } = await withNewKind(t);
  const raw = t.mock.method(client, 'raw');
  const groupsRead = () =>
    raw.mock.calls.flatMap(({ arguments: [, path] }) => /^\/apis\/(.+)/.exec(path)?.[1] ?? []);
  client.served.push({
    ...ServiceAccount,
    group: 'example.com',
    apiVersion: 'example.com/v1',
    resource: 'widgets',
  });
  await pass(500);
  client.mutate(
    CustomResourceDefinition,
    'widgets.example.com',
    ({ metadata }) => (metadata.labels = { a: 'b' }),
  );
  await pass(500);
  assert.deepEqual(groupsRead(), ['example.com/v1', 'example.com/v1']);
  await pass(60_000);
  assert.ok(groupsRead().includes('apps/v1'));
});

test("deleting an owner deletes its dependents, even if the garbage collector has not listed the owner's kind yet", async (t) => {
  const { client, pass, owner } = await withNewKind(t);
  client.intercept(
    failing({ verb: 'list', resource: 'serviceaccounts' }, errors.serviceUnavailable('down'), 1000),
  );
  for (let step = 0; step < 10; step++) await pass(500);
  assert.deepEqual(names(client), ['b']);
  await client.delete(ServiceAccount, owner);
  await pass(1000);
  assert.deepEqual(names(client), []);
});

test('deleting an owner with the Orphan policy keeps its dependents and removes their owner references', async (t) => {
  const harness = await start({ a: [], b: [ref('a')] });
  t.after(harness.stop);
  await remove(harness, 'a', 'Orphan');
  assert.deepEqual(names(harness.client), ['b']);
  assert.deepEqual(harness.client.find(ConfigMap, 'default/b')?.metadata.ownerReferences ?? [], []);
});

test('Foreground deletes the dependents first, and does not wait for those without blockOwnerDeletion', async (t) => {
  const harness = await start({ a: [], b: [ref('a')], c: [ref('a', false)] });
  t.after(harness.stop);
  harness.client.mutate(ConfigMap, 'default/b', (object) => {
    object.metadata.finalizers = ['example.com/hold'];
  });
  await remove(harness, 'a', 'Foreground');
  assert.deepEqual(names(harness.client), ['a', 'b']);
  harness.client.removeNow(ConfigMap, 'default/b');
  await harness.pass(500);
  assert.deepEqual(names(harness.client), []);
});

test('foreground deletion of two objects that own each other deletes both instead of deadlocking', async (t) => {
  const harness = await start({ a: [ref('b')], b: [ref('a')] });
  t.after(harness.stop);
  await remove(harness, 'a', 'Foreground');
  await harness.pass(5_000);
  assert.deepEqual(names(harness.client), []);
});

test('GC-1 GC-2 in random owner graphs, an object is deleted exactly when all its owners are gone', async () => {
  const index = fc.integer({ min: 0, max: 7 });
  const graph = fc.array(
    fc.array(fc.tuple(index, fc.boolean(), fc.integer({ min: 0, max: 9 })), { maxLength: 3 }),
    {
      minLength: 2,
      maxLength: 8,
    },
  );
  const deletions = fc.array(
    fc.tuple(index, fc.constantFrom(undefined, 'Orphan' as const, 'Foreground' as const)),
    { maxLength: 3 },
  );
  await fc.assert(
    fc.property(graph, deletions, async (shape, toDelete) => {
      const objects: Record<string, OwnerReference[]> = {};
      for (const [i, owners] of shape.entries()) {
        const unique = new Map(owners.map(([to, block, luck]) => [to, { block, luck }]));
        objects[`o${i}`] = [...unique].map(([to, { block, luck }]) =>
          ref(`o${to}`, block, luck === 0 ? `stale-${to}` : uidOf(`o${to}`)),
        );
      }
      const harness = await start({});
      const { client } = harness;
      const isAlive = ({ name, uid }: OwnerReference) =>
        client.find(ConfigMap, `default/${name}`)?.metadata.uid === uid;
      let byUser = true;
      client.intercept((action) => {
        if (action.verb !== 'delete' || byUser) return undefined;
        const owners = client.find(ConfigMap, `default/${action.name}`)?.metadata.ownerReferences ?? [];
        const solid = owners.filter((owner) => {
          const found = client.find(ConfigMap, `default/${owner.name}`);
          return isAlive(owner) && !(found?.metadata.finalizers?.includes('foregroundDeletion') ?? false);
        });
        assert(owners.length > 0, `GC-2: ${action.name} never had an owner`);
        assert.deepEqual(solid, [], `GC-2: ${action.name} has a live owner`);
        return undefined;
      });
      for (const [name, owners] of Object.entries(objects)) seed(client, name, owners);
      byUser = false;
      await harness.pass(1_000);
      for (const [i, propagationPolicy] of toDelete) {
        if (client.find(ConfigMap, `default/o${i}`) === undefined) continue;
        byUser = true;
        const deletion = client.delete(
          ConfigMap,
          { namespace: 'default', name: `o${i}` },
          propagationPolicy === undefined ? {} : { propagationPolicy },
        );
        await deletion.finally(() => {
          byUser = false;
        });
        await harness.pass(1_000);
      }
      await harness.pass(20_000);
      harness.stop();
      for (const { metadata } of client.objects(ConfigMap)) {
        const owners = metadata.ownerReferences ?? [];
        assert(owners.length === 0 || owners.some(isAlive), `${metadata.name} outlived its owners`);
      }
    }),
    { numRuns: repetitions(150) },
  );
});

test('GC-2 a cluster-scoped object with a namespaced owner is never collected', async (t) => {
  const harness = await start({ child: [ref('gone')] });
  t.after(harness.stop);
  const { client, pass } = harness;
  client.served.push(PersistentVolume);
  client.seed(PersistentVolume, { metadata: { name: 'disk', ownerReferences: [ref('gone')] }, spec: {} });
  await pass(120_000);
  assert.deepEqual([names(client), client.objects(PersistentVolume).length], [[], 1]);
});

test('a dependent is deleted even if no watch ever reports its owner', async (t) => {
  const { client, pass, stop } = await start({});
  t.after(stop);
  client.served.push(Event);
  await pass(61_000);
  // The collector does not watch Events, so this owner is like one that an expired watch has missed.
  const metadata = { name: 'owner', namespace: 'default', uid: uidOf('owner') };
  client.seed(Event, { metadata, involvedObject: {} });
  seed(client, 'dependent', [{ ...ref('owner'), kind: 'Event' }]);
  await pass(1_000);
  assert.deepEqual(names(client), ['dependent']);
  await client.delete(Event, metadata);
  await pass(31_000);
  assert.deepEqual(names(client), []);
});
