import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DetailedPeerCertificate } from 'node:tls';
import { userOfCertificate } from '../contracts/authenticator.ts';
import { peerOfSocket } from './peer.ts';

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
