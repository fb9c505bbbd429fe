import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test } from 'node:test';
import { SignJWT } from 'jose';
import { verificationKey, verifyToken } from './token-keys.ts';

test('service account tokens tolerate one minute of clock skew', async () => {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const token = await new SignJWT({ iss: 'lab', nbf: 1000, exp: 2000 })
    .setProtectedHeader({ alg: 'ES256' })
    .sign(privateKey);
  const isValidAt = async (seconds: number) =>
    (await verifyToken([verificationKey(publicKey)], token, {
      issuer: 'lab',
      requiredClaims: [],
      nowMs: seconds * 1000,
    })) !== undefined;
  assert.deepEqual(await Promise.all([930, 950, 2050, 2070].map(isValidAt)), [false, true, true, false]);
});
