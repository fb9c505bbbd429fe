import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inGoWording } from './go-wording.ts';

const X509 = 'tls: failed to verify certificate: x509:';
const CASES = {
  'https://lb-1:6553: connect ECONNREFUSED 10.0.0.2:6553':
    'https://lb-1:6553: dial tcp 10.0.0.2:6553: connect: connection refused',
  'No connection established. Last error: Error: connect ENOENT /run/x.sock':
    'No connection established: dial unix /run/x.sock: connect: no such file or directory',
  'read ECONNRESET': 'read: connection reset by peer',
  'getaddrinfo ENOTFOUND lb-2': 'dial tcp: lookup lb-2: no such host',
  'listen EADDRINUSE: address already in use 0.0.0.0:10259':
    'listen tcp 0.0.0.0:10259: bind: address already in use',
  "ENOENT: no such file or directory, open '/etc/a b.crt'": 'open /etc/a b.crt: no such file or directory',
  'self-signed certificate in certificate chain': `${X509} certificate signed by unknown authority`,
  'unable to verify the first certificate; if the root CA is installed locally, try running Node.js with --use-system-ca': `${X509} certificate signed by unknown authority`,
  'certificate has expired': `${X509} certificate has expired or is not yet valid`,
  "Hostname/IP does not match certificate's altnames: IP: 10.0.0.9 is not in the cert's list: 127.0.0.1, 10.0.0.2": `${X509} certificate is valid for 127.0.0.1, 10.0.0.2, not 10.0.0.9`,
  "Hostname/IP does not match certificate's altnames: Host: a. is not in the cert's altnames: DNS:b, IP Address:127.0.0.1": `${X509} certificate is valid for b, 127.0.0.1, not a`,
  'error:05800074:x509 certificate routines::key values mismatch':
    'tls: private key does not match public key',
  '40C7:error:0A000412:SSL routines:ssl3_read_bytes:ssl/tls alert bad certificate:../ssl/record.c:916:SSL alert number 42\n':
    'remote error: tls: bad certificate',
  'pods "web" not found': 'pods "web" not found',
};

test("Node.js's messages are rewritten as Go words them, and only once", () => {
  for (const [ours, theirs] of Object.entries(CASES)) {
    assert.equal(inGoWording(ours), theirs);
    assert.equal(inGoWording(theirs), theirs);
  }
});
