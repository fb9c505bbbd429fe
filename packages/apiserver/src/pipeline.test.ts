import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { errors } from '@kubelab/api';
import { silentLogger } from '@kubelab/component-base';
import { eventually, FakeClock, takeInternalErrors } from '@kubelab/component-base/testing';
import { Aggregator } from './aggregation/aggregator.ts';
import { NotFreshError } from './cache/freshness.ts';
import { Admission } from './contracts/admission.ts';
import { wholeBody } from './core/large-body.ts';
import { FlowController } from './flow-control/flow-controller.ts';
import { StoreError } from './store/store.ts';
import { fileWith } from './testing/files.ts';
import { Harness, pod } from './testing/harness.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const PODS = '/api/v1/namespaces/web/pods';
const POLICY = '{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata}]}';
const MERGE = 'application/merge-patch+json';
const PROTOBUF = 'application/vnd.kubernetes.protobuf';

const clock = new FakeClock();
const auditLog = fileWith('');
const loggedErrors: string[] = [];
let api: Harness;

before(async () => {
  const log = {
    ...silentLogger,
    error: (message: string) => void loggedErrors.push(message),
    child: () => log,
  };
  const flags = { 'audit-policy-file': fileWith(POLICY), 'audit-log-path': auditLog };
  api = await Harness.start({ clock, log, flags });
  await api.namespace('web');
  await api.make(PODS, pod('p'));
});
after(() => api.stop());

const accepting = (accept: string) => ({ headers: { accept } });
const withId = (id: string) => ({ headers: { 'audit-id': id } });
const auditEvents = (id: string) =>
  readFileSync(auditLog, 'utf8')
    .split('\n')
    .filter((line) => line.includes(`"auditID":"${id}"`))
    .map((line) => JSON.parse(line));
const stagesOf = (id: string) =>
  auditEvents(id).map(({ stage, responseStatus }) => `${stage} ${responseStatus?.code ?? ''}`.trim());
const createMap = (more = {}) =>
  api.ask(`POST ${MAPS}`, { body: { metadata: { generateName: 'c-' } }, ...more });

test('a failure behind the API gets the status code and Retry-After header that tell the client what to do', async (t) => {
  for (const [error, code, retryAfter] of [
    [new StoreError('unavailable', 'no leader'), 503, '1'],
    [new StoreError('unknown', 'timed out'), 504, '1'],
    [new StoreError('unknown', 'timed out', { isOverdue: true }), 504, undefined],
    [new StoreError('compacted', 'too old'), 410, undefined],
    [new StoreError('refused', 'no space'), 500, undefined],
    [new NotFreshError('not-synced'), 503, '1'],
    [new NotFreshError('behind'), 504, '1'],
  ] as const) {
    const create = t.mock.method(api.server.objects, 'create', () => Promise.reject(error));
    const answer = await createMap();
    create.mock.restore();
    assert.deepEqual([answer.code, answer.headers['retry-after']], [code, retryAfter], error.message);
  }
});

test('an unexpected error gives 500 and is logged, and a programming error is reported as a bug', async (t) => {
  loggedErrors.length = 0;
  for (const error of [new Error('disk on fire'), new TypeError('planted bug')]) {
    const create = t.mock.method(api.server.objects, 'create', () => Promise.reject(error));
    assert.equal((await createMap()).code, 500);
    create.mock.restore();
  }
  assert.deepEqual(loggedErrors, ['request failed', 'internal error']);
  assert.equal(takeInternalErrors(/planted bug/).length, 1);
});

test('the metrics time a request, and count it as terminated only if flow control has dropped it', async (t) => {
  const path = '/api/v1/namespaces/default/secrets';
  const create = () => api.ask(`POST ${path}`, { body: { metadata: { name: 's' } } });
  const tooMany = errors.tooManyRequests('busy', 1);
  await clock.advance(1_000);

  t.mock.method(api.server.objects, 'create', async () => {
    await clock.advance(2_000);
    throw tooMany;
  });
  await create();
  t.mock.method(FlowController.prototype, 'enter', () => Promise.reject(tooMany), { times: 2 });
  await create();
  await create();
  await api.ask(`POST ${path}?timeout=soon`);

  const lines = (await api.ask('GET /metrics')).text.split('\n').filter((line) => line.includes('"secrets"'));
  const values = (name: string) =>
    lines.filter((line) => line.startsWith(`apiserver_${name}{`)).map((line) => line.split(' ').at(-1));
  assert.deepEqual(values('request_terminations_total'), ['2']);
  assert.deepEqual(values('request_duration_seconds_sum'), ['2']);
  assert.deepEqual(values('request_sli_duration_seconds_sum'), ['2']);
});

