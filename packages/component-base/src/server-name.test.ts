import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PeerCertificate } from 'node:tls';
import { verifyingName } from './server-name.ts';

test('an IP address is verified against the certificate, but is not sent as the server name', () => {
  assert.deepEqual(verifyingName('node-1'), { servername: 'node-1' });
  const { servername, checkServerIdentity } = verifyingName('192.0.2.1');
  const check = (address: string) =>
    checkServerIdentity?.('192.0.2.9', {
      subject: {},
      subjectaltname: `IP Address:${address}`,
    } as PeerCertificate);
  assert.deepEqual([servername, check('192.0.2.1')], ['', undefined]);
  assert.match(String(check('192.0.2.9')), /192\.0\.2\.1 is not in the cert's list/);
});
