import assert from 'node:assert/strict';
import { createPrivateKey, KeyObject, webcrypto, X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { certificateRequestOfPem } from '@kubelab/api/x509';
import type { Extension, JsonNameParams } from '@peculiar/x509';
import { x509Library } from '@kubelab/api/x509';
import { createAuthority, issueCertificate } from './authority.ts';
import { privatePem } from './keys.ts';
import { createCertificateRequest, signCertificateRequest } from './requests.ts';

const library = x509Library();
const NOW_MS = Date.parse('2049-06-01T12:00:00Z');
const authority = await createAuthority('test-ca', NOW_MS);
const ca = new X509Certificate(authority.cert);

test('OpenSSL reads the requested fields from a certificate', async () => {
  // Use enough names that their DER encoding needs a two-byte length. The validity period also covers both
  // ASN.1 time formats, UTCTime and GeneralizedTime.
  const dnsNames = Array.from({ length: 30 }, (_, i) => `host-${i}.example.org`);
  const request = {
    commonName: 'Zoë, of "ops"',
    organizations: ['system:nodes', 'b'],
    dnsNames,
    ipAddresses: ['0.0.0.1', 'fd00::1'],
    usages: ['server', 'client'],
  } as const;
  const pair = await issueCertificate(authority, request, NOW_MS);
  const cert = new X509Certificate(pair.cert);
  assert.ok(ca.ca && !cert.ca && ca.verify(ca.publicKey));
  assert.ok(cert.checkIssued(ca) && cert.verify(ca.publicKey));
  assert.ok(cert.checkPrivateKey(createPrivateKey(pair.key)));
  assert.deepEqual(
    { ...cert.toLegacyObject().subject },
    { CN: request.commonName, O: request.organizations },
  );
  assert.ok(dnsNames.every((name) => cert.checkHost(name) === name));
  assert.ok(cert.checkIP('0.0.0.1') && cert.checkIP('fd00::1') && !cert.checkIP('0.0.0.2'));
  assert.deepEqual(cert.keyUsage, ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2']);
  assert.deepEqual(
    [cert.validFromDate, cert.validToDate],
    [new Date('2049-06-01T11:55:00Z'), new Date('2050-06-01T12:00:00Z')],
  );
});

test('issueCertificate encodes the issuer, subject and extensions byte for byte like the X.509 library', async () => {
  const names = { commonName: 'node', dnsNames: ['node'], ipAddresses: ['10.0.0.1', 'fd00::1'] };
  const { request } = await createCertificateRequest(names);
  const wanted = { usages: ['digital signature', 'server auth'], validMs: 1000, nowMs: NOW_MS };
  const parts = (pem: string) => {
    const { issuerName, subjectName, extensions } = new library.X509Certificate(pem);
    const all = [
      issuerName.toArrayBuffer(),
      subjectName.toArrayBuffer(),
      ...extensions.map((e) => e.rawData),
    ];
    return all.map((bytes) => Buffer.from(bytes).toString('hex'));
  };
  const own = await issueCertificate(authority, { ...names, usages: ['server'] }, NOW_MS);
  assert.deepEqual(parts(own.cert), parts(await signCertificateRequest(authority, request, wanted)));
});

test('an invalid IP address is rejected', async () => {
  const request = { commonName: 'a', ipAddresses: ['10.0.0'], usages: [] };
  await assert.rejects(issueCertificate(authority, request, NOW_MS), /"10.0.0" is not a valid IP address/);
});

test('a certificate request contains the requested names', async () => {
  const wanted = {
    commonName: 'a',
    organizations: ['b'],
    dnsNames: ['c.example'],
    ipAddresses: ['10.0.0.1'],
  };
  const { request } = await createCertificateRequest(wanted);
  assert.partialDeepStrictEqual(certificateRequestOfPem(request), {
    ...wanted,
    emailAddresses: [],
    uris: [],
  });
  assert.throws(() => certificateRequestOfPem(authority.cert), /must be CERTIFICATE REQUEST/);
});

const EC = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const keys = await webcrypto.subtle.generateKey(EC, true, ['sign', 'verify']);
const CLIENT = { usages: ['client auth'], validMs: 1000, nowMs: NOW_MS };

async function requestOf(name: JsonNameParams, extensions: Extension[] = []): Promise<string> {
  const params = { name: new library.Name(name), keys, signingAlgorithm: EC, extensions };
  return (await library.Pkcs10CertificateRequestGenerator.create(params)).toString('pem');
}

test("a signed certificate's subject matches the parsed CSR's exactly, even with quotes, commas or escapes", async () => {
  for (const text of [
    '"system:masters"',
    'x"system:masters"',
    'a\\, O=system:masters',
    'a+O=b',
    '#0c0161',
    'a\\0a',
    ' ü\\',
  ]) {
    const request = await requestOf([{ O: [{ utf8String: text }] }, { CN: [{ utf8String: text }] }]);
    const { commonName, organizations } = certificateRequestOfPem(request);
    assert.deepEqual([commonName, organizations], [text, [text]]);
    const signed = new X509Certificate(await signCertificateRequest(authority, request, CLIENT));
    assert.deepEqual({ ...signed.toLegacyObject().subject }, { O: text, CN: text });
  }
});

test('a certificate request is neither approved nor signed if its organization has an unsupported ASN.1 string type', async () => {
  const numericString = `#120e${Buffer.from('system:masters').toString('hex')}`;
  const request = await requestOf([{ O: [numericString] }, { CN: ['a'] }]);
  assert.throws(() => certificateRequestOfPem(request), /unsupported string type/);
  await assert.rejects(signCertificateRequest(authority, request, CLIENT), /unsupported string type/);
});

test('a signed certificate omits the types of subject alternative name that the CSR approver cannot see', async () => {
  const names = new library.SubjectAlternativeNameExtension([
    { type: 'dns', value: 'a.example' },
    { type: 'upn', value: 'admin@example' },
    { type: 'dn', value: 'CN=admin' },
    { type: 'url', value: 'spiffe://a/b' },
  ]);
  const signed = await signCertificateRequest(authority, await requestOf([{ CN: ['a'] }], [names]), CLIENT);
  assert.equal(new X509Certificate(signed).subjectAltName, 'DNS:a.example, URI:spiffe://a/b');
});

test('an external CA can issue certificates', async () => {
  const foreign = await library.X509CertificateGenerator.createSelfSigned({
    name: 'O=other, CN=ca',
    keys,
    signingAlgorithm: EC,
    extensions: [await library.SubjectKeyIdentifierExtension.create(keys.publicKey)],
  });
  const pair = { cert: foreign.toString('pem'), key: privatePem(KeyObject.from(keys.privateKey)) };
  const { cert } = await issueCertificate(pair, { commonName: 'a', usages: ['client'] }, NOW_MS);
  assert.ok(new X509Certificate(cert).checkIssued(new X509Certificate(pair.cert)));
});
