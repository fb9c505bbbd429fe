import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createAuthority } from './authority.ts';
import { caCertificateHash, detachedSignature, isSignedBy } from './cluster-info.ts';

test("a cluster-info signature verifies only with the bootstrap token's secret and the original content", () => {
  const signature = detachedSignature('text', 'abcdef', '0123456789abcdef');
  assert.ok(isSignedBy('text', signature, 'abcdef', '0123456789abcdef'));
  assert.ok(!isSignedBy('other', signature, 'abcdef', '0123456789abcdef'));
  assert.ok(!isSignedBy('text', signature, 'abcdef', 'fedcba9876543210'));
  assert.ok(!isSignedBy('text', '', 'abcdef', '0123456789abcdef'));
});

test('two CAs with the same name have different hashes', async () => {
  const [one, other] = await Promise.all([createAuthority('ca', 0), createAuthority('ca', 0)]);
  assert.match(caCertificateHash(one.cert), /^sha256:[0-9a-f]{64}$/);
  assert.notEqual(caCertificateHash(one.cert), caCertificateHash(other.cert));
});
