import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import type { DetailedPeerCertificate } from 'node:tls';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { userOfCertificate } from '../contracts/authenticator.ts';
import { authoritiesOf, peerOfSocket } from './peer.ts';

const shown = (subject: object) => {
  const certificate = { subject, valid_to: 'Jan 1 00:00:00 2999 GMT', fingerprint256: 'AB:CD' };
  return peerOfSocket({
    authorized: true,
    remoteAddress: '127.0.0.1',
    remotePort: 1,
    getPeerCertificate: () => certificate as unknown as DetailedPeerCertificate,
  }).certificate;
};

test("the user info from a client certificate includes the identity and the certificate's fingerprint", () => {
  const certificate = shown({ CN: 'jane', O: ['a', 'b'], '1.3.6.1.4.1.57683.2': '7' });
  assert.ok(typeof certificate === 'object');
  assert.deepEqual(userOfCertificate(certificate, 0), {
    name: 'jane',
    uid: '7',
    groups: ['a', 'b'],
    extra: { 'authentication.kubernetes.io/credential-id': ['X509SHA256=abcd'] },
  });
});

test('a subject with several common names or uids is not authenticated', () => {
  assert.equal(shown({ CN: ['a', 'b'] }), 'invalid');
  assert.equal(shown({ CN: 'a', '1.3.6.1.4.1.57683.2': ['1', '2'] }), 'invalid');
});

test('a certificate makes its holder a user or a front proxy only if that CA has signed it, whatever its issuer is named', async () => {
  const [clients, proxies] = await Promise.all([
    createAuthority('ca', Date.now()),
    createAuthority('ca', Date.now()),
  ]);
  const issue = async (authority: typeof clients) =>
    new X509Certificate(
      (await issueCertificate(authority, { commonName: 'jane', usages: ['client'] }, Date.now())).cert,
    ).raw;
  const rolesOf = (raw: Buffer) => {
    const shown = {
      raw,
      subject: { CN: 'jane' },
      valid_to: 'Jan 1 00:00:00 2999 GMT',
    } as DetailedPeerCertificate;
    const socket = {
      authorized: true,
      remoteAddress: '127.0.0.1',
      remotePort: 1,
      getPeerCertificate: () => shown,
    };
    const { certificate, frontProxyName } = peerOfSocket(socket, authoritiesOf(clients.cert, proxies.cert));
    return { isUser: certificate !== 'invalid', isProxy: frontProxyName !== undefined };
  };

  assert.deepEqual(rolesOf(await issue(clients)), { isUser: true, isProxy: false });
  assert.deepEqual(rolesOf(await issue(proxies)), { isUser: false, isProxy: true });

  // The signature is at the end.
  const forged = Buffer.from(await issue(proxies));
  forged.writeUInt8(forged.readUInt8(forged.length - 1) ^ 1, forged.length - 1);
  assert.deepEqual(rolesOf(forged), { isUser: false, isProxy: false });
});
