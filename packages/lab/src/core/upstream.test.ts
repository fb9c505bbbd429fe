import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withArgs } from './upstream.ts';

test("an external token signer replaces the API server's key files", () => {
  const own = ['--service-account-key-file=a', '--service-account-signing-key-file=b', '--secure-port=1'];
  assert.deepEqual(withArgs(own), own);
  assert.deepEqual(withArgs(own, { 'service-account-signing-endpoint': '/s' }), [
    '--secure-port=1',
    '--service-account-signing-endpoint=/s',
  ]);
});
