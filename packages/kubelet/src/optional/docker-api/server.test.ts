import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { Server } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { after, before, suite, test } from 'node:test';
import { HttpError } from '../../http-error.ts';
import type { NodeEngine } from './node-engine.ts';
import { dockerServer, type Route } from './server.ts';

const ROUTES: readonly Route[] = [
  { on: 'GET /images/{name}/json', handle: ({ parts, reply }) => reply(200, parts) },
  {
    on: 'POST /exec/{id}/start',
    async handle({ json, hijack }) {
      const { Greeting = '' } = await json<{ Greeting: string }>();
      const socket = hijack('text/plain');
      socket.write(Greeting);
      socket.pipe(socket);
    },
  },
  {
    on: 'POST /exec/{id}/refused',
    handle() {
      throw new HttpError(409, 'it has ended');
    },
  },
];

suite('the Docker API server', () => {
  let server: Server;
  // These routes do not use the engine.
  const engine = {} as NodeEngine;
  const port = () => (server.address() as AddressInfo).port;
  before(async () => {
    server = dockerServer(engine, ROUTES);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  });
  after(() => server.close());

  /** Asks for an upgrade as `docker exec` does, and sends the stream's first bytes together with the body. */
  async function upgrade(path: string, body: string, input: string): Promise<string> {
    const socket = connect({ port: port(), host: '127.0.0.1', allowHalfOpen: true });
    const head = [`POST ${path} HTTP/1.1`, 'Host: docker', 'Connection: Upgrade', 'Upgrade: tcp'];
    socket.end(`${[...head, `Content-Length: ${body.length}`].join('\r\n')}\r\n\r\n${body}${input}`);
    return (await buffer(socket)).toString('utf8');
  }

  test('path parameters may contain slashes, with any API version prefix', async () => {
    const response = await fetch(`http://127.0.0.1:${port()}/v1.41/images/me%2Fapp:1/json`);
    assert.deepEqual(await response.json(), { name: 'me/app:1' });
  });

  test('a path with an invalid escape fails only its own request', async () => {
    const response = await fetch(`http://127.0.0.1:${port()}/images/%zz/json`);
    assert.deepEqual([response.status, await response.json()], [500, { message: 'URI malformed' }]);
  });

  test('a long upload does not time out', () => assert.equal(server.requestTimeout, 0));

  test('an unknown path returns 404 with the path in the message', async () => {
    const response = await fetch(`http://127.0.0.1:${port()}/v1.44/none`);
    assert.deepEqual(
      [response.status, await response.json()],
      [404, { message: 'page not found: GET /none' }],
    );
  });

  test('after an exec connection is upgraded, the request body is not treated as stream input', async () => {
    const answer = await upgrade('/v1.44/exec/1/start', '{"Greeting":"hello "}', 'input');
    assert.match(answer, /^HTTP\/1\.1 101 /);
    assert.match(answer, /\r\n\r\nhello input$/);
  });

  test('the body of an upgrade request may arrive after its headers', async () => {
    const socket = connect({ port: port(), host: '127.0.0.1', allowHalfOpen: true });
    const body = '{"Greeting":"hello "}';
    const fields = `Host: docker\r\nConnection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: ${body.length}`;
    socket.write(`POST /exec/1/start HTTP/1.1\r\n${fields}\r\n\r\n`);
    await once(server, 'upgrade');
    socket.end(`${body}input`);
    assert.match((await buffer(socket)).toString('utf8'), /^HTTP\/1\.1 101 [^]*\r\n\r\nhello input$/);
  });

  test('a rejected upgrade request gets an HTTP error with the reason', async () => {
    const answer = await upgrade('/v1.44/exec/1/refused', '{}', '');
    assert.match(answer, /^HTTP\/1\.1 409 [\s\S]*it has ended/);
  });
});
