import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test } from 'node:test';
import { SignJWT } from 'jose';
import { fileWith } from '../testing/files.ts';
import { Harness } from '../testing/harness.ts';
import { verificationKey, verifyToken } from './token-keys.ts';

test('service account tokens tolerate one minute of clock skew', async () => {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const token = await new SignJWT({ iss: 'lab', nbf: 1000, exp: 2000 })
    .setProtectedHeader({ alg: 'ES256' })
    .sign(privateKey);
  const isValidAt = async (seconds: number) =>
    (await verifyToken({ current: [verificationKey(publicKey)] }, token, {
      issuer: 'lab',
      requiredClaims: [],
      nowMs: seconds * 1000,
    })) !== undefined;
  assert.deepEqual(await Promise.all([930, 950, 2050, 2070].map(isValidAt)), [false, true, true, false]);
});

test('an ML-DSA key issues, verifies and publishes tokens, but only if its feature gate is enabled', async (t) => {
  const pem = generateKeyPairSync('ml-dsa-44').privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  const flags = { 'service-account-signing-key-file': fileWith(pem) };
  await assert.rejects(Harness.start({ flags }), /needs the feature gate ServiceAccountTokenMLDSA/);

  const api = await Harness.start({ flags: { ...flags, 'feature-gates': 'ServiceAccountTokenMLDSA=true' } });
  t.after(() => api.stop());
  const accounts = '/api/v1/namespaces/default/serviceaccounts';
  await api.make(accounts, { metadata: { name: 'robot' } });
  const { token } = (await api.make(`${accounts}/robot/token`, { spec: {} })).status;
  const review = await api.make('/apis/authentication.k8s.io/v1/tokenreviews', { spec: { token } });
  assert.equal(review.status.user.username, 'system:serviceaccount:default:robot');
  const [published] = JSON.parse((await api.ask('GET /openid/v1/jwks')).text).keys;
  assert.deepEqual(Object.keys(published).sort(), ['alg', 'kid', 'kty', 'pub', 'use']);
  assert.deepEqual([published.kty, published.alg], ['AKP', 'ML-DSA-44']);
});
