import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { createServer, get, request as httpRequest, type IncomingMessage, type Server } from 'node:http';
import {
  connect as connectHttp2,
  constants,
  createServer as createHttp2Server,
  type ServerHttp2Stream,
} from 'node:http2';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text as textOf } from 'node:stream/consumers';
import { after, before, suite, test } from 'node:test';
import { createSecureContext } from 'node:tls';
import { seededRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { createAuthority, issueCertificate, type KeyPair } from '@kubelab/pki';
import { CLOSED } from './core/access.ts';
import type { HttpRules, Route, RouteOptions, RouteTable, Target } from './core/routes.ts';
import { nodePorts } from './optional/gateway-api/core/node-ports.ts';
import type { ServedListener } from './optional/gateway-api/core/served-listener.ts';
import { GatewayPorts } from './optional/gateway-api/ports.ts';
import { IngressServer } from './server.ts';

const options: RouteOptions = {
  protocol: 'http',
  redirectsToTls: false,
  readTimeoutMs: 5000,
  bodyBytesMax: 1000,
};
const dead: Target = { host: '127.0.0.1', port: 1 };

suite('ingress server', () => {
  let table: RouteTable = { hosts: new Map(), anyHost: [], fallback: undefined };
  const routes: Record<string, { targets: readonly Target[]; options?: Partial<RouteOptions> }> = {};
  const publish = () => {
    const hosts = Object.entries(routes).map(([host, { targets, options: own }]): [string, Route[]] => [
      host,
      [
        {
          ingress: host,
          path: { type: 'prefix', path: '/' },
          upstream: { id: host, targets },
          options: { ...options, ...own },
        },
      ],
    ]);
    table = { hosts: new Map(hosts), anyHost: [], fallback: undefined };
  };
  let ingress: IngressServer;
  const closers: (() => unknown)[] = [];

  async function backend(name: string): Promise<Target & { server: Server }> {
    const server = createServer({ maxHeaderSize: 2 ** 20 }, (request, response) => {
      let length = 0;
      request.on('data', (data: Buffer) => (length += data.length));
      request.on('end', () =>
        response.end(JSON.stringify({ name, length, url: request.url, headers: request.headers })),
      );
    });
    server.on('upgrade', (_request, socket) => {
      socket.write('HTTP/1.1 101 Switching Protocols\r\nupgrade: echo\r\nconnection: upgrade\r\n\r\n');
      socket.pipe(socket);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    closers.push(
      () => server.closeAllConnections(),
      () => server.close(),
    );
    return { server, host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  }
  const answer = async (response: IncomingMessage) => {
    let text = '';
    for await (const piece of response) text += String(piece);
    return { code: response.statusCode, headers: response.headers, text };
  };
  const ask = (host: string, path = '/', body = '', headers: Record<string, string> = {}) =>
    new Promise<Awaited<ReturnType<typeof answer>>>((resolve, reject) => {
      const call = httpRequest(
        {
          host: '127.0.0.1',
          port: ingress.ports.http,
          path,
          method: body === '' ? 'GET' : 'POST',
          headers: { host, ...headers },
        },
        (response) => void answer(response).then(resolve, reject),
      );
      call.once('error', reject);
      call.end(body);
    });

  let gateways: readonly ServedListener[] = [];
  /** Serves a Gateway route for `host`. The fields of `http` override the route's defaults. */
  const serveRoute = (host: string, http: Partial<HttpRules>) => {
    const none = {
      headers: [],
      query: [],
      backends: [],
      requestHeaders: [],
      responseHeaders: [],
      mirrors: [],
    };
    const options = {
      protocol: 'http',
      redirectsToTls: false,
      readTimeoutMs: 5000,
      bodyBytesMax: 1e6,
    } as const;
    const path = { type: 'prefix', path: '/' } as const;
    const route = {
      ingress: 'default/r',
      path,
      upstream: { id: '', targets: [] },
      options,
      http: { ...none, ...http },
    };
    const listener = { gateway: 'default/gw', port: 80, isTls: false, hostname: '' };
    gateways = [{ ...listener, routes: new Map([[host, [route]]]) }];
  };
  const backendOf = (id: string, targets: Target[]) => ({
    upstream: { id, targets },
    weight: 1,
    requestHeaders: [],
    responseHeaders: [],
  });

  let authority: KeyPair;
  let own: KeyPair;
  before(async () => {
    authority = await createAuthority('test', Date.now());
    own = await issueCertificate(
      authority,
      { commonName: 'shop', dnsNames: ['shop.test'], usages: ['server'] },
      Date.now(),
    );
    const other = await issueCertificate(authority, { commonName: 'any', usages: ['server'] }, Date.now());
    ingress = new IngressServer({
      flags: { 'node-ip': '127.0.0.1', 'http-port': 0, 'https-port': 0 },
      table: () => table,
      publishedPorts: { plain: 6080, tls: 6043 },
      certificate: (host, ca) => (host === 'shop.test' ? createSecureContext({ ...own, ca }) : undefined),
      defaultCertificate: other,
      random: seededRandom(1),
      log: silentLogger,
    });
    ingress.add(new GatewayPorts(ingress, () => nodePorts(gateways, new Map())));
    await ingress.start();
  });
  after(async () => {
    for (const close of closers) close();
    await ingress.stop();
  });

  test('a route with basic auth forwards only requests with the right password', async () => {
    const basic = { realm: 'staff', users: new Map([['ann', '{PLAIN}secret']]) };
    routes['guarded.test'] = {
      targets: [await backend('guarded')],
      options: { access: { basic, rates: [], unlimited: [] } },
    };
    publish();
    const askWith = (password: string) =>
      ask('guarded.test', '/', '', { authorization: `Basic ${btoa(`ann:${password}`)}` });
    const [wrong, right] = [await askWith('guess'), await askWith('secret')];
    assert.deepEqual(
      [wrong.code, wrong.headers['www-authenticate'], right.code],
      [401, 'Basic realm="staff"', 200],
    );
  });

  test('a request reaches its backend intact, with X-Forwarded headers', async () => {
    const web = await backend('web');
    routes['web.test'] = { targets: [web] };
    publish();
    const { code, text } = await ask('web.test', '/a?b=c', 'hello');
    const seen = JSON.parse(text) as { length: number; url: string; headers: Record<string, string> };
    assert.equal(code, 200);
    assert.deepEqual([seen.length, seen.url], [5, '/a?b=c']);
    assert.equal(seen.headers.host, 'web.test');
    assert.equal(seen.headers['x-forwarded-proto'], 'http');
    assert.equal((await ask('nobody.test')).code, 404);
    assert.equal((await ask('web.test', '/', 'x'.repeat(2000))).code, 413);
  });

  test('a request is retried on another endpoint if one is down, even if it has a body', async () => {
    routes['half.test'] = { targets: [dead, await backend('alive')] };
    routes['gone.test'] = { targets: [dead] };
    routes['empty.test'] = { targets: [] };
    publish();
    for (let i = 0; i < 4; i++)
      assert.match((await ask('half.test', '/', 'data')).text, /"alive","length":4/);
    assert.equal((await ask('gone.test')).code, 502);
    assert.equal((await ask('empty.test')).code, 503);
  });

  test('an affinity cookie pins a client to its pod', async () => {
    const pods = [await backend('a'), await backend('b'), await backend('c')];
    routes['sticky.test'] = { targets: pods, options: { affinity: { cookie: 'stay', attributes: [] } } };
    publish();
    const first = await ask('sticky.test');
    const cookie = first.headers['set-cookie']?.[0]?.split(';')[0] ?? '';
    const name = (text: string) => (JSON.parse(text) as { name: string }).name;
    for (let i = 0; i < 5; i++) {
      const next = await ask('sticky.test', '/', '', { cookie });
      assert.equal(name(next.text), name(first.text));
    }
  });

  test('a protocol upgrade connects the client to the backend', async () => {
    routes['ws.test'] = { targets: [await backend('ws')] };
    publish();
    const echoed = await new Promise<string>((resolve, reject) => {
      const call = get({
        host: '127.0.0.1',
        port: ingress.ports.http,
        headers: { host: 'ws.test', connection: 'upgrade', upgrade: 'echo' },
      });
      call.once('upgrade', (_response, socket) => {
        socket.once('data', (data) => {
          socket.destroy();
          resolve(String(data));
        });
        socket.write('ping');
      });
      call.once('error', reject);
    });
    assert.equal(echoed, 'ping');
  });

  test('an Upgrade request without credentials gets 401 on a route that requires basic auth', async () => {
    const access = { rates: [], unlimited: [], basic: { realm: 'staff', users: new Map() } };
    routes['closed.test'] = { targets: [await backend('ws')], options: { access } };
    publish();
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      const headers = { host: 'closed.test', connection: 'upgrade', upgrade: 'echo' };
      const call = get({ host: '127.0.0.1', port: ingress.ports.http, headers });
      call.once('response', resolve);
      call.once('upgrade', () => reject(new Error('it was let in')));
      call.once('error', reject);
    });
    answer.resume();
    assert.deepEqual([answer.statusCode, answer.headers['www-authenticate']], [401, 'Basic realm="staff"']);
  });

  test('a Gateway route rewrites the headers and path, and sends a copy of the body to its mirror', async () => {
    const copies: string[] = [];
    const mirror = createServer((request, response) => {
      request.on('data', (data) => copies.push(String(data)));
      request.on('end', () => response.end());
    });
    await new Promise<void>((up) => mirror.listen(0, '127.0.0.1', up));
    closers.push(() => mirror.close());
    const { port } = mirror.address() as AddressInfo;
    serveRoute('gw.test', {
      backends: [backendOf('web', [await backend('web')])],
      requestHeaders: [{ action: 'set', name: 'x-team', value: 'shop' }],
      responseHeaders: [{ action: 'add', name: 'x-by', value: 'gateway' }],
      rewrite: { hostname: 'inner.test', path: { type: 'prefix', path: '/v2' } },
      mirrors: [{ upstream: { id: 'copy', targets: [{ host: '127.0.0.1', port }] }, share: 1 }],
    });
    const { headers, text } = await ask('gw.test', '/cart?x=1', 'hello');
    const seen = JSON.parse(text) as { length: number; url: string; headers: Record<string, string> };
    assert.deepEqual([seen.length, seen.url, seen.headers.host], [5, '/v2/cart?x=1', 'inner.test']);
    assert.deepEqual([seen.headers['x-team'], headers['x-by']], ['shop', 'gateway']);
    await eventually('the copy arrives', () => Promise.resolve(copies.join('') === 'hello'));
  });

  test("a Gateway's route returns 500 without a valid backend, 503 without an endpoint, and 504 on timeout", async () => {
    const silent = createServer(() => undefined);
    await new Promise<void>((up) => silent.listen(0, '127.0.0.1', up));
    closers.push(
      () => silent.closeAllConnections(),
      () => silent.close(),
    );
    const late = [{ host: '127.0.0.1', port: (silent.address() as AddressInfo).port }];
    const cases: readonly (readonly [number, Partial<HttpRules>])[] = [
      [500, {}],
      [500, { backends: [{ ...backendOf('', []), upstream: undefined }] }],
      [503, { backends: [backendOf('web', [])] }],
      [504, { backends: [backendOf('late', late)], requestTimeoutMs: 50 }],
    ];
    for (const [code, http] of cases) {
      serveRoute('gw.test', http);
      assert.equal((await ask('gw.test')).code, code);
    }
    routes['late.test'] = { targets: late, options: { readTimeoutMs: 50 } };
    publish();
    assert.equal((await ask('late.test')).code, 504);
  });

  test("HTTPS uses the host's certificate, and plain HTTP can be redirected to it", async () => {
    routes['shop.test'] = { targets: [await backend('shop')], options: { redirectsToTls: true } };
    publish();
    const redirected = await ask('shop.test', '/cart?x=1');
    assert.deepEqual([redirected.code, redirected.headers.location], [308, 'https://shop.test/cart?x=1']);
    assert.equal(redirected.text, '308 Permanent Redirect: https://shop.test/cart?x=1\n');
    const forwarded = await ask('shop.test:6080', '/');
    assert.equal(forwarded.headers.location, 'https://shop.test:6043/');
    const secure = await new Promise<Awaited<ReturnType<typeof answer>>>((resolve, reject) => {
      httpsRequest(
        {
          host: '127.0.0.1',
          port: ingress.ports.https,
          servername: 'shop.test',
          headers: { host: 'shop.test' },
          ca: authority.cert,
        },
        (response) => void answer(response).then(resolve, reject),
      )
        .once('error', reject)
        .end();
    });
    assert.equal(secure.code, 200);
    assert.match(secure.text, /"x-forwarded-proto":"https"/);
  });

  test('gRPC calls are forwarded with their trailers', async () => {
    const server = createHttp2Server();
    server.on('stream', (stream: ServerHttp2Stream) => {
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
      stream.pipe(stream);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    closers.push(() => server.close());
    const { port } = server.address() as AddressInfo;
    routes['grpc.test'] = { targets: [{ host: '127.0.0.1', port }], options: { protocol: 'grpc' } };
    publish();
    const session = connectHttp2(`https://127.0.0.1:${ingress.ports.https}`, { rejectUnauthorized: false });
    const call = session.request({ ':method': 'POST', ':path': '/a.B/C', ':authority': 'grpc.test' });
    const trailers = new Promise<Record<string, unknown>>((resolve) => call.once('trailers', resolve));
    call.end('message');
    let text = '';
    for await (const piece of call) text += String(piece);
    assert.equal(text, 'message');
    assert.equal((await trailers)['grpc-status'], '0');
    session.close();
  });

  /** Sends one request on a new connection. */
  const send = (given: RequestOptions & { readonly isTls?: boolean }, body?: string) =>
    new Promise<Awaited<ReturnType<typeof answer>>>((resolve, reject) => {
      const { isTls = false, ...rest } = given;
      const port = isTls ? ingress.ports.https : ingress.ports.http;
      const place = { host: '127.0.0.1', port, agent: false, rejectUnauthorized: false, ...rest };
      (isTls ? httpsRequest : httpRequest)(place, (response) => void answer(response).then(resolve, reject))
        .once('error', reject)
        .end(body);
    });
  const lengthIn = (text: string) => (JSON.parse(text) as { length: number }).length;

  test('FORWARD-1 request bodies reach the backend correctly framed, for any method and client framing', async () => {
    const web = await backend('web');
    routes['body.test'] = { targets: [web] };
    publish();
    serveRoute('filtered.test', {
      backends: [backendOf('web', [web])],
      requestHeaders: [{ action: 'remove', name: 'content-length', value: '' }],
    });
    const framings = [
      { 'transfer-encoding': 'chunked' },
      { 'content-length': '5', connection: 'content-length' },
      { 'content-length': '5', host: 'filtered.test' },
      { 'content-length': '5', connection: 'upgrade, http2-settings', upgrade: 'h2c' },
      { 'content-length': '5', connection: 'upgrade', upgrade: 'echo' },
    ];
    const session = connectHttp2(`http://127.0.0.1:${ingress.ports.http}`);
    closers.push(() => session.destroy());
    for (const method of ['GET', 'DELETE', 'OPTIONS', 'POST']) {
      for (const framing of framings)
        for (const isTls of [false, true]) {
          const { text } = await send(
            {
              method,
              isTls,
              headers: { host: 'body.test', ...framing, ...(isTls ? { host: 'body.test' } : {}) },
            },
            'hello',
          );
          assert.equal(lengthIn(text), 5, `${method} ${JSON.stringify(framing)}`);
        }
      const call = session.request({ ':method': method, ':authority': 'body.test' }, { endStream: false });
      assert.equal(lengthIn(await textOf(call.end('hello'))), 5, `${method} by HTTP/2`);
    }
    const chunked = { host: 'body.test', 'transfer-encoding': 'chunked' };
    assert.equal((await send({ method: 'POST', headers: chunked }, 'x'.repeat(2000))).code, 413);
  });

  test('access control and redirects apply to upgrade requests, and the backend may decline the upgrade', async () => {
    const plain = createServer((_, response) => response.write('no ', () => response.end('switch')));
    await once(plain.listen(0, '127.0.0.1'), 'listening');
    closers.push(
      () => plain.closeAllConnections(),
      () => plain.close(),
    );
    const targets = [await backend('ws')];
    routes['plain.test'] = { targets: [{ host: '127.0.0.1', port: (plain.address() as AddressInfo).port }] };
    routes['shut.test'] = { targets, options: { access: CLOSED } };
    routes['secure.test'] = { targets, options: { redirectsToTls: true } };
    routes['ws.test'] = { targets };
    publish();
    const wish = (host: string, upgrade = 'echo') =>
      send({ headers: { host, connection: 'upgrade', upgrade } });
    assert.equal((await wish('plain.test')).text, 'no switch');
    const answers = [
      await wish('shut.test'),
      await ask('shut.test.'),
      await wish('secure.test'),
      await wish('ws.test', 'h2c'),
    ];
    assert.deepEqual(
      answers.map(({ code }) => code),
      [503, 503, 308, 200],
    );
    assert.match((await ask('ws.test', 'http://ws.test/a?b')).text, /"url":"\/a\?b"/);
  });

  test('headers may be up to 1 MiB, and uploads have no time limit', async () => {
    routes['large.test'] = { targets: [await backend('web')] };
    publish();
    const limits = new Set<string>();
    const note = (message: unknown) => {
      const { server, request } = message as { server: Server; request: IncomingMessage };
      if (request.headers['x-real-ip'] === undefined)
        limits.add(`${server.requestTimeout} ${server.headersTimeout}`);
    };
    subscribe('http.server.request.start', note);
    for (const isTls of [false, true]) {
      const withCookie = (bytes: number) =>
        send({ isTls, headers: { host: 'large.test', cookie: 'c'.repeat(bytes) } });
      assert.equal((await withCookie(500_000)).code, 200);
      assert.equal((await withCookie(2 ** 20)).code, 431);
    }
    unsubscribe('http.server.request.start', note);
    assert.deepEqual([...limits], ['0 60000']);
    const session = connectHttp2(`http://127.0.0.1:${ingress.ports.http}`, {
      maxSendHeaderBlockLength: 2 ** 20,
    });
    closers.push(() => session.destroy());
    const cookie = ['a', 'b'].map((name) => `${name}=${'c'.repeat(60_000)}`);
    const seen = await textOf(session.request({ ':authority': 'large.test', cookie }));
    assert.ok(seen.includes(cookie.join('; ')), 'by HTTP/2');
  });

  test('GATEWAY-3 only a client with a certificate from the configured CA is served', async () => {
    const clients = await createAuthority('clients', Date.now());
    const issue = (by: KeyPair) =>
      issueCertificate(by, { commonName: 'ann', usages: ['client'] }, Date.now());
    const [ann, stranger] = [await issue(clients), await issue(authority)];
    const clientAuthorities = clients.cert;
    routes['open.test'] = { targets: [await backend('open')] };
    publish();
    // One host is named by the listener, and the other only by its route.
    for (const host of ['shop.test', 'default.test']) {
      serveRoute(host, { backends: [backendOf('web', [await backend('web')])] });
      gateways = gateways.map((each) => ({
        ...each,
        port: 443,
        isTls: true,
        hostname: host === 'shop.test' ? host : '',
        certificate: own,
        clientAuthorities,
        routes: new Map([
          [
            host,
            (each.routes.get(host) ?? []).map((route) => ({
              ...route,
              options: { ...options, clientAuthorities },
            })),
          ],
        ]),
      }));
      const code = (more: RequestOptions) =>
        send({ isTls: true, servername: host, headers: { host }, ...more }).then(
          (found) => found.code,
          () => 'refused',
        );
      assert.deepEqual([await code(ann), await code(stranger), await code({})], [200, 'refused', 'refused']);
      assert.equal(await code({ servername: 'open.test' }), 421, 'a handshake for another host');
      assert.equal(await code({ servername: 'open.test', headers: { host: 'open.test' } }), 200);
    }
    gateways = [];
  });

  test('a gRPC call without a route gets UNIMPLEMENTED, and one without an endpoint UNAVAILABLE', async (t) => {
    serveRoute('empty.test', { backends: [backendOf('none', [])] });
    const session = connectHttp2(`http://127.0.0.1:${ingress.ports.http}`);
    t.after(() => session.close());
    const call = (host: string) =>
      new Promise((resolve) => {
        const stream = session.request({
          ':method': 'POST',
          ':authority': host,
          'content-type': 'application/grpc',
        });
        stream.once('response', (headers, flags) =>
          resolve([
            headers[':status'],
            headers['grpc-status'],
            (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0,
          ]),
        );
        stream.resume().end('message');
      });
    assert.deepEqual(await call('unknown.test'), [200, '12', true]);
    assert.deepEqual(await call('empty.test'), [200, '14', true]);
  });

  test("a backend's gRPC status is forwarded unchanged, and a dead backend results in UNAVAILABLE", async () => {
    const server = createHttp2Server();
    server.on('stream', (stream: ServerHttp2Stream, headers) => {
      stream.on('error', () => undefined);
      const head = { ':status': 200, 'content-type': 'application/grpc' };
      if (headers[':path'] === '/refused')
        stream.respond({ ...head, 'grpc-status': '5' }, { endStream: true });
      else if (headers[':path'] === '/reset') stream.close(constants.NGHTTP2_CANCEL);
      else {
        stream.respond(head);
        stream.write('one', () => stream.destroy(new Error('gone')));
      }
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    closers.push(() => server.close());
    const { port } = server.address() as AddressInfo;
    routes['grpc.test'] = { targets: [{ host: '127.0.0.1', port }], options: { protocol: 'grpc' } };
    routes['gone.test'] = { targets: [dead], options: { protocol: 'grpc' } };
    publish();
    for (const url of [
      `http://127.0.0.1:${ingress.ports.http}`,
      `https://127.0.0.1:${ingress.ports.https}`,
    ]) {
      const session = connectHttp2(url, { rejectUnauthorized: false });
      closers.push(() => session.destroy());
      const statusOf = (host: string, path: string) =>
        new Promise<string>((resolve, reject) => {
          const call = session.request({
            ':method': 'POST',
            ':path': path,
            ':authority': host,
            'content-type': 'application/grpc',
          });
          call.once('response', (head, flags) => {
            if ((flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0)
              resolve(`headers ${String(head['grpc-status'])}`);
          });
          call.once('trailers', (trailers) => resolve(`trailers ${String(trailers['grpc-status'])}`));
          call
            .once('error', reject)
            .once('close', () => resolve('none'))
            .resume()
            .end('message');
        });
      assert.equal(await statusOf('grpc.test', '/refused'), 'headers 5');
      assert.equal(await statusOf('grpc.test', '/reset'), 'headers 14');
      assert.equal(await statusOf('grpc.test', '/broken'), 'trailers 14');
      assert.equal(await statusOf('gone.test', '/any'), 'headers 14');
    }
  });

  test('no request is lost when routes and endpoints change under load', async () => {
    const pods = [await backend('one'), await backend('two'), await backend('three')];
    const done = new AbortController();
    let count = 0;
    const client = async () => {
      while (!done.signal.aborted) {
        const { code } = await ask('load.test');
        assert.equal(code, 200);
        count++;
      }
    };
    routes['load.test'] = { targets: pods };
    publish();
    const clients = Promise.all(Array.from({ length: 8 }, client));
    for (let i = 0; i < 60; i++) {
      routes['load.test'] = { targets: pods.filter((_, index) => index !== i % 3) };
      publish();
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
    done.abort();
    await clients;
    assert.ok(count > 50, `${count} requests`);
  });
});
