import assert from 'node:assert/strict';
import { generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { GrpcServer, loadProto } from '@kubelab/rpc';
import { Harness } from '../../testing/harness.ts';

const ACCOUNTS = '/api/v1/namespaces/default/serviceaccounts';
const PAIRS = {
  old: generateKeyPairSync('ec', { namedCurve: 'P-256' }),
  new: generateKeyPairSync('ec', { namedCurve: 'P-256' }),
};
type KeyId = keyof typeof PAIRS;

/** Starts a signer whose settings the test can change. It signs with the first of its keys. */
async function startSigner(t: TestContext) {
  const settings = { keys: ['old'] as [KeyId, ...KeyId[]], hidden: '', header: {}, secondsMax: 7200 };
  const server = new GrpcServer();
  server.addService(loadProto('external-jwt').service('v1.ExternalJWTSigner'), {
    unary: {
      Metadata: () => ({ maxTokenExpirationSeconds: settings.secondsMax }),
      FetchKeys: () => ({
        refreshHintSeconds: 1,
        keys: settings.keys.map((keyId) => ({
          keyId,
          key: PAIRS[keyId].publicKey.export({ type: 'spki', format: 'der' }),
          excludeFromOidcDiscovery: keyId === settings.hidden,
        })),
      }),
      Sign({ claims }: { claims: string }) {
        const [kid] = settings.keys;
        const header = Buffer.from(
          JSON.stringify({ alg: 'ES256', kid, typ: 'JWT', ...settings.header }),
        ).toString('base64url');
        const key = { key: PAIRS[kid].privateKey, dsaEncoding: 'ieee-p1363' } as const;
        return {
          header,
          signature: sign('sha256', Buffer.from(`${header}.${claims}`), key).toString('base64url'),
        };
      },
    },
  });
  const folder = mkdtempSync(join(tmpdir(), 'signer-'));
  const listener = createServer((connection) => server.serve(connection)).listen(join(folder, 'socket'));
  await once(listener, 'listening');
  t.after(() => {
    listener.close();
    rmSync(folder, { recursive: true });
  });

  const flags = {
    'service-account-signing-endpoint': join(folder, 'socket'),
    'service-account-signing-key-file': '',
    'service-account-key-file': '',
  };
  return { settings, flags };
}

async function startServer(t: TestContext) {
  const { settings, flags } = await startSigner(t);
  const api = await Harness.start({ flags });
  t.after(() => api.stop());
  await api.make(ACCOUNTS, { metadata: { name: 'robot' } });
  const request = (spec = {}) => api.ask(`POST ${ACCOUNTS}/robot/token`, { body: { spec } });
  return { settings, api, request };
}

test("an external signer signs tokens, limits their lifetime, and rotates the server's keys", async (t) => {
  const { settings, api, request } = await startServer(t);
  const isValid = async ({ status }: { status: { token: string } }) =>
    (await api.make('/apis/authentication.k8s.io/v1/tokenreviews', { spec: { token: status.token } })).status
      .authenticated === true;
  const published = async () =>
    JSON.parse((await api.ask('GET /openid/v1/jwks')).text).keys.map(({ kid }: { kid: string }) => kid);

  const first = (await request({ expirationSeconds: 86_400 })).json;
  assert.deepEqual(
    [first.spec.expirationSeconds, await isValid(first), await published()],
    [7200, true, ['old']],
  );

  Object.assign(settings, { keys: ['new', 'old'], hidden: 'old' });
  const second = (await request()).json;
  assert.deepEqual([await isValid(first), await isValid(second), await published()], [true, true, ['new']]);

  settings.keys = ['new'];
  await eventually('the old key is gone', async () => !(await isValid(first)));
  assert.ok(await isValid(second));
});

test('a token is not issued if its header is wrong, or if its key is not published', async (t) => {
  const { settings, request } = await startServer(t);
  for (const header of [{ alg: 'none' }, { kid: 'other' }, { typ: 'JWS' }, { jku: 'x' }]) {
    settings.header = header;
    assert.equal((await request()).code, 500);
  }
  Object.assign(settings, { header: {}, keys: ['new'], hidden: 'new' });
  assert.equal((await request()).code, 500);
  Object.assign(settings, { keys: ['old'] });
  assert.equal((await request()).code, 201);
});

test('the server does not start with key files too, or with lifetimes that the signer does not support', async (t) => {
  const { settings, flags } = await startSigner(t);
  const start = (more: Record<string, string>) => Harness.start({ flags: { ...flags, ...more } });
  await assert.rejects(start({ 'service-account-key-file': '/a' }), /cannot be combined/);
  await assert.rejects(
    start({ 'service-account-max-token-expiration': '3h' }),
    /longer than the signer's limit of 7200s/,
  );
  await assert.rejects(start({ 'service-account-signing-endpoint': '' }), /are required/);
  settings.secondsMax = 599;
  await assert.rejects(start({}), /must last at least 600s/);
});
