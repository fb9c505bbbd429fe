import assert from 'node:assert/strict';
import { generateKeyPairSync, verify } from 'node:crypto';
import { test } from 'node:test';
import { Secret, ServiceAccount } from '@kubelab/api';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { startHarness } from '../testing/harness.ts';
import { tokensController, TokenSigner } from './controller.ts';

test('a token Secret is populated with a signed token, and deleted with its service account', async (t) => {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const signer = new TokenSigner(privateKey.export({ type: 'pkcs8', format: 'pem' }).toString());
  const annotations = { 'kubernetes.io/service-account.name': 'robot' };
  const { client, quiet, stop } = await startHarness(
    (deps) => [tokensController(deps, { signer, rootCa: 'PEM' })],
    {
      prepare: (fake) => {
        fake.seed<ServiceAccount>(ServiceAccount, {
          metadata: { name: 'robot', namespace: 'default', uid: 'u1' },
        });
        fake.seed<Secret>(
          Secret,
          {
            metadata: { name: 's', namespace: 'default', annotations },
            type: 'kubernetes.io/service-account-token',
          },
          { metadata: { name: 'plain', namespace: 'default', annotations }, type: 'Opaque' },
        );
      },
    },
  );
  t.after(stop);
  const secret = client.find(Secret, 'default/s');
  const [header = '', claims = '', signature = ''] = Buffer.from(secret?.data?.['token'] ?? '', 'base64')
    .toString()
    .split('.');
  assert.ok(
    verify('sha256', Buffer.from(`${header}.${claims}`), publicKey, Buffer.from(signature, 'base64url')),
  );
  const said = JSON.parse(Buffer.from(claims, 'base64url').toString()) as Record<string, string>;
  assert.equal(said['sub'], 'system:serviceaccount:default:robot');
  assert.equal(secret?.metadata.annotations?.['kubernetes.io/service-account.uid'], 'u1');
  assert.equal(client.find(Secret, 'default/plain')?.data, undefined);
  client.removeNow(ServiceAccount, 'default/robot');
  await quiet();
  assert.equal(client.find(Secret, 'default/s'), undefined);
});

test("an ECDSA key signs tokens with its curve's algorithm", () => {
  const metadata = { name: 'robot', uid: 'u1', resourceVersion: '1', creationTimestamp: '' };
  for (const [namedCurve, bits] of Object.entries({ 'P-256': 256, 'P-384': 384, 'P-521': 512 })) {
    const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve });
    const signer = new TokenSigner(privateKey.export({ type: 'pkcs8', format: 'pem' }).toString());
    const [header = '', claims, signature = ''] = signer.sign({ metadata }, 's').split('.');
    assert.ok(Buffer.from(header, 'base64url').includes(`"ES${bits}"`));
    const key = { key: publicKey, dsaEncoding: 'ieee-p1363' } as const;
    assert.ok(
      verify(`sha${bits}`, Buffer.from(`${header}.${claims}`), key, Buffer.from(signature, 'base64url')),
    );
  }
});

test('an ML-DSA key signs tokens only if its feature gate is enabled', () => {
  const { privateKey, publicKey } = generateKeyPairSync('ml-dsa-65');
  const pem = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  assert.throws(() => new TokenSigner(pem), /needs the feature gate ServiceAccountTokenMLDSA/);

  const signer = new TokenSigner(pem, new FeatureGates(['ServiceAccountTokenMLDSA=true']));
  const metadata = { name: 'robot', uid: 'u', resourceVersion: '1', creationTimestamp: '' };
  const [header = '', claims, signature = ''] = signer.sign({ metadata }, 's').split('.');
  assert.ok(Buffer.from(header, 'base64url').includes('"ML-DSA-65"'));
  assert.ok(verify(null, Buffer.from(`${header}.${claims}`), publicKey, Buffer.from(signature, 'base64url')));
});
