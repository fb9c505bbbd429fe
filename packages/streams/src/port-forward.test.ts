import assert from 'node:assert/strict';
import { duplexPair } from 'node:stream';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { servePortForward } from './port-forward.ts';
import type { SpdyStream } from './spdy/connection.ts';

test('when the pod closes a connection, both streams end, even if the client keeps its side open', async () => {
  const [pod, target] = duplexPair();
  pod.once('data', (request) => pod.end(`got ${request}`));
  const serve = servePortForward(async () => target);
  const [error, data] = ['error', 'data'].map((streamtype) => {
    const [client, server] = duplexPair();
    serve(
      Object.assign(server, { headers: { streamtype, port: '80', requestid: '0' } }) as unknown as SpdyStream,
    );
    return client;
  });
  assert.ok(error && data);

  data.write('def');
  const read = (stream: typeof data) => text(stream.iterator({ destroyOnReturn: false }));
  assert.deepEqual(await Promise.all([read(data), read(error)]), ['got def', '']);
});
