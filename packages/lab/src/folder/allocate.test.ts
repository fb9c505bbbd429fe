import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { test } from 'node:test';
import { freePort, isUnused } from './allocate.ts';

test('a port is in use if another program has it on either loopback address', async () => {
  const hasIpv6 = Object.values(networkInterfaces())
    .flat()
    .some((each) => each?.address === '::1');
  const port = await freePort();
  for (const host of hasIpv6 ? ['127.0.0.1', '::1'] : ['127.0.0.1']) {
    await using server = createServer((socket) => socket.destroy()).listen(port, host);
    await once(server, 'listening');
    assert.equal(await isUnused(port), false, host);
  }
  assert.equal(await isUnused(port), true);
});
