import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileWith } from '../../testing/files.ts';
import { Harness, whoIs } from '../../testing/harness.ts';

test("only a trusted front proxy can specify a request's user", async (t) => {
  const flags = { 'requestheader-client-ca-file': fileWith(''), 'requestheader-allowed-names': 'front' };
  const api = await Harness.start({ flags });
  t.after(() => api.stop());
  const headers = { 'x-remote-user': 'ann', 'x-remote-group': 'dev\nops', 'x-remote-extra-team': 'red' };
  const peer = { peer: 'invalid', headers } as const;
  assert.deepEqual(await whoIs(api, { ...peer, frontProxyName: 'front' }), {
    username: 'ann',
    groups: ['dev', 'ops', 'system:authenticated'],
    extra: { team: ['red'] },
  });
  assert.equal(await whoIs(api, { ...peer, frontProxyName: 'other' }), 401);
  assert.equal(await whoIs(api, { ...peer, headers: {}, frontProxyName: 'front' }), 401);
  assert.equal((await whoIs(api, { as: 'eve', headers })).username, 'eve');
});
