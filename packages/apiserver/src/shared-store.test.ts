/**
 * Tests with etcd data that other programs have changed: restored from a snapshot, or written by upstream's
 * API server.
 */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import type { KubeObject } from '@kubelab/api';
import { protobufOf } from '@kubelab/api/server';
import { must } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { Harness } from './testing/harness.ts';
import { MemoryStore } from './testing/memory-store.ts';

const CM = '/api/v1/namespaces/default/configmaps';
const SERVICES = '/api/v1/namespaces/default/services';

async function start(t: TestContext, values: Readonly<Record<string, Uint8Array>> = {}): Promise<Harness> {
  const store = new MemoryStore();
  const success = Object.entries(values).map(([key, value]) => ({
    type: 'put' as const,
    key: `/registry/${key}`,
    value,
  }));
  await store.txn({ compare: [], success, failure: [] });
  const api = await Harness.start({ store });
  t.after(() => api.stop());
  return api;
}

function protobuf(apiVersion: string, kind: string, name: string, fields: object): Uint8Array {
  const metadata = { name, namespace: 'default', uid: name, generateName: '', generation: 0 };
  return must(protobufOf({ apiVersion, kind, metadata, ...fields }));
}

test('after an etcd restore, the server serves the restored state and expires watches that start at lost revisions', async (t) => {
  const api = await start(t);
  await api.make(CM, { metadata: { name: 'one' } });
  const snapshot = api.store.revision;
  await api.ask(`DELETE ${CM}/one`);
  for (const name of ['a', 'b', 'c', 'd', 'two']) await api.make(CM, { metadata: { name } });
  const { resourceVersion } = (await api.ask(`GET ${CM}`)).json.metadata;

  api.store.restore(snapshot);
  // The cache must notice the restore by itself, without being prompted by a read request.
  await eventually(
    'the cache is loaded again',
    () => api.server.objects.cache.revision < Number(resourceVersion),
  );
  assert.deepEqual(
    [(await api.ask(`GET ${CM}/one`)).code, (await api.ask(`GET ${CM}/two`)).code],
    [200, 404],
  );
  const watch = await api.raw(`GET ${CM}?watch=1&resourceVersion=${resourceVersion}`);
  assert.equal(watch.kind, 'watch');
  assert.deepEqual(
    watch.watcher.take().map((event) => 'status' in event && event.status.code),
    [410],
  );
  await api.make(CM, { metadata: { name: 'two' } });
  assert.equal((await api.ask(`GET ${CM}/two`)).code, 200);
});

test('REG-1 right after an etcd restore, a write is not rejected because of a lost version in the cache', async (t) => {
  const api = await start(t);
  const patch = (body: object) => api.ask(`PATCH ${CM}/one`, { body, type: 'application/merge-patch+json' });
  const { resourceVersion } = (await api.make(CM, { metadata: { name: 'one' } })).metadata;
  const snapshot = api.store.revision;
  for (const lost of ['first', 'second']) await patch({ data: { lost } });
  await api.server.objects.upToDate();

  api.store.restore(snapshot);
  const { code, json } = await patch({ metadata: { resourceVersion }, data: { was: 'restored' } });
  assert.deepEqual([code, json.data], [200, { was: 'restored' }]);
});

test("when etcd's data is swapped for an empty directory and back, the server serves all of it again", async (t) => {
  const api = await start(t);
  const { cache } = api.server.objects;
  await api.make(CM, { metadata: { name: 'old' } });
  const other = new MemoryStore();
  api.store.swapData(other);
  await eventually('the cache is empty', () => cache.isSynced && cache.revision === api.store.revision);
  await api.make('/api/v1/namespaces', { metadata: { name: 'meanwhile' } });
  await api.server.objects.upToDate();

  api.store.swapData(other);
  await eventually('the old object is back', async () => (await api.ask(`GET ${CM}/old`)).code === 200);
  const names = async (path: string) =>
    (await api.ask(`GET ${path}`)).json.items.map(({ metadata }: KubeObject) => metadata.name);
  assert.ok(
    (await names('/apis/rbac.authorization.k8s.io/v1/clusterrolebindings')).includes('cluster-admin'),
  );
  assert.ok(!(await names('/api/v1/namespaces')).includes('meanwhile'));
});

test('a restore is noticed even if etcd has passed the lost revisions when the watch reconnects', async (t) => {
  const api = await start(t);
  await api.make(CM, { metadata: { name: 'lost' } });
  const other = await start(t);
  for (const name of ['a', 'b', 'c', 'd']) await other.make(CM, { metadata: { name } });
  api.store.swapData(other.store);
  const names = async () =>
    (await api.ask(`GET ${CM}`)).json.items?.map(({ metadata }: KubeObject) => metadata.name).join();
  await eventually('the cache has the new data', async () => (await names()) === 'a,b,c,d');
});

test('reconnecting to the same data ends no watch', async (t) => {
  const api = await start(t);
  await api.make(CM, { metadata: { name: 'one' } });
  await api.ask(`DELETE ${CM}/one`);
  const watch = await api.raw(`GET ${CM}?watch=1`);
  assert.equal(watch.kind, 'watch');
  api.store.reconnectWatches();
  await api.make(CM, { metadata: { name: 'two' } });
  await watch.watcher.wait();
  assert.deepEqual([watch.watcher.take().length, watch.watcher.ended], [1, undefined]);
});

