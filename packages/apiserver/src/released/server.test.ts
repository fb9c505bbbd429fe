import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { test, type TestContext } from 'node:test';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { AuditPolicy } from '../audit/policy.ts';
import { ApiServer, type ApiServerConfig } from '../index.ts';
import { fileWith } from '../testing/files.ts';
import { testFlags } from '../testing/harness.ts';
import { startIssuer } from '../testing/issuer.ts';
import { MemoryStore } from '../testing/memory-store.ts';
import { WebhookServer } from '../testing/webhook-server.ts';

const { privateKey, publicKey } = generateKeyPairSync('ec', {
  namedCurve: 'P-256',
  publicKeyEncoding: { type: 'spki', format: 'pem' },
  privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
});

const OF_944ECD7 = {
  advertiseAddress: '10.0.0.1',
  securePort: 6443,
  issuer: 'https://issuer.test',
  audiences: ['https://issuer.test'],
  serviceClusterIpRange: '10.97.0.0/24',
  serviceNodePortRange: '30000-30009',
  signingKey: privateKey,
  publicKeys: [publicKey],
  tokenSecondsMax: 0,
  tokenFile: 'admin,admin,1,system:masters\nuser,user,2\n',
  kubelet: { ca: undefined, cert: undefined, key: undefined },
  notReadyTolerationSeconds: 300,
  unreachableTolerationSeconds: 300,
  eventTtlMs: 3_600_000,
  compactionIntervalMs: 0,
};

const SECURITY = {
  bootstrapTokens: true,
  jwtIssuers: [],
  anonymous: { enabled: false },
  requestsMax: 600,
  tokenWebhook: undefined,
  requestHeader: undefined,
  abacPolicy: undefined,
  audit: undefined,
  authorizers: [{ type: 'AlwaysAllow' }],
} as const;

const newDeps = () => ({ store: new MemoryStore(), clock: realClock, random: realRandom, log: silentLogger });

const start = (t: TestContext, config: ApiServerConfig) => run(t, new ApiServer(config, newDeps()));

async function run(t: TestContext, server: ApiServer) {
  const { pipeline } = server;
  t.after(() => server.stop());
  await server.load();
  await server.bootstrap();
  const send = async (method: string, path: string, token?: string, body?: object) => {
    const response = await pipeline.handle({
      method,
      path,
      query: new URLSearchParams(),
      signal: new AbortController().signal,
      headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
      valuesOf: () => [],
      body: () => Promise.resolve(Buffer.from(body === undefined ? '' : JSON.stringify(body))),
      peer: { address: 'test:1', certificate: 'none' },
    });
    return response.code;
  };
  return { server, send, get: (path: string, token?: string) => send('GET', path, token) };
}

test('the ApiServer constructor still accepts a configuration object in the original format', async (t) => {
  const { server, get } = await start(t, OF_944ECD7);
  assert.deepEqual([server.isBootstrapped, server.isStopping], [true, false]);
  const path = '/api/v1/namespaces/default/services/kubernetes';
  assert.deepEqual(
    [await get(path, 'admin'), await get(path, 'user'), await get(path, 'wrong')],
    [200, 403, 401],
  );
  assert.equal(await get('/apis/networking.k8s.io/v1/ipaddresses/10.97.0.1', 'admin'), 200);
});

test('ApiServer applies the security settings passed to its constructor, and they can be changed at run time', async (t) => {
  const { server, get } = await start(t, {
    ...OF_944ECD7,
    runtimeConfig: ['batch/v1=false'],
    security: SECURITY,
  });
  const path = '/api/v1/namespaces';
  assert.deepEqual(
    [await get(path, 'user'), await get(path), await get('/apis/batch/v1', 'user')],
    [200, 401, 404],
  );
  server.useAuthentication({ jwtIssuers: [], anonymous: { enabled: true } });
  assert.equal(await get(path), 200);
  server.useAuthorizers([{ type: 'AlwaysDeny' }]);
  assert.equal(await get(path, 'user'), 403);
});

test('JWT issuers can be replaced, and are tried before the token webhook', async (t) => {
  const { url, ca, sign } = await startIssuer(t);
  const webhook = await WebhookServer.start();
  t.after(() => webhook.close());
  const calls: unknown[] = [];
  webhook.respond =
    ({ apiVersion }) =>
    (response) => {
      calls.push([apiVersion, response.req.headers.authorization]);
      response.end(JSON.stringify({ status: { authenticated: true, user: { username: 'bob' } } }));
    };
  const remote = { url: webhook.clientConfig('/').url, ca: atob(webhook.caBundle), auth: 'a:b:c' };
  const issuer = { url, audiences: ['lab'], certificateAuthority: ca };
  const { server, get } = await start(t, {
    ...OF_944ECD7,
    security: {
      ...SECURITY,
      jwtIssuers: [{ issuer, claimMappings: { username: { claim: 'sub', prefix: '' } } }],
      tokenWebhook: { remote, ttlMs: 0, version: 'v1beta1' },
    },
  });
  const token = await sign({ sub: 'ann' });
  assert.deepEqual([await get('/api', token), calls.length], [200, 0]);
  server.useAuthentication(SECURITY);
  assert.deepEqual([await get('/api', token), await get('/api', token)], [200, 200]);
  const call = ['authentication.k8s.io/v1beta1', `Basic ${btoa('a:b:c')}`];
  assert.deepEqual(calls, [call, call]);
});

test('the audit and admission settings passed to the constructor take effect', async (t) => {
  const file = { path: fileWith(''), maxSize: 0, maxBackups: 0, maxAge: 0 };
  const policy = new AuditPolicy(
    '{ apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{ level: Metadata }] }',
  );
  const podSecurity = {
    labels: { 'pod-security.kubernetes.io/enforce': 'restricted' },
    exemptions: { usernames: ['admin'], namespaces: [], runtimeClasses: [] },
  };
  const { send } = await start(t, {
    ...OF_944ECD7,
    security: { ...SECURITY, audit: { policy, file } },
    admissionPlugins: { enabled: [], disabled: ['ServiceAccount'] },
    admissionConfiguration: { podSecurity },
  });
  const pod = { metadata: { name: 'web' }, spec: { containers: [{ name: 'web', image: 'web' }] } };
  const create = (token: string) => send('POST', '/api/v1/namespaces/default/pods', token, pod);
  assert.deepEqual([await create('user'), await create('admin')], [403, 201]);
  assert.match(readFileSync(file.path, 'utf8'), /"verb":"create"/);
});

test('ApiServer.create takes flags, which the constructor rejects', async (t) => {
  const deps = { ...newDeps(), signal: t.signal };
  const { server, get } = await run(t, await ApiServer.create(testFlags(), deps));
  assert.ok(server instanceof ApiServer);
  assert.equal(await get('/api/v1/pods', 'secret-token'), 403);
  server.useAuthorizers([{ type: 'AlwaysAllow' }]);
  assert.equal(await get('/api/v1/pods', 'secret-token'), 200);
  assert.throws(() => server.useAuthentication(SECURITY), /not supported/);
  assert.throws(() => new ApiServer(testFlags(), deps), /use ApiServer.create/);
});
