import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { request } from 'node:https';
import { test } from 'node:test';
import { realClock, silentLogger } from '@kubelab/component-base';
import { createAuthority, issueCertificate, type KeyPair } from '@kubelab/pki';
import { SignJWT } from 'jose';
import { RestListener } from '../http/listener.ts';
import { Harness, TEST_CONFIG } from '../testing/harness.ts';

const DAY_MS = 86_400_000;
const HOUR_SECONDS = 3600;

/**
 * Returns the expected status code. One valid credential is enough, and a request with only invalid ones is
 * never anonymous.
 */
function expected(certificate: 'none' | 'right' | 'wrong', token: 'none' | 'right' | 'wrong'): number {
  if (certificate === 'right' || token === 'right') return 201;
  return certificate === 'none' && token === 'none' ? 403 : 401;
}

test('AUTHN-1 every combination of certificate and token gets the expected status over TLS', async (t) => {
  const nowMs = Date.now();
  const ca = await createAuthority('clients', nowMs);
  const foreign = await createAuthority('clients', nowMs);
  const client = { commonName: 'ann', usages: ['client'] } as const;
  const issue = (authority: KeyPair, atMs = nowMs, usages: ('client' | 'server')[] = ['client']) =>
    issueCertificate(authority, { ...client, usages, validDays: 1 }, atMs);
  const certificates: [string, KeyPair | undefined, Parameters<typeof expected>[0]][] = [
    ['none', undefined, 'none'],
    ['right', await issue(ca), 'right'],
    ['expired', await issue(ca, nowMs - 3 * DAY_MS), 'wrong'],
    ['from the future', await issue(ca, nowMs + 3 * DAY_MS), 'wrong'],
    ['of a foreign CA with the same name', await issue(foreign), 'wrong'],
    ['a CA’s own', foreign, 'wrong'],
    ['for servers', await issue(ca, nowMs, ['server']), 'wrong'],
  ];

  const api = await Harness.start();
  const pair = await issueCertificate(
    ca,
    { commonName: 'x', usages: ['server'], ipAddresses: ['127.0.0.1'] },
    nowMs,
  );
  const listener = new RestListener({
    pipeline: api.server.pipeline,
    clock: realClock,
    log: silentLogger,
    tls: { ...pair, clientCa: ca.cert },
    upgrade: () => Promise.resolve(),
  });
  const port = await listener.listen('127.0.0.1', 0);
  t.after(async () => {
    await listener.close();
    await api.stop();
  });

  await api.namespace('ns');
  const accounts = '/api/v1/namespaces/ns/serviceaccounts';
  const tokenOf = async (name: string, spec = {}) =>
    (await api.ask(`POST ${accounts}/${name}/token`, { body: { spec } })).json.status.token as string;
  for (const name of ['dead', 'reborn']) await api.make(accounts, { metadata: { name } });
  const [right, dead, reborn] = [await tokenOf('default'), await tokenOf('dead'), await tokenOf('reborn')];
  for (const name of ['dead', 'reborn']) await api.ask(`DELETE ${accounts}/${name}`);
  await api.make(accounts, { metadata: { name: 'reborn' } });

  const claims = JSON.parse(Buffer.from(right.split('.')[1] ?? '', 'base64url').toString()) as Record<
    string,
    unknown
  >;
  const { createPrivateKey } = await import('node:crypto');
  const own = createPrivateKey(TEST_CONFIG.signingKey);
  const other = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;
  const nowSeconds = Math.floor(nowMs / 1000);
  const sign = (change: object, key = own) =>
    new SignJWT({ ...claims, ...change }).setProtectedHeader({ alg: 'ES256' }).sign(key);
  const tokens: [string, string | undefined, Parameters<typeof expected>[1]][] = [
    ['none', undefined, 'none'],
    ['right', right, 'right'],
    ['garbage', 'garbage', 'wrong'],
    ['of another key', await sign({}, other), 'wrong'],
    ['expired', await sign({ exp: nowSeconds - HOUR_SECONDS }), 'wrong'],
    ['from the future', await sign({ nbf: nowSeconds + HOUR_SECONDS }), 'wrong'],
    ['for others', await sign({ aud: 'elsewhere' }), 'wrong'],
    ['of another issuer', await sign({ iss: 'elsewhere' }), 'wrong'],
    ['of a deleted account', dead, 'wrong'],
    ['of an earlier account with the same name', reborn, 'wrong'],
  ];

  const ask = (certificate: KeyPair | undefined, token: string | undefined) =>
    new Promise<number>((resolve, reject) => {
      const headers = {
        'content-type': 'application/json',
        ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
      };
      const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
      const options = {
        host: '127.0.0.1',
        port,
        path,
        method: 'POST',
        headers,
        agent: false,
        ca: ca.cert,
        ...certificate,
      };
      const asked = request(options, (response) => {
        response.resume();
        resolve(response.statusCode ?? 0);
      });
      asked.once('error', reject);
      asked.end('{}');
    });
  for (const [certificateName, certificate, certificateKind] of certificates) {
    const codes = await Promise.all(tokens.map(([, token]) => ask(certificate, token)));
    for (const [index, [tokenName, , tokenKind]] of tokens.entries()) {
      const cell = `certificate ${certificateName}, token ${tokenName}`;
      assert.equal(codes[index], expected(certificateKind, tokenKind), cell);
    }
  }
});
