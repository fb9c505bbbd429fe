import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer as createHttp2Server } from 'node:http2';
import { type AddressInfo, createServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { realClock as clock } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { Outcome } from '../core/types.ts';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { type HandlerTarget, runHook, runProbe } from './handlers.ts';

/** Every command prints its arguments and fails. `missing` cannot be started, and `hang` times out. */
class EchoRuntime extends HollowRuntime {
  override readonly isHollow = false as never;
  override async execSync(_id?: string, [name, ...args]: readonly string[] = []): Promise<never> {
    if (name === 'missing') throw new Error('executable file not found');
    return { exitCode: 1, output: args.join(','), timedOut: name === 'hang' } as never;
  }
}

const target: HandlerTarget = {
  runtime: new EchoRuntime({ clock, podCidr: () => undefined }),
  clock,
  containerId: 'c1',
  podIp: '127.0.0.1',
  container: {
    name: 'web',
    ports: [{ name: 'closed', containerPort: 1 }],
    env: [
      { name: 'A', value: 'a' },
      { name: 'B', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
    ],
  },
};
const TIMEOUT_MS = 10_000;
const OK = 'HTTP/1.1 200 OK\r\n';
/** A response that ends with this leaves the connection open. */
const OPEN = '…';

/** Starts a server that sends the responses in order, and then repeats the last one. */
async function serve(context: TestContext, ...responses: string[]) {
  const requests: string[] = [];
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy());
    socket.once('data', (request) => {
      const response = responses[requests.length] ?? responses.at(-1) ?? '';
      requests.push(request.toString());
      if (response.endsWith(OPEN)) socket.write(response.slice(0, -1));
      else socket.end(response);
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  context.after(() => server.close());
  return { port: (server.address() as AddressInfo).port, requests };
}

function summary({ ok, isError, isWarning, output }: Outcome): string {
  return `${isError ? 'error' : isWarning ? 'warning' : ok ? 'success' : 'failure'}: ${output}`;
}

const probe = (spec: Parameters<typeof runProbe>[0], timeoutMs = TIMEOUT_MS) =>
  runProbe(spec, { ...target, gates: new FeatureGates() }, timeoutMs).then(summary);
const hook = (spec: Parameters<typeof runHook>[0]) => runHook(spec, target, TIMEOUT_MS).then(summary);

const CHUNKED = `${OK}Transfer-Encoding: chunked\r\n`;
const RESPONSES: [name: string, response: string, expected: RegExp][] = [
  ['bare line feeds', 'HTTP/1.1 200 OK\nA: b\n\nhé', /^success: hé$/],
  ['odd spaces', 'HTTP/1.0  200\r\nMy Name : a\r\n b\r\n\r\nhi', /^success: hi$/],
  [
    'a repeated length that is too small',
    `${OK}${'Content-Length: 2\r\n'.repeat(2)}\r\nhi!${OPEN}`,
    /^success: hi$/,
  ],
  [
    'chunks and a length',
    `${CHUNKED}Content-Length: 9\r\n\r\n1;a\r\nh\r\n1\r\ni\r\n0\r\n\r\n${OPEN}`,
    /^success: hi$/,
  ],
  ['an endless body', `${OK}\r\n${'x'.repeat(20_000)}${OPEN}`, /^success: x{10240}$/],
  ['an endless chunk', `${CHUNKED}\r\nfffff\r\n${'x'.repeat(20_000)}${OPEN}`, /^success: x{10240}$/],
  ['an interim response', `HTTP/1.1 103 Hints\r\n\r\nHTTP/1.1 204 None\r\n\r\n${OPEN}`, /^success: $/],
  ['a truncated body', `${OK}Content-Length: 9\r\n\r\nhi`, /^error: unexpected EOF$/],
  ['a negative chunk size', `${CHUNKED}\r\n-6\r\n`, /^error: invalid byte in chunk length$/],
  ['status 500', 'HTTP/1.1 500 Oops\r\n\r\nsecret', /^failure: HTTP probe failed with statuscode: 500$/],
  ['status 304', 'HTTP/1.1 304 Same\r\n\r\n', /^warning: Probe terminated redirects/],
  [
    'a redirect to another host',
    'HTTP/1.1 302 Go\nLocation: http://127.0.0.2:1/\n\nbye',
    /^warning: .*: bye$/,
  ],
  [
    'a redirect loop',
    'HTTP/1.1 302 Go\nLocation: /a\n\n',
    /^failure: Get "\/a": stopped after 10 redirects$/,
  ],
  ['nothing', '', /^failure: Get "[^"]+": EOF$/],
  ['truncated headers', OK, /^failure: .*broken: unexpected EOF$/],
  ['endless headers', `${OK}A: ${'x'.repeat(2 ** 21)}${OPEN}`, /^failure: .*headers exceeded/],
  ['a text protocol', `-ERR wrong number\r\n${OPEN}`, /^failure: .*malformed HTTP status code "wrong"$/],
  ['a binary protocol', '\0\x06', /^failure: .*broken: malformed HTTP response "\\x00\\x06"$/],
];
for (const [name, response, expected] of RESPONSES)
  test(`an HTTP probe handles a server that sends ${name}`, async (context) => {
    const { port } = await serve(context, response);
    assert.match(await probe({ httpGet: { port } }), expected);
  });

test('a probe fails if the server is silent or refuses the connection', async (context) => {
  const { port } = await serve(context, OPEN);
  for (const scheme of ['HTTP', 'HTTPS'] as const)
    assert.match(await probe({ httpGet: { port, scheme } }, 100), /^failure: .*context deadline exceeded/);
  assert.equal(await probe({ tcpSocket: { port } }), 'success: ');
  const refused = 'dial tcp 127.0.0.1:1: connect: connection refused';
  assert.equal(await probe({ tcpSocket: { port: 'closed' } }), `failure: ${refused}`);
  assert.equal(await probe({ httpGet: { port: 1 } }), `failure: Get "http://127.0.0.1:1/": ${refused}`);
});

test('an HTTP probe sends custom headers, also after a redirect', async (context) => {
  const { port, requests } = await serve(context, 'HTTP/1.1 302 Go\nLocation: /b?c\n\n', 'HTTP/1.1 500\n\n');
  const httpHeaders = ['accept=', 'user-agent=me', 'host=shop', 'x-a=1', 'X-A=2'].map((text) => {
    const [name = '', value = ''] = text.split('=');
    return { name, value };
  });
  assert.match(await probe({ httpGet: { port, httpHeaders } }), /^failure: .*500$/);
  const rest = 'HTTP/1.1\r\nHost: shop\r\nUser-Agent: me\r\nX-A: 1\r\nX-A: 2\r\nConnection: close\r\n\r\n';
  assert.deepEqual(requests, [`GET / ${rest}`, `GET /b?c ${rest}`]);
  const broken = [{ name: 'A', value: 'b\r\nC: d' }];
  assert.match(await probe({ httpGet: { port, httpHeaders: broken } }), /invalid header field value/);
});

test('the path of an HTTP probe is escaped, but not normalized', async (context) => {
  const { port, requests } = await serve(context, `${OK}\r\n`);
  const sent = {
    'a/../b%2Fc?d="e"#f': '/a/../b%2Fc?d="e"',
    '/a b\\é': '/a%20b%5C%C3%A9',
    '/100%?a': '/100%25%3Fa',
    '/a?\n': '/a%3F%0A',
    'http://localhost:1/health': '/health',
  };
  for (const path of Object.keys(sent)) await probe({ httpGet: { port, path } });
  assert.deepEqual(
    requests.map((request) => request.split(' ')[1]),
    Object.values(sent),
  );
});

test('variables are expanded in the command of a probe, but not of a hook', async () => {
  const exec = { command: ['echo', '$(A)', '$(B)', '$(C)'] };
  assert.equal(await probe({ exec }), 'failure: a,,$(C)');
  assert.match(await hook({ exec }), /^failure: .* exited with 1: .*"\$\(A\),\$\(B\),\$\(C\)"$/);
});

test('a probe that cannot run is an error, but one that times out is a failure', async () => {
  assert.match(await probe({ httpGet: { port: 'none' } }), /^error: .*"none"/);
  assert.match(await probe({ tcpSocket: { port: 'none' } }), /^error: .*"none"/);
  assert.match(await probe({ exec: { command: ['missing'] } }), /^error: executable/);
  assert.equal(
    await probe({ exec: { command: ['hang'] } }),
    'failure: command timed out: "hang" timed out after 10s',
  );
});

test('an HTTP hook succeeds with any response, and a TCP hook always fails', async (context) => {
  const { port, requests } = await serve(context, 'HTTP/1.1 404 No\r\nContent-Length: 9\r\n\r\n');
  assert.equal(await hook({ httpGet: { port } }), 'success: ');
  assert.match(requests[0] ?? '', /User-Agent: kube-lifecycle\//);
  assert.match(await hook({ httpGet: { port: 1 } }), /^failure: .*connection refused$/);
  const onHost = await runHook({ httpGet: { port } }, { ...target, podIp: '' }, TIMEOUT_MS);
  assert.match(summary(onHost), /^failure: failed to find networking container/);
  assert.match(await hook({ tcpSocket: { port } }), /^failure: Cannot run handler/);
});

test('only a hook falls back from HTTPS to HTTP, and it omits its credentials', async (context) => {
  const { port, requests } = await serve(context, `${OK}\r\n`);
  const httpGet = {
    port,
    scheme: 'HTTPS',
    httpHeaders: [{ name: 'Authorization', value: 'secret' }],
  } as const;
  assert.match(await probe({ httpGet }), /^failure: .*server gave HTTP response to HTTPS client$/);
  assert.match(await hook({ httpGet }), /^warning: .*retry with HTTP succeeded$/);
  assert.doesNotMatch(requests.join(), /secret/);
});

test('a probe with the protocol HTTP2 needs a server that speaks h2c, and follows its redirects', async (t) => {
  const server = createHttp2Server((request, response) => {
    const { url, authority, headers } = request;
    if (url === '/moved') response.writeHead(302, { location: '/' }).end();
    else if (url === '/broken') response.writeHead(500).end();
    else if (url === '/closed') request.stream.close();
    else if (url !== '/slow') response.end(`${authority} ${String(headers['x-a'])} ${headers['user-agent']}`);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close());
  const httpHeaders = Object.entries({ Host: 'shop', 'X-A': 'b', Connection: 'close' }).map(
    ([name, value]) => ({ name, value }),
  );
  const httpGet = { port: (server.address() as AddressInfo).port, protocol: 'HTTP2', httpHeaders };
  const get = (more: object, timeoutMs?: number) => probe({ httpGet: { ...httpGet, ...more } }, timeoutMs);

  assert.match(await get({ path: '/moved' }), /^success: shop b kube-probe\/1\.\d+$/);
  assert.equal(await get({ path: '/broken' }), 'failure: HTTP probe failed with statuscode: 500');
  assert.match(await get({ path: '/closed' }), /^failure: Get "http:.*": unexpected EOF$/);
  assert.match(await get({ path: '/slow' }, 50), /^failure: .* exceeded while awaiting headers\)$/);
  assert.match(await get({ port: 1 }), /^failure: .*connect: connection refused$/);
  assert.match(await get({ port: (await serve(t, `${OK}\r\n`)).port }), /^failure: Get "http:/);
  assert.match(await get({ protocol: 'HTTP1' }), /^failure: Get "http:/);

  const gates = new FeatureGates(['H2CContainerProbe=false']);
  assert.equal((await runProbe({ httpGet }, { ...target, gates }, TIMEOUT_MS)).ok, false);
});
