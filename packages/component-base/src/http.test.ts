import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { http, rejectMalformedRequest } from './http.ts';
import { freePort } from './testing/index.ts';

for (const [name, request, status] of [
  ['a URL that is too long', `GET /${'a'.repeat(8_000_000)} HTTP/1.1\r\n\r\n`, 431],
  ['data that is not HTTP', '\0'.repeat(8_000_000), 400],
] as const)
  test(`a client that finishes sending ${name} before reading the response still receives HTTP ${status}`, async (t) => {
    const server = http.createServer().on('clientError', rejectMalformedRequest);
    const port = await freePort();
    await once(server.listen(port, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    const socket = connect(port, '127.0.0.1').pause();
    const response = promisify<string>(socket.write.bind(socket))(request).then(() => text(socket));
    assert.match(await response, new RegExp(`^HTTP/1.1 ${status} `));
  });
