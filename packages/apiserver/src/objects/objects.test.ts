import assert from 'node:assert/strict';
import { after, before, type TestContext, test } from 'node:test';
import { ConfigMap, isStatus, type KubeObject } from '@kubelab/api';
import { realClock, seededRandom, silentLogger } from '@kubelab/component-base';
import { Freshness, NotFreshError } from '../cache/freshness.ts';
import { StoreError } from '../store/store.ts';
import { Harness } from '../testing/harness.ts';
import type { RequestTracer } from '../trace/request-tracer.ts';
import { served } from './lookup.ts';
import { AmendmentConflictError, type Change, Objects, type RelatedKeys } from './objects.ts';

const maps = served(ConfigMap);
const bytes = Buffer.from('x');
let api: Harness;
let objects: Objects;

before(async () => {
  api = await Harness.start();
  ({ objects } = api.server);
});
after(() => api.stop());

const map = (name: string, value = '') =>
  ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, namespace: 'test', uid: name, resourceVersion: '', creationTimestamp: '' },
    data: { value },
  }) as KubeObject;
const create = (name: string, related?: RelatedKeys) =>
  objects.create(maps, `test/${name}`, map(name), related);
const put = (name: string, value: string, related?: RelatedKeys) =>
  objects.update(maps, `test/${name}`, () => ({ type: 'put', object: map(name, value), with: related }));
const claiming = (...keys: string[]): RelatedKeys => ({
  claim: keys.map((key) => ({ key, value: bytes })),
  release: [],
});
const exists = async (key: string) => (await api.store.range({ key })).count === 1;

/** Keeps the cache from seeing further writes until the test ends. */
async function freezeCache(t: TestContext): Promise<void> {
  await objects.upToDate();
  api.store.holdBack(true);
  t.after(() => api.store.holdBack(false));
}

test('a create or update that claims a taken key, such as an IP address, names the key and writes nothing', async () => {
  await create('owner', claiming('/ips/1'));
  await create('other');
  for (const keys of [
    ['/ips/1', '/ips/2'],
    ['/ips/2', '/ips/1'],
  ]) {
    await assert.rejects(create('new', claiming(...keys)), { key: '/ips/1' });
    await assert.rejects(put('other', 'a', claiming(...keys)), { key: '/ips/1' });
    await assert.rejects(put('missing', 'a', claiming(...keys)), { key: '/ips/1' });
    await assert.rejects(objects.checkClaims(claiming(...keys)), { key: '/ips/1' });
  }
  assert.equal(await exists('/ips/2'), false);
});

test('REG-1 an update that read a stale object is not rejected for a key that the newer object already owns', async (t) => {
  await create('moved');
  await freezeCache(t);
  await put('moved', 'claimed', claiming('/ips/3'));

  await objects.update(maps, 'test/moved', (current): Change => {
    const hasClaim = JSON.stringify(current?.object).includes('claimed');
    return { type: 'put', object: map('moved', 'again'), with: hasClaim ? undefined : claiming('/ips/3') };
  });
});

test('a create whose quota has changed meanwhile stores nothing', async () => {
  const amend = [{ key: '/quota', modRevision: 1, value: bytes }];
  await assert.rejects(create('charged', { ...claiming('/ips/4'), amend }), AmendmentConflictError);
  assert.equal(await exists('/ips/4'), false);
});

test('WRITE-1 an update that keeps conflicting pauses between attempts, and ends with 409 Conflict', async (t) => {
  await create('contended');
  const sleep = t.mock.method(objects.clock, 'sleep', async () => {});
  const amend = [{ key: '/quota', modRevision: 1, value: bytes }];

  await assert.rejects(put('contended', 'a', { ...claiming(), amend }), (error) =>
    isStatus(error, 'Conflict'),
  );
  assert.ok(sleep.mock.calls.some(({ arguments: [ms = 0] }) => ms > 100));
});

