import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { fileWith } from '../testing/files.ts';
import { type Asked, Harness, pod, type TestFlags } from '../testing/harness.ts';
import { WaitingRoom } from './waiting-room.ts';

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';
/** With 10 seats, a user's priority level can run 5 requests, and the user may have 50 that wait. */
const SEATS = { 'max-requests-inflight': 5, 'max-mutating-requests-inflight': 5 };
const WAITING_MAX = 50;
const BURST = 30;
const sites = (version: string) => `/apis/example.com/${version}/namespaces/default/sites`;

interface Review {
  readonly request?: {
    readonly uid: string;
    readonly desiredAPIVersion: string;
    readonly objects?: object[];
  };
}

/** An answer that every kind of webhook, and an aggregated server, may give. */
function answerTo({ request, ...review }: Review): object {
  const convertedObjects = request?.objects?.map((one) => ({
    ...one,
    apiVersion: request.desiredAPIVersion,
  }));
  return {
    ...review,
    response: { uid: request?.uid, allowed: true, result: { status: 'Success' }, convertedObjects },
    status: { allowed: true, authenticated: true, user: { username: 'ann' } },
    resources: [],
  };
}

/**
 * Starts an API server with few seats, and a program that reads the API, in the same priority level, before
 * each answer.
 */
async function start(t: TestContext, flagsFor: (kubeconfig: string) => TestFlags = () => ({})) {
  const authority = await createAuthority('hooks', Date.now());
  const names = { commonName: 'hook', dnsNames: ['hook.default.svc'], ipAddresses: ['127.0.0.1'] };
  const outside = {
    calls: 0,
    async beforeAnswer(): Promise<void> {
      const { code } = await api.ask('GET /api/v1/namespaces/default?timeout=8s', { as: 'hook' });
      assert.equal(code, 200, 'the other program could not read the API');
    },
  };
  const certificate = await issueCertificate(authority, { ...names, usages: ['server'] }, Date.now());
  const server = createServer(certificate, (request, response) => {
    void text(request)
      .then(async (body) => {
        outside.calls++;
        await outside.beforeAnswer();
        response.end(JSON.stringify(answerTo(JSON.parse(body || '{}') as Review)));
      })
      .catch(() => response.writeHead(400).end());
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close().closeAllConnections());

  const { port } = server.address() as AddressInfo;
  const [url, caBundle] = [`https://127.0.0.1:${port}`, btoa(authority.cert)];
  const kubeconfig = fileWith({
    clusters: [{ name: 'c', cluster: { server: url, 'certificate-authority-data': caBundle } }],
  });
  const api = await Harness.start({ flags: { ...SEATS, ...flagsFor(kubeconfig) } });
  t.after(() => api.stop());
  await api.make('/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    metadata: { name: 'users' },
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: ['ann', 'bob', 'hook'].map((name) => ({ kind: 'User', name })),
  });

  const addWebhook = (kind: string, more: object = {}) =>
    api.make(`/apis/admissionregistration.k8s.io/v1/${kind}webhookconfigurations`, {
      metadata: { name: 'hook' },
      webhooks: [
        {
          name: 'hook.example.com',
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
          clientConfig: { url, caBundle },
          rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['*'], resources: ['configmaps'] }],
          ...more,
        },
      ],
    });
  const create = (at: number | string, as = 'ann') =>
    api.ask(`POST ${CONFIG_MAPS}`, { as, body: { metadata: { name: `c-${at}` } } });
  /** Sends more requests than there are seats. All must get `code`, and leave their seats free. */
  async function burst(code: number, line: string, asked: (at: number) => Asked = () => ({})) {
    const send = async (at: number) => (await api.raw(line, { as: 'ann', ...asked(at) })).code;
    const codes = await Promise.all(Array.from({ length: BURST }, (_, at) => send(at)));
    assert.deepEqual(new Set(codes), new Set([code]));
    assert.ok(outside.calls > 0);
    assert.doesNotMatch((await api.ask('GET /metrics')).text, /executing_seats\{.*global-default.* [^0]/);
  }
  return { api, outside, port, url, caBundle, addWebhook, create, burst };
}

const named = (at: number) => ({ body: { metadata: { name: `c-${at}` } } });

