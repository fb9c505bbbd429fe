import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { acceptPortForward, type DialPort, PortForwardError, SpdyConnection } from '@kubelab/streams';
import { forwardPort } from './streams.ts';

/** Starts a server that forwards ports as a kubelet or a runtime does, and returns its URL. */
async function streamingServer(t: TestContext, dial: DialPort): Promise<string> {
  const server = createServer().on('upgrade', (request, socket: Socket, head) => {
    t.after(() => socket.destroy());
    void acceptPortForward(request, socket, head, { ports: [], dial });
  });
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test("port-forward passes data and the runtime's error on to the kubelet's client", async (t) => {
  const runtime = await streamingServer(t, async (port) => {
    if (port !== 80) throw new Error('connection refused');
    return new PassThrough();
  });
  const kubelet = await streamingServer(t, (port) => forwardPort(runtime, port));
  assert.equal(await text((await forwardPort(kubelet, 80)).end('hello')), 'hello');
  await assert.rejects(text(await forwardPort(kubelet, 81)), new PortForwardError('connection refused'));
});

test("port-forward reports the runtime's error message even if the runtime then resets the SPDY streams", async (t) => {
  const server = createServer().on('upgrade', (_request, socket: Socket, head) => {
    t.after(() => socket.destroy());
    socket.write('HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: SPDY/3.1\r\n\r\n');
    const connection = new SpdyConnection(socket, {
      role: 'server',
      head,
      onStream(stream) {
        if (stream.headers['streamtype'] === 'error') stream.write('connection refused');
        setTimeout(() => stream.destroy(), 50);
      },
    });
    t.after(() => connection.destroy());
  });
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const forwarded = await forwardPort(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, 81);
  await assert.rejects(text(forwarded), new PortForwardError('connection refused'));
});