test('WRITE-1 an update decides again on the object that another write has stored during its pause', async (t) => {
  await create('busy');
  let count = 0;
  const write = () => put('busy', `${++count}`);
  const sleep = t.mock.method(objects.clock, 'sleep', async () => void (await write()));

  const seen: boolean[] = [];
  await objects.update(maps, 'test/busy', async (current) => {
    if (count > 0) seen.push(JSON.stringify(current?.object).includes(`"value":"${count}"`));
    // The competing writes must not queue up behind this one.
    if (sleep.mock.callCount() === 0) await write().then(() => objects.upToDate());
    return { type: 'put', object: map('busy', 'mine') };
  });
  assert.deepEqual(new Set(seen), new Set([true]));
});

test('REG-1 a rejection is decided once if the cache is current, and again if it is stale', async (t) => {
  await create('rejected');
  await freezeCache(t);
  const reject = t.mock.fn((): Change => assert.fail('denied'));

  await assert.rejects(objects.update(maps, 'test/rejected', reject), /denied/);
  assert.equal(reject.mock.callCount(), 1);
  await put('rejected', 'newer');
  await assert.rejects(objects.update(maps, 'test/rejected', reject), /denied/);
  assert.equal(reject.mock.callCount(), 3);
});

test('an update does not wait for etcd a second time after etcd has failed', async (t) => {
  const range = t.mock.method(api.store, 'range');
  const failure = new StoreError('unavailable', 'no leader');
  await assert.rejects(
    objects.update(maps, 'test/any', () => Promise.reject(failure)),
    failure,
  );
  assert.equal(range.mock.callCount(), 0);
});

test('deleting or keeping an object that does not exist gives 404', async () => {
  for (const type of ['delete', 'none'] as const)
    await assert.rejects(
      objects.update(maps, 'test/nothing', () => ({ type })),
      /configmaps "nothing" not found/,
    );
});

test('a write returns its own version, even if the cache already has that or a later one', async (t) => {
  await create('raced');
  const txn = api.store.txn.bind(api.store);
  for (const isOvertaken of [false, true]) {
    const slowTxn: typeof txn = async (request) => {
      const result = await txn(request);
      await objects.upToDate();
      if (isOvertaken) await put('raced', 'later').then(() => objects.upToDate());
      return result;
    };
    t.mock.method(api.store, 'txn', slowTxn, { times: 1 });
    assert.match(JSON.stringify((await put('raced', 'mine')).entry.object), /"mine"/);
  }
});

test('a create succeeds even if its resource stops being served meanwhile', async () => {
  const removed = { ...maps, storagePrefix: '/registry/example.com/removed' };
  objects.open(removed.storagePrefix);
  objects.close(removed.storagePrefix);
  assert.throws(
    () => objects.of(removed),
    (error) => isStatus(error, 'NotFound'),
  );
  assert.equal((await objects.create(removed, 'test/a', map('a'))).object.metadata.name, 'a');
});

test('a page of an old list has only the keys of its range', async () => {
  const { revision } = await create('page-a')
    .then(() => create('page-b'))
    .then(() => create('page-c'));
  const { entries } = await objects.rangeAt(maps, { from: 'test/page-a', to: 'test/page-c', revision });
  assert.deepEqual(
    entries.map(({ object }) => object.metadata.name),
    ['page-a', 'page-b'],
  );
});

test('objects that are created together are all stored, or none if one exists', async () => {
  const createAll = (...names: string[]) =>
    objects.createAll(names.map((name) => ({ resource: maps, key: `test/${name}`, object: map(name) })));
  assert.deepEqual([await createAll('all-a', 'all-b'), await createAll('all-c', 'all-b')], [true, false]);
  assert.equal(await exists(`${maps.storagePrefix}/test/all-c`), false);
});

test('a reader that can use a stale cache continues while etcd is down, but not before the first load', async (t) => {
  await objects.upToDate();
  assert.equal(await objects.catchUp(), false);

  const upToDate = t.mock.method(Freshness.prototype, 'upToDate');
  for (const error of [new StoreError('unavailable', 'no leader'), new NotFreshError('behind')]) {
    upToDate.mock.mockImplementation(() => Promise.reject(error));
    assert.equal(await objects.catchUp(), false);
  }
  upToDate.mock.mockImplementation(() => Promise.reject(new Error('unexpected')));
  await assert.rejects(objects.catchUp(), /unexpected/);

  const deps = { store: api.store, clock: realClock, random: seededRandom(1), log: silentLogger };
  await assert.rejects(new Objects(deps, []).catchUp(), NotFreshError);
});