for (const kind of ['mutating', 'validating'])
  test(`WAIT-1 a burst of writes does not starve a ${kind} webhook that reads the API`, async (t) => {
    const { addWebhook, burst } = await start(t);
    await addWebhook(kind);
    await burst(201, `POST ${CONFIG_MAPS}`, named);
    // These conflict, so most of them wait for another request that calls the webhook.
    await burst(200, `PATCH ${CONFIG_MAPS}/c-0`, (at) => ({
      type: 'application/merge-patch+json',
      body: { data: { [at]: 'x' } },
    }));
  });

test('WAIT-1 a burst of requests does not starve a conversion webhook', async (t) => {
  const { api, url, caBundle, burst } = await start(t);
  const schema = { openAPIV3Schema: { type: 'object' } };
  await api.make('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: 'sites.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'sites', kind: 'Site' },
      versions: ['v1', 'v2'].map((name) => ({ name, served: true, storage: name === 'v1', schema })),
      conversion: {
        strategy: 'Webhook',
        webhook: { conversionReviewVersions: ['v1'], clientConfig: { url, caBundle } },
      },
    },
  });
  await eventually('v2 is served', async () => (await api.ask(`GET ${sites('v2')}`)).code === 200);
  const site = (name: string) => ({
    body: { apiVersion: 'example.com/v2', kind: 'Site', metadata: { name } },
  });
  await burst(201, `POST ${sites('v2')}`, (at) => site(`s-${at}`));
  // These share one call of the webhook.
  await burst(200, `GET ${sites('v2')}/s-0`);

  // These wait for the quota's lock, whose holder calls the webhook.
  const quotas = '/api/v1/namespaces/default/resourcequotas';
  const hard = { 'count/sites.example.com': '100' };
  const quota = await api.make(quotas, { metadata: { name: 'q' }, spec: { hard } });
  const status = { hard, used: { 'count/sites.example.com': '0' } };
  assert.equal((await api.ask(`PUT ${quotas}/q/status`, { body: { ...quota, status } })).code, 200);
  await burst(201, `POST ${sites('v2')}`, (at) => site(`q-${at}`));
});

