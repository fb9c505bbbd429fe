// @peculiar/x509 needs this addition to `Reflect` while it loads.
import * as _reflectMetadata from 'reflect-metadata';
import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import * as library from '@peculiar/x509';
import { createAuthority, issueCertificate } from './authority.ts';
import { certificateRequestOf, createCertificateRequest, signCertificateRequest } from './requests.ts';

const NOW_MS = Date.parse('2049-06-01T12:00:00Z');
const authority = await createAuthority('test-ca', NOW_MS);
const ca = new X509Certificate(authority.cert);

test('OpenSSL reads from a certificate what was asked for', async () => {
  // The names need a length of two bytes, and the validity both formats of time.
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

test('a certificate has the same issuer and extensions, byte for byte, as one that the library signs', async () => {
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

test('a wrong address is refused', async () => {
  const request = { commonName: 'a', ipAddresses: ['10.0.0'], usages: [] };
  await assert.rejects(issueCertificate(authority, request, NOW_MS), /"10.0.0" is no IP address/);
});

test('a certificate request says which names it asks for', async () => {
  const wanted = {
    commonName: 'a',
    organizations: ['b'],
    dnsNames: ['c.example'],
    ipAddresses: ['10.0.0.1'],
  };
  const { request } = await createCertificateRequest(wanted);
  assert.deepEqual(certificateRequestOf(request), { ...wanted, emailAddresses: [], uris: [] });
  assert.throws(() => certificateRequestOf(authority.cert), /must be CERTIFICATE REQUEST/);
});