test('an invalid timeout parameter is rejected with the reason, except in a watch', async () => {
  assert.match((await api.ask(`GET ${MAPS}?timeout=5`)).json.message, /missing unit in duration "5"/);
  assert.match((await api.ask(`GET ${MAPS}?timeout=soon`)).json.message, /invalid duration "soon"/);
  assert.equal((await api.ask(`GET ${MAPS}?timeout=5s`)).code, 200);
  assert.equal((await api.raw(`GET ${MAPS}?watch=1&timeout=soon`, {}, AbortSignal.abort())).code, 200);
});

test("the client's Audit-ID is kept if it is well-formed, and is otherwise replaced", async () => {
  const idOf = async (asked: object) => (await api.ask('GET /version', asked)).headers['audit-id'];
  assert.equal(await idOf(withId('my-id')), 'my-id');
  for (const asked of [{}, withId('a "b"')]) assert.match(`${await idOf(asked)}`, /^[\da-f-]{36}$/);
});

test('the audit log has the stages and the authorization decision of each request', async () => {
  await api.ask(`GET ${MAPS}`, withId('allowed'));
  await api.ask(`GET ${MAPS}`, { ...withId('forbidden'), as: 'bob' });
  await api.ask(`GET ${MAPS}`, { ...withId('unknown'), token: 'wrong' });
  await api.ask(`GET ${MAPS}?timeout=soon`, withId('malformed'));

  assert.deepEqual(stagesOf('allowed'), ['RequestReceived', 'ResponseComplete 200']);
  assert.deepEqual(stagesOf('forbidden'), ['RequestReceived', 'ResponseComplete 403']);
  assert.deepEqual(stagesOf('unknown'), ['ResponseStarted 401']);
  assert.deepEqual(stagesOf('malformed'), []);
  for (const [id, decision] of Object.entries({ allowed: 'allow', forbidden: 'forbid' })) {
    const { annotations } = auditEvents(id).at(-1);
    assert.equal(annotations['authorization.k8s.io/decision'], decision);
    assert.equal(typeof annotations['authorization.k8s.io/reason'], 'string');
  }
});

test('the audit log completes a watch when its client disconnects, even if that happens early', async () => {
  const client = new AbortController();
  await api.raw(`GET ${MAPS}?watch=1`, withId('watch'), client.signal);
  assert.deepEqual(stagesOf('watch'), ['RequestReceived', 'ResponseStarted 200']);
  client.abort();
  await api.raw(`GET ${MAPS}?watch=1`, withId('early'), client.signal);

  for (const id of ['watch', 'early']) assert.equal(stagesOf(id).at(-1), 'ResponseComplete 200');
});

test('exec is audited, and connects only for an authorized user', async (t) => {
  const connect = t.mock.fn(async () => {});
  const exec = (asked: object) =>
    api.server.pipeline.upgrade(api.request(`POST ${PODS}/p/exec?command=sh`, asked), connect);

  await assert.rejects(exec({ ...withId('no-exec'), as: 'bob' }), /forbidden/);
  assert.equal(connect.mock.callCount(), 0);
  await exec(withId('exec'));
  assert.equal(connect.mock.callCount(), 1);
  assert.deepEqual(
    [stagesOf('no-exec').at(-1), stagesOf('exec').at(-1)],
    ['ResponseComplete 403', 'ResponseStarted 101'],
  );
  assert.equal(
    await api.server.pipeline.upgradeElsewhere(api.request(`POST ${PODS}/p/exec`, { as: 'bob' })),
    undefined,
  );
});

