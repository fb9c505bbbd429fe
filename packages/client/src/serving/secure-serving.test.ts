import assert from 'node:assert/strict';
import { request } from 'node:https';
import { test } from 'node:test';
import { ConfigMap } from '@kubelab/api';
import { counter, Metrics, realClock, silentLogger } from '@kubelab/component-base';
import { FakeClock, freePort } from '@kubelab/component-base/testing';
import { createAuthority, issueCertificate, type KeyPair } from '@kubelab/pki';
import { FakeKubeClient } from '../testing/index.ts';
import { serveSecurely } from './secure-serving.ts';

function get(
  port: number,
  path: string,
  token?: string,
  pair?: KeyPair,
): Promise<{ code: number; text: string }> {
  return new Promise((resolve, reject) => {
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    const asked = request({
      host: '127.0.0.1',
      port,
      path,
      headers,
      ...pair,
      rejectUnauthorized: false,
      agent: false,
    });
    asked.once('error', reject);
    asked.once('response', (response) => {
      let text = '';
      response.on('data', (chunk: Buffer) => (text += chunk.toString()));
      response.once('end', () => resolve({ code: response.statusCode ?? 0, text }));
    });
    asked.end();
  });
}

test('health checks are public, and metrics require authorization by the API server', async (t) => {
  const client = new FakeKubeClient();
  client.raw = async <R>(_verb: string, path: string, body?: unknown) => {
    const { spec } = body as {
      spec: { token?: string; user?: string; nonResourceAttributes?: { path: string } };
    };
    const status = path.endsWith('tokenreviews')
      ? { authenticated: spec.token !== 'wrong', user: { username: spec.token, groups: [] } }
      : { allowed: spec.user === 'prometheus' && spec.nonResourceAttributes?.path.startsWith('/metrics') };
    return { status } as R;
  };
  const port = await freePort();
  const metrics = new Metrics();
  metrics.add(counter('passes_total', 'Passes', ['name']), { name: 'a "b"' });
  const close = await serveSecurely({
    name: 'kube-scheduler',
    flags: {
      'bind-address': '127.0.0.1',
      'secure-port': port,
      'tls-cert-file': undefined,
      'tls-private-key-file': undefined,
      'client-ca-file': undefined,
    },
    client,
    clock: realClock,
    log: silentLogger,
    allowsAnonymous: true,
    publicPaths: ['/metric', '/open/*'],
    metrics,
  });
  t.after(close);
  assert.deepEqual(await get(port, '/healthz'), { code: 200, text: 'ok' });
  const codes = await Promise.all(
    [undefined, 'wrong', 'somebody'].map((token) => get(port, '/metrics', token)),
  );
  assert.deepEqual(
    codes.map(({ code }) => code),
    [403, 401, 403],
  );
  assert.equal((await get(port, '/metric')).code, 404, 'a public path needs no credentials');
  assert.equal((await get(port, '/open/a')).code, 404);
  const { code, text } = await get(port, '/metrics', 'prometheus');
  assert.equal(code, 200);
  assert.equal(text.match(/^# TYPE passes_total counter$/gm)?.length, 1);
  assert.match(text, /^passes_total\{name="a \\"b\\""\} 1$/m);
  assert.match(text, /^kubernetes_build_info\{/m);
  assert.equal((await get(port, '/metrics/slis', 'somebody')).code, 403);
  const slis = await get(port, '/metrics/slis', 'prometheus');
  assert.match(slis.text, /^kubernetes_healthcheck\{name="ping",type="healthz"\} 1$/m);
});

test('TokenReviews are sent with tokenClient and SubjectAccessReviews with accessClient, if those are set', async (t) => {
  const answering = (status: object) =>
    Object.assign(new FakeKubeClient(), { raw: <R>() => Promise.resolve({ status } as R) });
  const port = await freePort();
  const files = {
    'tls-cert-file': undefined,
    'tls-private-key-file': undefined,
    'client-ca-file': undefined,
  };
  const stop = await serveSecurely({
    name: 'kube-scheduler',
    flags: { 'bind-address': '127.0.0.1', 'secure-port': port, ...files },
    client: answering({}),
    tokenClient: answering({ authenticated: true, user: { username: 'prometheus' } }),
    accessClient: answering({ allowed: true }),
    clock: realClock,
    log: silentLogger,
    metrics: new Metrics(),
  });
  t.after(stop);
  assert.equal((await get(port, '/metrics', 'any')).code, 200);
});

test('client certificates are verified against the CA that the API server publishes, even after the CA changes', async (t) => {
  const admin = { commonName: 'admin', organizations: ['system:masters'], usages: ['client' as const] };
  const [first, second] = [await createAuthority('a', Date.now()), await createAuthority('b', Date.now())];
  const pairs = await Promise.all([first, second].map((ca) => issueCertificate(ca, admin, Date.now())));
  const client = new FakeKubeClient();
  const clock = new FakeClock();
  const port = await freePort();
  const files = {
    'tls-cert-file': undefined,
    'tls-private-key-file': undefined,
    'client-ca-file': undefined,
  };
  const flags = { 'bind-address': '127.0.0.1', 'secure-port': port, ...files };
  const options = { name: 'kube-scheduler', flags, client, clock, log: silentLogger, metrics: new Metrics() };
  t.after(await serveSecurely({ ...options, looksUpClientCa: true, allowsAnonymous: true }));
  const codes = async () => {
    await clock.advance(10_000);
    return Promise.all(pairs.map(async (pair) => (await get(port, '/metrics', undefined, pair)).code));
  };
  assert.deepEqual(await codes(), [401, 401], 'an untrusted certificate is not anonymous');
  const metadata = { namespace: 'kube-system', name: 'extension-apiserver-authentication' };
  client.seed(ConfigMap, { metadata, data: { 'client-ca-file': first.cert } });
  assert.deepEqual(await codes(), [200, 401]);
  await client.patch(ConfigMap, metadata, { data: { 'client-ca-file': second.cert } }, { type: 'merge' });
  assert.deepEqual(await codes(), [401, 200]);
});
