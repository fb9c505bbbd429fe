import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { ConfigMap, errors } from '@kubelab/api';
import { Admission, type Attributes } from '../contracts/admission.ts';
import { AmendmentConflictError } from '../objects/objects.ts';
import { StoreError } from '../store/store.ts';
import { Harness, pod } from '../testing/harness.ts';
import type { Call } from './call.ts';
import { attributesOf } from './create.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const SERVICES = '/api/v1/namespaces/default/services';
let api: Harness;

before(async () => {
  api = await Harness.start();
});
after(() => api.stop());

const post = (metadata: object, query = '', path = MAPS) =>
  api.ask(`POST ${path}${query}`, { body: { metadata } });

test('generateName applies only without a name, and is cut so that the name has at most 63 characters', async () => {
  assert.equal((await post({ name: 'given', generateName: 'a-' })).json.metadata.name, 'given');
  assert.equal(
    (await post({ name: 'given', generateName: 'a-' })).json.message,
    'configmaps "given" already exists',
  );
  assert.match(
    (await post({ name: '', generateName: `b${'a'.repeat(99)}` })).json.metadata.name,
    /^ba{57}\w{5}$/,
  );
  assert.match((await post({})).json.message, /name or generateName is required/);
});

test('a generated name that is taken is replaced, up to eight times', async (t) => {
  const taken = () => Promise.reject(errors.alreadyExists(ConfigMap, 'a-xxxxx'));
  t.mock.method(api.server.objects, 'create', taken, { times: 7 });
  assert.equal((await post({ generateName: 'a-' })).code, 201);

  t.mock.method(api.server.objects, 'create', taken, { times: 8 });
  assert.match((await post({ generateName: 'a-' })).json.message, /not able to generate a unique name/);
  assert.equal((await post({ generateName: 'NOT VALID' })).code, 422);
});

test('a create is retried if its quota has changed, and gives 409 Conflict if that keeps happening', async (t) => {
  const conflict = () => Promise.reject(new AmendmentConflictError());
  t.mock.method(api.server.objects, 'create', conflict, { times: 3 });
  assert.equal((await post({ name: 'retried' })).code, 201);

  t.mock.method(api.server.objects, 'create', conflict);
  assert.equal((await post({ name: 'charged' })).json.reason, 'Conflict');
});

test('a new object may not have a resourceVersion, except 0 or in a dry run', async () => {
  assert.match(
    (await post({ name: 'rv', resourceVersion: '1' })).json.message,
    /resourceVersion should not be set/,
  );
  const { code, json } = await post({ name: 'rv', resourceVersion: '1' }, '?dryRun=All');
  assert.deepEqual([code, json.metadata.resourceVersion], [201, undefined]);
  assert.ok(Number((await post({ name: 'rv', resourceVersion: '0' })).json.metadata.resourceVersion) > 0);
});

test("the server sets the uid, creationTimestamp and namespace, whatever the client's object says", async () => {
  const claimed = { uid: 'mine', creationTimestamp: '2001-01-01T00:00:00Z' };
  const { metadata } = (await post({ name: 'identity', ...claimed })).json;
  assert.ok(metadata.uid !== claimed.uid && metadata.creationTimestamp > claimed.creationTimestamp);

  assert.equal((await post({ name: 'elsewhere', namespace: 'other' })).code, 400);
  assert.equal(
    (await post({ name: 'n', namespace: 'other' }, '', '/api/v1/nodes')).json.metadata.namespace,
    undefined,
  );
});

test('a dry run fails like the real create if the name or the cluster IP is taken', async () => {
  await post({ name: 'stays' });
  await post({ name: 'goes', finalizers: ['example.com/hold'] });
  await api.ask(`DELETE ${MAPS}/goes`);
  await api.server.objects.upToDate();
  assert.match(
    (await post({ name: 'stays' }, '?dryRun=All')).json.message,
    /^configmaps "stays" already exists/,
  );
  assert.match((await post({ name: 'goes' }, '?dryRun=All')).json.message, /^object is being deleted/);

  const spec = { clusterIP: '10.96.0.77', ports: [{ port: 80 }] };
  await api.make(SERVICES, { metadata: { name: 'first' }, spec });
  const second = await api.ask(`POST ${SERVICES}?dryRun=All`, {
    body: { metadata: { name: 'second' }, spec },
  });
  assert.match(second.json.message, /already allocated/);
});

