import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { dialAddress } from './dial-address.ts';

test('the proxy does not connect to a loopback address, however it is written', async (t) => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  for (const host of ['127.0.0.1', 'localhost', '::ffff:127.0.0.1', '0:0:0:0:0:ffff:7f00:1'])
    await assert.rejects(dialAddress(host, port, t.signal), /address not allowed/, host);
});
