import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BEARER_PROTOCOL, bearerToken } from './bearer.ts';

test('a token in a WebSocket subprotocol counts only for an upgrade without an Authorization header', () => {
  const offering = (token: string) => ({
    'sec-websocket-protocol': `v5.channel.k8s.io, ${BEARER_PROTOCOL}${Buffer.from(token).toString('base64url')}`,
  });
  assert.equal(bearerToken({ headers: offering('a?b'), isUpgrade: true }), 'a?b');
  assert.equal(bearerToken({ headers: offering('a'), isUpgrade: false }), undefined);
  assert.equal(
    bearerToken({ headers: { ...offering('a'), authorization: 'Bearer b' }, isUpgrade: true }),
    'b',
  );
  assert.equal(
    bearerToken({ headers: { 'sec-websocket-protocol': 'v5.channel.k8s.io' }, isUpgrade: true }),
    undefined,
  );
  for (const token of ['', 'a'.repeat(20_000)])
    assert.throws(() => bearerToken({ headers: offering(token), isUpgrade: true }), /Unauthorized/);
});