test('a path with a wrong scope or an unknown subresource gives 404', async () => {
  await api.make('/api/v1/nodes', { metadata: { name: 'n' } });
  const body = { metadata: { name: 'p' } };
  for (const line of [
    'GET /api/v1/namespaces/default/nodes/n',
    'GET /apis/rbac.authorization.k8s.io/v1/namespaces/default/clusterroles',
    `GET ${PODS}/p/nothing`,
    ...['GET', 'PUT', 'PATCH', 'DELETE'].map((method) => `${method} /api/v1/pods/p`),
  ]) {
    const { code, json } = await api.ask(line, { body });
    assert.deepEqual([code, json.message], [404, 'the server could not find the requested resource'], line);
  }
  assert.equal((await api.ask('GET /api/v1/pods')).code, 200);
  assert.equal((await api.ask('POST /api/v1/pods', { body })).code, 405);
});

test("kubelab's components get managedFields only for Services", async () => {
  const service = await api.make('/api/v1/namespaces/web/services', {
    metadata: { name: 's' },
    spec: { ports: [{ port: 80 }] },
  });
  const hasManagedFields = async (path: string, omitsManagedFields: boolean) => {
    const response = await api.server.pipeline.handle({ ...api.request(`GET ${path}`), omitsManagedFields });
    return response.kind === 'body' && Buffer.from(wholeBody(response.body)).includes('managedFields');
  };
  assert.equal(await hasManagedFields(`${PODS}/p`, false), true);
  assert.equal(await hasManagedFields(`${PODS}/p`, true), false);
  assert.equal(
    await hasManagedFields(`/api/v1/namespaces/web/services/${service.metadata.name}`, true),
    true,
  );
});

test('an Accept header that no format satisfies gives 406, except for logs and proxied requests', async () => {
  assert.equal((await api.ask(`GET ${PODS}/p`, accepting('image/png'))).code, 406);
  for (const subresource of ['log', 'proxy'])
    assert.notEqual((await api.raw(`GET ${PODS}/p/${subresource}`, accepting('image/png'))).code, 406);
});

test('a watch is not offered as YAML, nor as protobuf over WebSocket', async () => {
  const watch = (accept: string, isUpgrade = false) =>
    api.server.pipeline.handle({
      ...api.request(`GET ${MAPS}?watch=1`, accepting(accept), AbortSignal.abort()),
      isUpgrade,
    });
  assert.equal((await watch('application/yaml')).code, 406);
  assert.equal((await watch('application/yaml, application/json')).code, 200);
  assert.equal((await api.ask(`GET ${MAPS}`, accepting('application/yaml'))).code, 200);
  assert.equal((await watch(PROTOBUF)).code, 200);

  const { code, headers } = await watch(PROTOBUF, true);
  assert.deepEqual([code, headers['content-type']], [406, 'application/json']);
});

test('an error has the format that the client accepts', async () => {
  for (const type of [PROTOBUF, 'application/yaml'])
    assert.equal((await api.ask(`GET ${MAPS}/missing`, accepting(type))).headers['content-type'], type);
});

test('a review cannot be requested as a Table, but a stored object can', async () => {
  const table = accepting('application/json;as=Table;v=v1;g=meta.k8s.io');
  assert.equal(
    (await api.ask('POST /apis/authentication.k8s.io/v1/selfsubjectreviews', { ...table, body: {} })).code,
    406,
  );
  assert.equal((await api.ask(`GET ${PODS}`, table)).json.kind, 'Table');
});

test('a request gives up its seat when it ends, whether it succeeds or fails', async () => {
  await api.ask(`GET ${MAPS}`, { as: 'bob' });
  await api.ask('GET /version', { as: 'bob' });
  const executing = (await api.ask('GET /metrics')).text
    .split('\n')
    .filter(
      (line) =>
        line.startsWith('apiserver_flowcontrol_current_executing_requests{') &&
        line.includes('global-default'),
    );
  assert.deepEqual(
    executing.map((line) => line.split(' ').at(-1)),
    ['0'],
  );
});

