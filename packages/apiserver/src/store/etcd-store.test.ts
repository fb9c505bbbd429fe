import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Metrics, realClock, silentLogger } from '@kubelab/component-base';
import { eventually, freePort } from '@kubelab/component-base/testing';
import { startStore } from '../testing/lab.ts';
import { createEtcdStore } from './etcd-store.ts';
import type { Store } from './store.ts';

test('with --etcd-prefix, objects are stored under that prefix only, and requests are measured', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-prefix-'));
  const url = `http://127.0.0.1:${await freePort()}`;
  const etcd = startStore(folder, url, await freePort());
  const options = { endpoints: [url], clock: realClock, log: silentLogger };
  const registry = new Metrics();
  const [plain, prefixed] = [
    createEtcdStore(options),
    createEtcdStore({ ...options, metrics: registry }, 'other/'),
  ];
  t.after(async () => {
    plain.close();
    prefixed.close();
    etcd.kill();
    await once(etcd, 'exit');
    await rm(folder, { recursive: true });
  });
  const keys = async (store: Store, top: string) =>
    (await store.range({ key: `${top}/`, rangeEnd: `${top}0` })).kvs.map(({ key }) => key);
  await eventually('etcd answers', () => keys(plain, '/registry'));

  const put = { type: 'put', key: '/registry/pods/a', value: Buffer.from('{}') } as const;
  await prefixed.txn({ compare: [], success: [put], failure: [] });
  assert.deepEqual(await keys(prefixed, '/registry'), ['/registry/pods/a']);
  assert.deepEqual(await keys(plain, '/registry'), []);
  assert.deepEqual(await keys(plain, '/other'), ['/other/pods/a']);
  const metrics = await registry.text();
  assert.match(metrics, /^etcd_request_duration_seconds_count\{operation="update"\} 1$/m);
  assert.match(metrics, /^apiserver_storage_size_bytes\{.*\} \d+$/m);

  await t.test(
    'a watch whose history is compacted says so, so that the cache does not stay stale',
    async () => {
      const { revision } = await plain.txn({ compare: [], success: [put], failure: [] });
      await plain.compact(revision);
      const closed = Promise.withResolvers<string>();
      const handlers = { onEvents() {}, onProgress() {}, onClosed: closed.resolve };
      plain.watch({ key: '/registry/', rangeEnd: '/registry0', startRevision: 1 }, handlers);
      assert.equal(await closed.promise, 'compacted');
    },
  );
});
