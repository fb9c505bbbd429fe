import assert from 'node:assert/strict';
import { createPrivateKey, KeyObject, webcrypto, X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { x509Library } from '@kubelab/api/x509';
import { certificatePem, issueCertificate, namePart } from './authority.ts';
import { signCertificateRequest } from './certificate-request.ts';
import * as der from './der.ts';
import { generateKeys, privatePem } from './keys.ts';
import { createCertificateRequest } from './new-request.ts';

const ALGORITHMS = {
  RSA: {
    name: 'RSASSA-PKCS1-v1_5',
    modulusLength: 2048,
    publicExponent: Uint8Array.of(1, 0, 1),
    hash: 'SHA-256',
  },
  'P-256': { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' },
  'P-384': { name: 'ECDSA', namedCurve: 'P-384', hash: 'SHA-384' },
  'P-521': { name: 'ECDSA', namedCurve: 'P-521', hash: 'SHA-512' },
  Ed25519: { name: 'Ed25519' },
};

for (const [type, signingAlgorithm] of Object.entries(ALGORITHMS)) {
  test(`a CA with a key of type ${type} and its own key identifier issues valid certificates`, async () => {
    const { X509CertificateGenerator, SubjectKeyIdentifierExtension } = x509Library();
    const keys = await webcrypto.subtle.generateKey(signingAlgorithm, true, ['sign', 'verify']);
    assert.ok('privateKey' in keys);
    const extensions = [new SubjectKeyIdentifierExtension('0badcafe')];
    const made = await X509CertificateGenerator.createSelfSigned({
      name: 'CN=own',
      keys,
      signingAlgorithm,
      extensions,
    });
    const authority = { cert: made.toString('pem'), key: privatePem(KeyObject.from(keys.privateKey)) };
    const { request } = await createCertificateRequest({ commonName: 'user' });
    const nowMs = Date.now();
    const signed = await signCertificateRequest(authority, request, { usages: [], validMs: 60_000, nowMs });
    const issued = await issueCertificate(authority, { commonName: 'user', usages: ['client'] }, nowMs);
    const ca = new X509Certificate(authority.cert);
    for (const cert of [signed, issued.cert].map((pem) => new X509Certificate(pem)))
      assert.deepEqual([cert.checkIssued(ca), cert.verify(ca.publicKey)], [true, true]);
  });
}

test('an ML-DSA CA signs a request with an ML-DSA key', async () => {
  const nowMs = Date.now();
  const own = { name: der.sequence(namePart('commonName', 'own')), ...(await generateKeys('MLDSA87')) };
  const cert = certificatePem(own, own, der.sequence(der.time(nowMs), der.time(nowMs + 60_000)), []);
  const authority = { cert, key: privatePem(own.privateKey) };
  const { request, key } = await createCertificateRequest({ commonName: 'user' }, 'MLDSA65');

  const signed = await signCertificateRequest(authority, request, { usages: [], validMs: 60_000, nowMs });
  const issued = await issueCertificate(authority, { commonName: 'user', usages: ['client'] }, nowMs);
  for (const pem of [signed, issued.cert]) assert.ok(new X509Certificate(pem).verify(own.publicKey));
  assert.ok(new X509Certificate(signed).checkPrivateKey(createPrivateKey(key)));
  // Go only reads an ML-DSA key that consists of its 32-byte seed.
  assert.equal(Buffer.from(key.replaceAll(/-----.*-----/g, ''), 'base64').length, 54);
});
