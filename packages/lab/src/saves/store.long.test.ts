import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { ProcessCluster } from '@kubelab/etcd-lite/testing';
import { StoreCopy } from './store-copy.ts';
import { StoreGateway } from './store-gateway.ts';

const base64 = (text: string) => Buffer.from(text).toString('base64');

test('a copy has the value of every key under its prefix, whether all keys or only some have changed', async (t) => {
  const cluster = await ProcessCluster.start(1);
  t.after(() => cluster.stop());
  await cluster.whole();
  using store = new StoreGateway({ urls: cluster.endpoints });

  // The keys fill several pages, and many are a prefix of the next one.
  const wanted = new Map(Array.from({ length: 205 }, (_, i) => [`/registry/pods/p${i}`, base64(`${i}`)]));
  await store.write([...wanted].map(([key, value]) => ({ key, value })));
  await store.write([{ key: '/registry/pods0', value: base64('outside') }]);
  const copy = new StoreCopy(store);
  const values = async () =>
    new Map([...(await copy.read('/registry/pods/'))].map(([key, { value }]) => [key, value]));
  assert.deepEqual(await values(), wanted);

  for (const key of ['/registry/pods/p1', '/registry/pods/p99']) {
    wanted.set(key, base64('changed'));
    await store.write([{ key, value: base64('changed') }]);
  }
  assert.deepEqual(await values(), wanted);
});

test('etcd counts as healthy while it has a quorum, even if it is full', async (t) => {
  const cluster = await ProcessCluster.start(2, ['--quota-backend-bytes=100000']);
  t.after(() => cluster.stop());
  await cluster.whole();
  using store = new StoreGateway({ urls: cluster.endpoints });

  const large = { key: '/registry/large', value: base64('x'.repeat(200_000)) };
  await eventually('etcd is full', () =>
    assert.rejects(store.write([large]), /database space exceeded/).then(() => true),
  );
  await store.requireHealthy();

  await cluster.end('etcd-2', 'SIGKILL');
  await eventually('the lost quorum is reported', () =>
    assert.rejects(store.requireHealthy(), /RAFT NO LEADER/).then(() => true),
  );
});