test('a duplicate owner reference is dropped with a warning that does not blame admission', async () => {
  const owner = { apiVersion: 'v1', kind: 'Node', name: 'n', uid: '1' };
  const { json, warnings } = await post({ name: 'owned', ownerReferences: [owner, owner] });
  assert.deepEqual(json.metadata.ownerReferences, [owner]);
  assert.match(warnings.join(), /^.metadata.ownerReferences contains duplicate entries; /);
});

test("a webhook gets the request's options, and cannot overwrite an earlier audit annotation", () => {
  const callWith = (query: string) =>
    ({ info: {}, query: new URLSearchParams(query), annotations: new Map() }) as Call;
  const options = (query: string, operation: 'CREATE' | 'CONNECT' = 'CREATE') =>
    attributesOf(callWith(query), operation, undefined, undefined).options();
  const plain = { kind: 'CreateOptions', apiVersion: 'meta.k8s.io/v1' };
  assert.deepEqual(options(''), plain);
  assert.deepEqual(options('dryRun=All&fieldManager=me'), { ...plain, dryRun: ['All'], fieldManager: 'me' });
  assert.equal(options('', 'CONNECT'), undefined);

  const call = callWith('');
  for (const value of ['first', 'second'])
    attributesOf(call, 'DELETE', undefined, undefined).annotate('key', value);
  assert.equal(call.annotations.get('key'), 'first');
});

test('a create that exceeds a quota is rejected with the generated name, also in a dry run', async () => {
  await api.namespace('limited');
  const quotas = '/api/v1/namespaces/limited/resourcequotas';
  const hard = { configmaps: '1' };
  const quota = await api.make(quotas, { metadata: { name: 'q' }, spec: { hard } });
  await api.ask(`PUT ${quotas}/q/status`, {
    body: { ...quota, status: { hard, used: { configmaps: '0' } } },
  });
  await api.server.objects.upToDate();
  const create = (query = '') => post({ generateName: 'c-' }, query, '/api/v1/namespaces/limited/configmaps');

  assert.equal((await create()).code, 201);
  await api.server.objects.upToDate();
  for (const query of ['', '?dryRun=All'])
    assert.match((await create(query)).json.message, /^configmaps "c-\w{5}" is forbidden: exceeded quota/);
});

test('an object that is too large for etcd is stored without its managedFields, unless it was applied', async (t) => {
  const failOnce = (message: string) =>
    t.mock.method(api.server.objects, 'create', () => Promise.reject(new StoreError('refused', message)), {
      times: 1,
    });
  const body = (name: string) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name },
    data: { a: 'b' },
  });

  failOnce('etcdserver: request is too large');
  assert.equal((await api.make(MAPS, body('large'))).metadata.managedFields, undefined);
  failOnce('etcdserver: request is too large');
  const applied = await api.ask(`PATCH ${MAPS}/applied?fieldManager=me`, {
    body: body('applied'),
    type: 'application/apply-patch+yaml',
  });
  assert.equal(applied.code, 500);
  failOnce('etcdserver: no space');
  assert.equal((await api.ask(`POST ${MAPS}`, { body: body('other') })).code, 500);
});

test('warnings about a spec are returned when it is created, but not when its status is written', async () => {
  await api.namespace('warned');
  const pods = '/api/v1/namespaces/warned/pods';
  const spec = { nodeSelector: { 'beta.kubernetes.io/os': 'linux' } };
  const { json, warnings } = await api.ask(`POST ${pods}`, { body: pod('p', spec) });
  assert.match(warnings.join(), /deprecated/);
  assert.deepEqual((await api.ask(`PUT ${pods}/p/status`, { body: json })).warnings, []);
});

test('admission sees a cluster-scoped object without a namespace, and a duplicate owner that it adds is dropped', async (t) => {
  const owner = { apiVersion: 'v1', kind: 'Node', name: 'n', uid: '1' };
  t.mock.method(Admission.prototype, 'admit', async ({ object }: Attributes) => {
    assert.equal(object?.metadata.namespace, undefined);
    object?.metadata.ownerReferences?.push(owner);
  });

  const { json, warnings } = await post(
    { name: 'm', namespace: 'a', ownerReferences: [owner] },
    '',
    '/api/v1/nodes',
  );
  assert.deepEqual(json.metadata.ownerReferences, [owner]);
  assert.match(warnings.join(), /after mutating admission/);
});