/** Defines a custom resource with two versions, and returns a function that changes the stored one. */
async function defineThings(v1: object = {}) {
  const crds = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
  const schema = { openAPIV3Schema: { type: 'object' } };
  const versions = (stored: string) =>
    ['v1', 'v2'].map((name) => ({
      name,
      served: true,
      storage: name === stored,
      schema,
      ...(name === 'v1' && v1),
    }));
  const spec = { group: 'example.com', scope: 'Namespaced', names: { plural: 'things', kind: 'Thing' } };
  await api.make(crds, {
    metadata: { name: 'things.example.com' },
    spec: { ...spec, versions: versions('v1') },
  });
  await eventually(
    'it is served',
    async () => (await api.ask('GET /apis/example.com/v2/things')).code === 200,
    10_000,
    5,
  );
  return (stored: string) =>
    api.ask(`PATCH ${crds}/things.example.com`, {
      body: { spec: { versions: versions(stored) } },
      type: MERGE,
    });
}

test('a custom resource has its scope checked, warns about a deprecated version, and migrates on an empty update', async () => {
  const deprecationWarning = 'example.com/v1 Thing is deprecated, unavailable in v1.99+';
  const store = await defineThings({ deprecated: true, deprecationWarning });
  const things = '/apis/example.com/v2/namespaces/web/things';
  const body = { apiVersion: 'example.com/v2', kind: 'Thing', metadata: { name: 'a' } };
  const { metadata } = await api.make(things, body);

  for (const method of ['POST', 'DELETE'])
    assert.equal((await api.ask(`${method} /apis/example.com/v2/things`, { body })).code, 404);
  assert.equal((await api.raw('GET /apis/example.com/v2/things?watch=1', {}, AbortSignal.abort())).code, 200);

  assert.deepEqual((await api.ask(`GET ${things}`)).warnings, []);
  assert.deepEqual((await api.ask('GET /apis/example.com/v1/things', withId('old'))).warnings, [
    deprecationWarning,
  ]);
  assert.partialDeepStrictEqual(auditEvents('old').at(-1).annotations, {
    'k8s.io/deprecated': 'true',
    'k8s.io/removed-release': '1.99',
  });

  const isRewritten = async () =>
    (await api.ask(`PATCH ${things}/a`, { body: {}, type: MERGE })).json.metadata.resourceVersion !==
    metadata.resourceVersion;
  assert.equal(await isRewritten(), false);
  await store('v2');
  await eventually('it is stored in the new version', isRewritten, 10_000, 5);
});

test('a version that Kubernetes has removed gives 404 with the name of its successor', async () => {
  const { code, warnings } = await api.ask('GET /apis/extensions/v1beta1/ingresses');
  assert.deepEqual([code, warnings.length], [404, 1]);
  assert.deepEqual((await api.ask('GET /api/v1/nothing')).warnings, []);
});

test("an impersonated request has the other user's rights, and the audit log names both users", async () => {
  const headers = { 'audit-id': 'as-bob', 'impersonate-user': 'bob' };
  assert.equal((await api.ask(`GET ${MAPS}`, { headers })).code, 403);
  const { user, impersonatedUser } = auditEvents('as-bob').at(-1);
  assert.deepEqual([user.username, impersonatedUser.username], ['admin', 'bob']);
});

test('exec goes through admission, and an upgrade to an aggregated API through authorization', async (t) => {
  const denial = errors.badRequest('denied by a policy');
  t.mock.method(Admission.prototype, 'validate', () => Promise.reject(denial));
  const request = api.request(`POST ${PODS}/p/exec?command=sh`);
  await assert.rejects(
    api.server.pipeline.upgrade(request, () => assert.fail('connected')),
    denial,
  );

  t.mock.method(Aggregator.prototype, 'isElsewhere', () => true);
  await assert.rejects(
    api.server.pipeline.upgradeElsewhere(api.request('GET /apis/other.example/v1/a', { as: 'bob' })),
    /forbidden/,
  );
});

test('a binding to a ClusterRole that does not exist grants nothing', async () => {
  const apiGroup = 'rbac.authorization.k8s.io';
  await api.make(`/apis/${apiGroup}/v1/clusterrolebindings`, {
    metadata: { name: 'dangling' },
    roleRef: { apiGroup, kind: 'ClusterRole', name: 'missing' },
    subjects: [{ apiGroup, kind: 'User', name: 'carol' }],
  });
  await api.server.objects.upToDate();
  assert.equal((await api.ask(`GET ${MAPS}`, { as: 'carol' })).code, 403);
});
