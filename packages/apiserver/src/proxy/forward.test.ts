import assert from 'node:assert/strict';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { isStatus } from '@kubelab/api';
import type { ApiRequest } from '../request/messages.ts';
import { type Backend, parseTarget } from './backend.ts';
import { forwardRequest, forwardUpgrade } from './forward.ts';
import { linkRewriter, rewriteLinks } from './links.ts';

const PREFIX = '/api/v1/namespaces/ns/pods/web:80/proxy';
let server: Server;
const seen: { method: string; url: string; headers: IncomingMessage['headers']; body: string }[] = [];

before(async () => {
  const answer = async (request: IncomingMessage, response: ServerResponse) => {
    const { method = '', url = '', headers } = request;
    seen.push({ method, url, headers, body: await text(request) });
    if (url === '/moved') response.writeHead(302, { location: '/here' });
    else if (url.startsWith('/header/'))
      response.writeHead(200, { 'x-long': 'a'.repeat(Number(url.slice(8))) });
    else if (url === '/zipped')
      response.writeHead(200, { 'content-type': 'text/html', 'content-encoding': 'gzip' });
    else response.writeHead(200, { 'set-cookie': ['a=1', 'b=2'], 'x-own': 'yes', connection: 'close' });
    response.end(url === '/zipped' ? gzipSync('<a href="/x">é</a>') : 'answer');
  };
  server = createServer((request, response) => void answer(request, response));
  server.on('upgrade', (request, socket) => {
    if (request.url === '/no') socket.end('HTTP/1.1 403 Forbidden\r\nContent-Length: 2\r\n\r\nno');
    else
      socket.end(
        'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\nhello',
      );
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
after(() => server.close());

const backend: Backend = {
  connect: async () => connect((server.address() as AddressInfo).port, '127.0.0.1'),
};

function request(path: string, method = 'GET', body = '', headers: Record<string, string> = {}): ApiRequest {
  const [before = '', query] = path.split('?');
  return {
    method,
    path: before,
    query: new URLSearchParams(query),
    headers: { host: 'lab:6443', ...headers },
    peer: { address: '10.0.0.9:5000', certificate: 'none' },
    body: () => Promise.reject(new Error('the body is passed on unread')),
    stream: Readable.from([body]),
    signal: new AbortController().signal,
  };
}

async function forwarded(asked: ApiRequest) {
  const outcome = await forwardRequest(asked, backend);
  assert.equal(outcome.kind, 'stream');
  return { code: outcome.code, headers: outcome.headers, text: await text(outcome.body) };
}

test("any method is forwarded with its body, query and cookies, but without the client's credentials", async () => {
  const own = {
    authorization: 'Bearer secret',
    'impersonate-user': 'admin',
    cookie: 'session=1',
    'x-forwarded-for': '1.2.3.4',
  };
  const answer = await forwarded(request(`${PREFIX}/a%2Fb/?q=1&q=2`, 'PATCH', 'the body', own));
  assert.deepEqual([answer.code, answer.text, answer.headers['x-own']], [200, 'answer', 'yes']);
  assert.deepEqual(answer.headers['set-cookie'], ['a=1', 'b=2']);
  assert.equal(answer.headers['connection'], undefined);
  const last = seen.at(-1);
  assert.deepEqual([last?.method, last?.url, last?.body], ['PATCH', '/a%2Fb/?q=1&q=2', 'the body']);
  assert.deepEqual(
    ['authorization', 'impersonate-user', 'cookie', 'host', 'x-forwarded-for', 'x-forwarded-uri'].map(
      (name) => last?.headers[name],
    ),
    [undefined, undefined, 'session=1', 'lab:6443', '1.2.3.4, 10.0.0.9', `${PREFIX}/a%2Fb/`],
  );
});

test('redirects and HTML links are rewritten to go through the proxy', async () => {
  assert.equal((await forwarded(request(`${PREFIX}?q=1`))).headers['location'], `${PREFIX}/?q=1`);
  assert.equal((await forwarded(request(`${PREFIX}/moved`))).headers['location'], `${PREFIX}/here`);
  const zipped = await forwarded(request(`${PREFIX}/zipped`));
  assert.equal(zipped.text, `<a href="${PREFIX}/x">é</a>`);
  assert.equal(zipped.headers['content-encoding'], undefined);
});

const LINKS: [string, string][] = [
  ['<a href="/x">/x</a>', '<a href="/p/x">/x</a>'],
  ["<IMG alt='>' src='/i.png' />", "<IMG alt='>' src='/p/i.png' />"],
  ['<script src=/s.js></script>', '<script src="/p/s.js"></script>'],
  ['<a href="x"><a href="//other/x"><a href="/p/x">', '<a href="x"><a href="//other/x"><a href="/p/x">'],
  ['<a href="https://lab/x?y">', '<a href="/p/x?y">'],
  ['<p title="/x">a < b</p>', '<p title="/x">a < b</p>'],
];
for (const [html, want] of LINKS) {
  test(`the proxy adds its path prefix to the links that need it: ${html}`, async () => {
    assert.equal(rewriteLinks(html, '/p', 'lab'), want);
    // The result must not depend on how the HTML is split into chunks.
    assert.equal(
      await text(
        Readable.from(html.split('').map((one) => Buffer.from(one))).pipe(linkRewriter('/p', 'lab')),
      ),
      want,
    );
  });
}

test("the proxy forwards a WebSocket upgrade, and returns the backend's acceptance or rejection", async () => {
  const granted = await forwardUpgrade(request(`${PREFIX}/ws`, 'GET', '', { upgrade: 'websocket' }), backend);
  assert.ok('response' in granted);
  assert.equal(granted.head.toString() + (await text(granted.socket)), 'hello');
  const refused = await forwardUpgrade(request(`${PREFIX}/no`, 'GET', '', { upgrade: 'websocket' }), backend);
  assert.deepEqual('refused' in refused && [refused.refused.code, refused.refused.text], [403, 'no']);
});

test('a pod or Service name in a proxy path is parsed as name, name:port or scheme:name:port', () => {
  assert.deepEqual(parseTarget('web', 'pod'), { scheme: 'http', name: 'web', port: '' });
  assert.deepEqual(parseTarget('web:http', 'service'), { scheme: 'http', name: 'web', port: 'http' });
  assert.deepEqual(parseTarget('https:web:443', 'pod'), { scheme: 'https', name: 'web', port: '443' });
  for (const bad of ['ftp:web:1', 'a:b:c:d', ':80'])
    assert.throws(() => parseTarget(bad, 'pod'), /invalid pod request/);
});

test('an unreachable backend gives 503', async () => {
  const nobody: Backend = { connect: () => Promise.reject(new Error('connection refused')) };
  await assert.rejects(
    forwardRequest(request(`${PREFIX}/`), nobody),
    (error) =>
      isStatus(error, 'ServiceUnavailable') &&
      /error trying to reach service: connection refused/.test(error.message),
  );
});

test('a response may have 1 MiB of headers, and larger ones give 503', async () => {
  assert.equal((await forwarded(request(`${PREFIX}/header/1000000`))).code, 200);
  await assert.rejects(forwarded(request(`${PREFIX}/header/${2 ** 20}`)), { code: 503 });
});

test('the body of a proxied GET, DELETE or OPTIONS reaches the backend as a body, not as a second request', async () => {
  const inner = 'GET /inner HTTP/1.1\r\nHost: x\r\n\r\n';
  for (const method of ['GET', 'DELETE', 'OPTIONS']) {
    for (const headers of [{}, { 'content-length': String(inner.length) }]) {
      await forwarded(request(`${PREFIX}/outer`, method, inner, headers));
      assert.deepEqual([seen.at(-1)?.method, seen.at(-1)?.url, seen.at(-1)?.body], [method, '/outer', inner]);
    }
  }
});

test('only GET and HEAD are redirected to the path with a trailing slash', async () => {
  assert.equal((await forwarded(request(PREFIX, 'HEAD'))).code, 301);
  for (const method of ['DELETE', 'POST', 'PUT', 'PATCH', 'OPTIONS']) {
    assert.equal((await forwarded(request(`${PREFIX}?q=1`, method))).code, 200);
    assert.deepEqual([seen.at(-1)?.method, seen.at(-1)?.url], [method, '/?q=1']);
  }
});
