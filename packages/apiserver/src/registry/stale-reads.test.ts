import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Harness } from '../testing/harness.ts';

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
