import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { awaitServer } from './await-server.ts';

async function closedPort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

const { signal } = new AbortController();

test('a new component waits until one of its API servers listens', async (t) => {
  t.mock.method(process, 'uptime', () => 1);
  const ports = [await closedPort(), await closedPort()];
  const urls = ports.map((port) => `grpcs://127.0.0.1:${port}`);
  const waiting = awaitServer(urls, signal).then(() => 'listens');
  assert.equal(await Promise.race([waiting, delay(100, 'waits')]), 'waits');

  const server = createServer((socket) => socket.destroy()).listen(ports[1], '127.0.0.1');
  t.after(() => server.close());
  assert.equal(await waiting, 'listens');
});

test('a component whose API server does not start stops waiting, so that it can report the failure', async (t) => {
  let seconds = 0;
  t.mock.method(process, 'uptime', () => (seconds += 5));

  await awaitServer([`grpcs://127.0.0.1:${await closedPort()}`], signal);
  assert.equal(seconds, 10);
});
