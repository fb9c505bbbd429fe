import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Harness } from '../testing/harness.ts';

const SECRETS = '/api/v1/namespaces/default/secrets';
const KEY = '/registry/secrets/default/lost';
const body = { ignoreStoreReadErrorWithClusterBreakingPotential: true };

async function withLostSecret(flags = {}): Promise<Harness> {
  const api = await Harness.start({ flags });
  for (const name of ['fine', 'lost'])
    await api.make(SECRETS, { metadata: { name, finalizers: ['a.test/b'] } });
  const value = Buffer.from('k8s:enc:aescbc:v1:gone:');
  await api.store.txn({ compare: [], success: [{ type: 'put', key: KEY, value }], failure: [] });
  return api;
}

test('a list names an unreadable object, which only an unsafe deletion removes', async (t) => {
  const api = await withLostSecret();
  t.after(() => api.stop());
  const codeOf = async (path: string, asked = {}) =>
    (await api.ask(`DELETE ${SECRETS}${path}`, { body, ...asked })).code;
  const { json } = await api.ask(`GET ${SECRETS}`);
  assert.deepEqual([json.reason, json.details.causes[0].field], ['StorageReadError', KEY]);
  const before = api.server.objects.cache.revision;

  await api.make('/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    metadata: { name: 'cleaner' },
    roleRef: { kind: 'ClusterRole', name: 'system:controller:generic-garbage-collector' },
    subjects: [{ kind: 'User', name: 'ann' }],
  });
  const denied = await api.ask(`DELETE ${SECRETS}/lost`, { body, as: 'ann' });
  assert.match(denied.json.message, /not permitted to do "unsafe-delete-ignore-read-errors"/);
  assert.equal(await codeOf('/lost', { body: {} }), 500);
  assert.equal(await codeOf('/lost', { body: { ...body, gracePeriodSeconds: 0 } }), 422);
  assert.deepEqual([await codeOf(''), await codeOf('/fine'), await codeOf('/none')], [422, 409, 404]);
  assert.equal(await codeOf('/lost?dryRun=All'), 200);
  assert.equal((await api.ask(`GET ${SECRETS}/lost`)).code, 500);

  assert.equal(await codeOf('/lost'), 200);
  assert.equal((await api.ask(`GET ${SECRETS}`)).json.items.length, 1);
  // A client that still has the object must list again.
  const watch = await api.raw(`GET ${SECRETS}?watch=1&resourceVersion=${before}`);
  assert.equal(watch.kind === 'watch' && watch.watcher.take()[0]?.type, 'ERROR');
});

test('the option for unsafe deletion is ignored if the feature gate is off', async (t) => {
  const api = await withLostSecret({ 'feature-gates': 'AllowUnsafeMalformedObjectDeletion=false' });
  t.after(() => api.stop());
  assert.equal((await api.ask(`DELETE ${SECRETS}/lost`, { body })).code, 500);
});
