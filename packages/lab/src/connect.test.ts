import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { canConnect } from './connect.ts';

test('canConnect returns true while a server listens on the port, and false after it closes', async () => {
  const server = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  assert.equal(await canConnect(address), true);
  await once(server.close(), 'close');
  assert.equal(await canConnect(address), false);
});