test('a server that starts after an etcd restore returns 410 for a watch from a revision lost in the restore', async (t) => {
  const api = await start(t);
  const watch = await api.raw(`GET ${CM}?watch=1&resourceVersion=${api.store.revision + 1000}`);
  assert.equal(watch.kind, 'watch');
  assert.deepEqual(
    watch.watcher.take().map((event) => 'status' in event && event.status.code),
    [410],
  );
});

test('objects stored as protobuf can be read, converted to the storage version, and updated', async (t) => {
  const request = { name: 'gpu', exactly: { deviceClassName: 'gpus' } };
  const api = await start(t, {
    'configmaps/default/a': protobuf('v1', 'ConfigMap', 'a', { data: { k: 'v' } }),
    'resourceclaims/default/c': protobuf('resource.k8s.io/v1beta2', 'ResourceClaim', 'c', {
      spec: { devices: { requests: [request] } },
    }),
  });
  const { json } = await api.ask(`GET ${CM}/a`);
  assert.deepEqual(
    [json.data, Object.keys(json.metadata).sort()],
    [{ k: 'v' }, ['name', 'namespace', 'resourceVersion', 'uid']],
  );
  assert.equal((await api.ask(`PUT ${CM}/a`, { body: { ...json, data: { k: 'w' } } })).json.data.k, 'w');
  const claim = (await api.ask('GET /apis/resource.k8s.io/v1/namespaces/default/resourceclaims/c')).json;
  assert.deepEqual(
    [claim.apiVersion, claim.spec.devices.requests],
    ['resource.k8s.io/v1', [{ name: 'gpu', exactly: { deviceClassName: 'gpus' } }]],
  );
});

test('stored JSON with a trailing newline is sent as one line in a watch', async (t) => {
  const value =
    '{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"a","namespace":"default","creationTimestamp":null}}\n';
  const api = await start(t, { 'configmaps/default/a': Buffer.from(value) });
  const watch = await api.raw(`GET ${CM}?watch=1`);
  assert.equal(watch.kind, 'watch');
  const frames = watch.watcher.take().map((event) => Buffer.from(watch.encoder.frame(event)).toString());
  assert.match(frames.join(''), /^[^\n]+"namespace":"default"\}\}\}\n$/);
});

test('a list fails if it contains an undecryptable value, instead of omitting that value', async (t) => {
  const api = await start(t, { 'secrets/default/s': Buffer.from('k8s:enc:aescbc:v1:key1:…') });
  const { code, json } = await api.ask('GET /api/v1/secrets');
  assert.equal(code, 500);
  assert.match(json.message, /secrets\/default\/s cannot be read: it is encrypted/);
});

test("SVC-1 node port allocations are repaired after upstream's API server has created or deleted Services", async (t) => {
  const spec = (nodePort: number) => ({ type: 'NodePort', ports: [{ port: 80, nodePort }] });
  const api = await start(t, {
    'services/specs/default/theirs': protobuf('v1', 'Service', 'theirs', { spec: spec(30001) }),
    'ranges/servicenodeports/30002': Buffer.from('{"service":"default/gone"}'),
  });
  const create = async (port: number) =>
    (await api.ask(`POST ${SERVICES}`, { body: { metadata: { name: 'ours' }, spec: spec(port) } })).code;
  assert.deepEqual([await create(30001), await create(30002)], [422, 201]);
});

test('a CRD stored as v1beta1 is served with its schema, subresources, columns and webhook', async (t) => {
  const schema = { openAPIV3Schema: { type: 'object' } };
  const clientConfig = { url: 'https://127.0.0.1:1/' };
  const kept = {
    group: 'example.com',
    scope: 'Cluster',
    names: { plural: 'things', kind: 'Thing', listKind: 'ThingList' },
  };
  const version = { name: 'v1', served: true, storage: true };
  const spec = {
    ...kept,
    preserveUnknownFields: false,
    version: 'v1',
    versions: [version],
    validation: schema,
    subresources: { status: {} },
    additionalPrinterColumns: [{ name: 'Size', type: 'string', JSONPath: '.spec.size' }],
    conversion: { strategy: 'Webhook', webhookClientConfig: clientConfig, conversionReviewVersions: ['v1'] },
  };
  const metadata = { name: 'things.example.com', uid: 'u' };
  const stored = {
    kind: 'CustomResourceDefinition',
    apiVersion: 'apiextensions.k8s.io/v1beta1',
    metadata,
    spec,
    status: { conditions: null },
  };
  const api = await start(t, {
    'apiextensions.k8s.io/customresourcedefinitions/things.example.com': Buffer.from(
      `${JSON.stringify(stored)}\n`,
    ),
  });
  const { json } = await api.ask(
    'GET /apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.example.com',
  );
  const additionalPrinterColumns = [{ name: 'Size', type: 'string', jsonPath: '.spec.size' }];
  assert.deepEqual(json.spec, {
    ...kept,
    versions: [{ ...version, schema, subresources: { status: {} }, additionalPrinterColumns }],
    conversion: { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } },
  });
  await eventually(
    'it is served',
    async () => (await api.ask('GET /apis/example.com/v1/things')).code === 200,
  );
});
