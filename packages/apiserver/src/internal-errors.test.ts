import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigMap, Service } from '@kubelab/api';
import { AssertionError } from '@kubelab/component-base';
import { takeInternalErrors } from '@kubelab/component-base/testing';
import { served } from './objects/lookup.ts';
import { Harness } from './testing/harness.ts';
import { MemoryStore } from './testing/memory-store.ts';

const CM = '/api/v1/namespaces/default/configmaps';

const bug = (id: string) => (): never => {
  throw new AssertionError(id);
};

test('SERVE-1 a failed assertion fails only its request, and is counted', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const count = async () =>
    Number(/^kubelab_internal_errors_total (\d+)$/m.exec((await api.ask('GET /metrics')).text)?.[1]);
  const before = await count();
  const request = { ...api.request(`POST ${CM}`, { body: {} }), body: bug('BODY-1') };
  assert.equal((await api.server.pipeline.handle(request)).code, 500);
  await api.make(CM, { metadata: { name: 'next' } });
  assert.equal(await count(), before + 1);
  assert.equal(takeInternalErrors(/BODY-1/).length, 1);
});

test('SERVE-1 an index, a selector or a listener that throws does not stop the cache or other watches', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const { cache } = api.server.objects;
  const maps = api.server.lookup.cache(ConfigMap);
  const watch = (matches: () => boolean) =>
    maps.watchFromNow(cache.revision, { keyPrefix: 'default/', matches }, { wantsBookmarks: false });
  const [broken, healthy] = [watch(bug('PART-selector')), watch(() => true)];
  maps.addIndex('broken', bug('PART-index'));
  let isBroken = true;
  cache.onChange(() => isBroken && bug('PART-listener')());

  await api.make(CM, { metadata: { name: 'a' } });
  assert.equal((await api.ask(`GET ${CM}`)).json.items.length, 1);
  isBroken = false;
  assert.deepEqual([broken.ended, healthy.ended, healthy.take().length], ['stopped', undefined, 1]);
  for (const part of [/PART-selector/, /PART-index/, /PART-listener/])
    assert.notEqual(takeInternalErrors(part).length, 0);
});

test('SERVE-1 the server starts even if another program has stored a Service without a spec', async (t) => {
  const store = new MemoryStore();
  const value = Buffer.from(
    '{"kind":"Service","apiVersion":"v1","metadata":{"name":"a","namespace":"default"}}',
  );
  const key = `${served(Service).storagePrefix}/default/a`;
  await store.txn({ compare: [], success: [{ type: 'put', key, value }], failure: [] });
  const api = await Harness.start({ store });
  t.after(() => api.stop());
  await api.make(CM, { metadata: { name: 'a' } });
  assert.notEqual(takeInternalErrors(/claimsOf/).length, 0);
});