test('AlreadyExists says whether the existing object is being deleted', async () => {
  const metadata = { ...map('going').metadata, deletionTimestamp: '2026-01-01T00:00:00Z' };
  await objects.create(maps, 'test/going', { ...map('going'), metadata });
  await create('staying');
  await assert.rejects(create('going'), { message: /^object is being deleted: / });
  await assert.rejects(create('staying'), { message: /^configmaps "staying" already exists/ });
});

test('a deletion removes the key from etcd, and returns the last state of the object', async (t) => {
  await create('deleted');
  const txn = t.mock.method(api.store, 'txn');
  const { type, entry } = await objects.update(maps, 'test/deleted', () => ({ type: 'delete' }));
  assert.deepEqual([type, entry.object.metadata.name], ['delete', 'deleted']);
  assert.deepEqual(txn.mock.calls[0]?.arguments[0].success, [
    { type: 'delete', key: `${maps.storagePrefix}/test/deleted` },
  ]);
});

test('REG-1 an update that seems to change nothing is checked against etcd, but a real write needs no read', async (t) => {
  await create('undone');
  await freezeCache(t);
  const range = t.mock.method(api.store, 'range');
  await put('undone', 'changed');
  assert.equal(range.mock.callCount(), 0);

  const undo = (current: unknown): Change =>
    JSON.stringify(current).includes('changed') ? { type: 'put', object: map('undone') } : { type: 'none' };
  assert.equal((await objects.update(maps, 'test/undone', (current) => undo(current?.object))).type, 'put');
});

test('a rejection after a conflict needs no further read, because the conflict has returned the current object', async (t) => {
  await create('conflicted');
  await freezeCache(t);
  await put('conflicted', 'newer');
  const range = t.mock.method(api.store, 'range');

  const decide = t.mock.fn((): Change => assert.fail('denied'));
  decide.mock.mockImplementationOnce(() => ({ type: 'put', object: map('conflicted') }));
  await assert.rejects(objects.update(maps, 'test/conflicted', decide), /denied/);
  assert.equal(range.mock.callCount(), 0);
});

test('the objects of a resource that expires, such as Events, are written with an etcd lease', async (t) => {
  const expiring = { ...maps, storagePrefix: '/registry/example.com/expiring' };
  const txn = t.mock.method(api.store, 'txn');
  objects.setLease(expiring, async () => '7');
  await objects.create(expiring, 'test/a', map('a'));
  assert.partialDeepStrictEqual(txn.mock.calls[0]?.arguments[0].success, [{ type: 'put', lease: '7' }]);
});

test('a resource that is served again has the objects that were written while it was not served', async () => {
  const returning = { ...maps, storagePrefix: '/registry/example.com/returning' };
  objects.open(returning.storagePrefix);
  await objects.create(returning, 'test/a', map('a'));
  await objects.upToDate();
  objects.close(returning.storagePrefix);
  await objects.create(returning, 'test/b', map('b'));
  await objects.upToDate();

  for (let time = 0; time < 2; time++) objects.open(returning.storagePrefix);
  assert.deepEqual(objects.counts().at(-1), ['example.com/returning', 2]);
});

test('an update fails, rather than overwriting it, if etcd has a value that cannot be read', async (t) => {
  await freezeCache(t);
  const key = `${maps.storagePrefix}/test/garbled`;
  await api.store.txn({
    compare: [],
    success: [{ type: 'put', key, value: Buffer.from('k8s\0garbage') }],
    failure: [],
  });
  await assert.rejects(put('garbled', 'a'), /cannot be read/);
  await assert.rejects(create('garbled'), /already exists/);
  await api.store.txn({ compare: [], success: [{ type: 'delete', key }], failure: [] });
});

test('kubelab trace gets the revision of each write', async () => {
  const traced: number[] = [];
  const tracer = { storing: () => (revision: number) => traced.push(revision) } as unknown as RequestTracer;
  const created = await objects.create(maps, 'test/traced', map('traced'), undefined, tracer);
  const { entry } = await objects.updateFor({ tracer, known: created }, maps, 'test/traced', () => ({
    type: 'delete',
  }));
  assert.deepEqual(traced, [created.revision, entry.revision]);
});