test('WAIT-1 a burst of writes that wait for a new quota does not starve the quota controller', async (t) => {
  const { api, create } = await start(t);
  const quotas = '/api/v1/namespaces/default/resourcequotas';
  const hard = { configmaps: '3' };
  const quota = await api.make(quotas, { metadata: { name: 'q' }, spec: { hard } });
  const writes = Array.from({ length: BURST }, (_, at) => create(at));
  await eventually('the writes wait', async () =>
    /executing_requests\{.*global-default.* 30\n/.test((await api.ask('GET /metrics')).text),
  );
  const body = { ...quota, status: { hard, used: { configmaps: '0' } } };
  assert.equal((await api.ask(`PUT ${quotas}/q/status`, { as: 'bob', body })).code, 200);
  assert.equal((await Promise.all(writes)).filter(({ code }) => code === 201).length, 3);
});

test('WAIT-1 a burst of requests does not starve an aggregated server', async (t) => {
  const { api, port, caBundle, burst } = await start(t);
  await api.make('/api/v1/namespaces/default/services', {
    metadata: { name: 'hook' },
    spec: { type: 'ExternalName', externalName: '127.0.0.1', ports: [{ port }] },
  });
  const service = { namespace: 'default', name: 'hook', port };
  await api.make('/apis/apiregistration.k8s.io/v1/apiservices', {
    metadata: { name: 'v1.example.com' },
    spec: {
      group: 'example.com',
      version: 'v1',
      service,
      caBundle,
      groupPriorityMinimum: 1,
      versionPriority: 1,
    },
  });
  await eventually('it is available', async () => (await api.raw(`GET ${sites('v1')}`)).code === 200);
  await burst(200, `GET ${sites('v1')}`);
});

const withAuthorizer = (kubeconfig: string) => ({
  'authorization-mode': 'RBAC,Webhook',
  'authorization-webhook-config-file': kubeconfig,
});
const withAuthenticator = (kubeconfig: string) => ({
  'authentication-token-webhook-config-file': kubeconfig,
});

test('WAIT-1 a burst of requests does not starve an authorization webhook', async (t) => {
  const { burst } = await start(t, withAuthorizer);
  await burst(200, `GET ${CONFIG_MAPS}`, () => ({ as: 'stranger' }));
});

test('WAIT-1 a burst of TokenReviews does not starve an authentication webhook', async (t) => {
  const { api, outside, burst } = await start(t, withAuthenticator);
  const line = 'POST /apis/authentication.k8s.io/v1/tokenreviews';
  const review = (at: number) => ({ body: { spec: { token: `t-${at}` } } });
  await burst(201, line, review);
  // Only successful calls are cached.
  assert.equal((await api.ask(`GET ${CONFIG_MAPS}`, { token: 't-0' })).code, 200);
  assert.equal(outside.calls, BURST);
});

test('WAIT-1 a burst of pods does not starve an image policy webhook', async (t) => {
  const { api, burst } = await start(t, (kubeConfigFile) => ({
    'enable-admission-plugins': 'ImagePolicyWebhook',
    'admission-control-config-file': fileWith({
      apiVersion: 'apiserver.config.k8s.io/v1',
      kind: 'AdmissionConfiguration',
      plugins: [{ name: 'ImagePolicyWebhook', configuration: { imagePolicy: { kubeConfigFile } } }],
    }),
  }));
  await api.namespace('pods');
  await burst(201, 'POST /api/v1/namespaces/pods/pods', (at) => ({ body: pod(`p-${at}`) }));
});

/** Makes the other program withhold its answers, and sends as many requests as may wait. */
async function fill<T>({ outside }: Awaited<ReturnType<typeof start>>, send: (at: number) => Promise<T>) {
  const gate = Promise.withResolvers<void>();
  outside.beforeAnswer = () => gate.promise;
  const waiting = Array.from({ length: WAITING_MAX }, (_, at) => send(at));
  await eventually('all requests wait', () => outside.calls === WAITING_MAX);
  return () => {
    gate.resolve();
    return Promise.all(waiting);
  };
}

test('WAIT-2 a client with too many waiting writes gets 429 even with failurePolicy Ignore, and others are served', async (t) => {
  const started = await start(t);
  const { api, outside, addWebhook, create } = started;
  await addWebhook('validating', { failurePolicy: 'Ignore' });
  const finish = await fill(started, create);

  const rejected = await create('rejected');
  assert.deepEqual([rejected.code, rejected.headers['retry-after']], [429, '1']);
  assert.equal((await api.ask(`GET ${CONFIG_MAPS}/c-rejected`, { as: 'ann' })).code, 404);
  assert.match((await api.ask('GET /metrics')).text, /rejected_requests_total\{.*concurrency-limit.* 1\n/);
  const other = create('other', 'bob');
  await eventually("the other user's write reaches the webhook", () => outside.calls === WAITING_MAX + 1);

  const answers = [...(await finish()), await other, await create('rejected')];
  assert.deepEqual(new Set(answers.map(({ code }) => code)), new Set([201]));
});

test('WAIT-2 a match condition that may not wait for the authorizer does not skip its webhook', async (t) => {
  const started = await start(t, withAuthorizer);
  const { api, addWebhook, create } = started;
  const expression =
    "authorizer.serviceAccount('default', 'x').path('/' + request.name).check('get').allowed()";
  await addWebhook('validating', { failurePolicy: 'Ignore', matchConditions: [{ name: 'c', expression }] });
  const finish = await fill(started, create);
  assert.equal((await create('rejected')).code, 429);
  assert.equal((await api.ask(`GET ${CONFIG_MAPS}/c-rejected`)).code, 404);
  await finish();
});

test('requests that wait for an authentication webhook are limited, although they have no seat yet', async (t) => {
  const started = await start(t, withAuthenticator);
  const get = async (at: number) => (await started.api.ask(`GET ${CONFIG_MAPS}`, { token: `t-${at}` })).code;
  const finish = await fill(started, get);
  assert.equal(await get(WAITING_MAX), 429);
  assert.equal((await started.create(0)).code, 201);
  assert.deepEqual(new Set(await finish()), new Set([200]));
  assert.equal(await get(WAITING_MAX), 200);
});

test('many flows together stay within the limit of waiting requests', () => {
  const room = new WaitingRoom();
  const places = Array.from({ length: 1000 }, (_, at) => room.enter(`flow-${at % 200}`, 100));
  assert.equal(places.filter(Boolean).length, 100);
  for (const leave of places) leave?.();
  assert.equal(Array.from({ length: 100 }, () => room.enter('flow-0', 100)).filter(Boolean).length, 50);
});
