import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { dialPodIp } from './dial-pod.ts';

test("only a pod's own addresses are dialled for the API server", async (t) => {
  const server = createServer((socket) => socket.end('hello')).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const read = async (podIps: readonly string[], wanted: string) =>
    (await (await dialPodIp(podIps, wanted, port)).end().toArray()).join('');
  assert.equal(await read(['127.0.0.1', '::1'], ''), 'hello');
  assert.equal(await read(['::1', '127.0.0.1'], '127.0.0.1'), 'hello');
  await assert.rejects(read(['::1'], '127.0.0.1'), /::1/);
  await assert.rejects(read([], '127.0.0.1'), /no IP address/);
});
