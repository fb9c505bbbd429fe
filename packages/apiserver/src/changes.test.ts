/**
 * Tests how updates, patches and deletions treat an object's identity fields, and what their responses
 * contain.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Harness, pod } from './testing/harness.ts';

const CM = '/api/v1/namespaces/default/configmaps';
const PODS = '/api/v1/namespaces/default/pods';
const MERGE = 'application/merge-patch+json';
const JSON_PATCH = 'application/json-patch+json';
const APPLY = 'application/apply-patch+yaml';

let api: Harness;
before(async () => {
  api = await Harness.start();
  await api.make('/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } });
  await api.make(CM, { metadata: { name: 'a' }, data: { k: 'v' } });
});
after(() => api.stop());

const merge = (path: string, body: unknown) => api.ask(`PATCH ${path}`, { body, type: MERGE });

const REFUSED: [string, unknown, number, RegExp][] = [
  [
    'another name',
    { metadata: { name: 'b' } },
    400,
    /name of the object \(b\) does not match the name on the URL \(a\)/,
  ],
  ['no metadata', { metadata: null }, 400, /undeterminable: name must be provided/],
  ['another uid', { metadata: { uid: 'b' } }, 422, /metadata.uid: .*field is immutable/],
  ['another kind', { kind: 'Secret' }, 422, /converting \(Secret\) to \(ConfigMap\)/],
  ['an unknown version', { apiVersion: 'v2' }, 422, /no kind "ConfigMap" is registered for version "v2"/],
  [
    'a deletion',
    { metadata: { deletionTimestamp: '2020-01-01T00:00:00Z' } },
    422,
    /metadata\.deletionTimestamp/,
  ],
  [
    'a grace period',
    { metadata: { deletionGracePeriodSeconds: 5 } },
    422,
    /metadata\.deletionGracePeriodSeconds/,
  ],
  ['an old version', { metadata: { resourceVersion: '1' } }, 409, /the object has been modified/],
  // This case must be a Conflict, because controllers send both the resourceVersion and the uid, and retry
  // only after a Conflict.
  ['an old version and uid', { metadata: { resourceVersion: '1', uid: 'b' } }, 409, /has been modified/],
];
for (const [what, body, code, message] of REFUSED) {
  test(`a patch with ${what} is rejected with ${code}`, async () => {
    const { json } = await merge(`${CM}/a`, body);
    assert.equal(json.code, code);
    assert.match(json.message, message);
  });
}

test('resourceVersion 0 makes an update unconditional', async () => {
  const patched = await merge(`${CM}/a`, { metadata: { resourceVersion: '0' }, data: { k: 'w' } });
  assert.equal(patched.code, 200);
  const body = { metadata: { name: 'a', resourceVersion: '0' }, data: { k: 'x' } };
  assert.equal((await api.ask(`PUT ${CM}/a`, { body })).code, 200);
});

test('a null patch changes nothing', async () => {
  const { metadata } = (await api.ask(`GET ${CM}/a`)).json;
  const patched = await api.ask(`PATCH ${CM}/a`, { body: null, type: JSON_PATCH });
  assert.deepEqual([patched.code, patched.json.metadata.resourceVersion], [200, metadata.resourceVersion]);
});

test('a PUT or apply that creates an object must not specify a uid', async () => {
  const lease = { metadata: { name: 'gone', uid: 'x' }, spec: {} };
  const leases = '/apis/coordination.k8s.io/v1/namespaces/default/leases';
  assert.equal((await api.ask(`PUT ${leases}/gone`, { body: lease })).code, 409);
  const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { uid: 'x' } };
  const { json } = await api.ask(`PATCH ${CM}/missing?fieldManager=m`, { body, type: APPLY });
  assert.deepEqual([json.code, json.reason], [409, 'Conflict']);
});

test('the response to removing the last finalizer does not contain that finalizer', async () => {
  await api.make(CM, { metadata: { name: 'held', finalizers: ['example.com/x'] } });
  const marked = await api.ask(`DELETE ${CM}/held`);
  const freed = await merge(`${CM}/held`, { metadata: { finalizers: null } });
  assert.deepEqual([freed.code, freed.json.metadata.finalizers], [200, undefined]);
  assert.ok(Number(freed.json.metadata.resourceVersion) > Number(marked.json.metadata.resourceVersion));
  assert.equal((await api.ask(`GET ${CM}/held`)).code, 404);
});

test('the response to deleting an unscheduled pod has deletionTimestamp and deletionGracePeriodSeconds: 0', async () => {
  await api.make(PODS, pod('idle'));
  const { metadata } = (await api.ask(`DELETE ${PODS}/idle`)).json;
  assert.ok(metadata.deletionTimestamp);
  assert.equal(metadata.deletionGracePeriodSeconds, 0);
});

test('delete options are validated even if nothing is deleted', async () => {
  const { json } = await api.ask(`DELETE ${CM}?labelSelector=none&propagationPolicy=Sometimes`);
  assert.equal(json.details.kind, 'DeleteOptions');
  assert.match(json.message, /Unsupported value: "Sometimes": supported values: "Foreground"/);
});

test('create and deletecollection are not allowed across all namespaces', async () => {
  assert.equal((await api.ask('DELETE /api/v1/configmaps')).code, 405);
  const body = { metadata: { name: 'x', namespace: 'default' } };
  assert.equal((await api.ask('POST /api/v1/configmaps', { body })).code, 405);
  assert.equal((await api.ask(`GET ${CM}/a`)).code, 200);
});

test("a Scale's metadata must match the object in the path", async () => {
  const spec = {
    selector: { matchLabels: { a: 'b' } },
    template: { metadata: { labels: { a: 'b' } }, spec: { containers: [{ name: 'c', image: 'i' }] } },
  };
  const path = '/apis/apps/v1/namespaces/default/deployments';
  await api.make(path, { metadata: { name: 'd' }, spec });
  const put = (metadata: unknown) =>
    api.ask(`PUT ${path}/d/scale`, { body: { metadata, spec: { replicas: 2 } } });
  assert.equal((await put({ name: 'e' })).code, 400);
  assert.equal((await put({})).code, 400);
  assert.equal((await put({ name: 'd', namespace: 'other' })).code, 400);
  assert.equal((await put({ name: 'd' })).json.spec.replicas, 2);
  const missing = await merge(`${path}/missing/scale`, { spec: { replicas: 1 } });
  assert.equal(missing.json.message, 'deployments.apps "missing" not found');
});

test('a null quantity is stored as 0', async () => {
  const path = '/api/v1/namespaces/default/resourcequotas';
  const made = await api.make(path, { metadata: { name: 'q' }, spec: { hard: { pods: null } } });
  assert.deepEqual(made['spec'], { hard: { pods: '0' } });
});

test('the error for an unknown selector field lists the supported fields', async () => {
  const { json } = await api.ask(`GET ${CM}?fieldSelector=data%3Dx`);
  assert.match(
    json.message,
    /"data" is not a known field selector: only "metadata.name", "metadata.namespace"/,
  );
  const services = await api.ask('GET /api/v1/services?fieldSelector=spec.type%3DNodePort');
  assert.deepEqual([services.code, services.json.items], [200, []]);
});
