import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Harness, pod } from '../testing/harness.ts';

test('REG-1 the server reads from etcd before rejecting a request because of a stale cache', async () => {
  const api = await Harness.start();
  const path = '/api/v1/namespaces/default/configmaps';
  api.store.holdBack(true);
  await api.make(path, { metadata: { name: 'new' } });
  const patch = { body: { data: { a: 'b' } }, type: 'application/merge-patch+json' };
  assert.equal((await api.ask(`PATCH ${path}/new`, patch)).code, 200);
  assert.equal((await api.ask(`PATCH ${path}/other`, patch)).code, 404);
  api.store.holdBack(false);
  await api.stop();
});

test('a Scale that was read before its Deployment was recreated does not scale the new Deployment', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const path = '/apis/apps/v1/namespaces/default/deployments';
  const template = { ...pod('web'), metadata: { labels: { app: 'web' } } };
  await api.make(path, {
    metadata: { name: 'web' },
    spec: { selector: { matchLabels: { app: 'web' } }, template },
  });

  const body = { metadata: { name: 'web', uid: 'of-the-old-one' }, spec: { replicas: 0 } };
  assert.equal((await api.ask(`PUT ${path}/web/scale`, { body })).code, 409);
});
