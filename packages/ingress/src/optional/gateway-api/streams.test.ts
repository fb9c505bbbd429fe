import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer as createHttpServer, get, type IncomingMessage } from 'node:http';
import {
  connect as connectHttp2,
  createServer as createHttp2Server,
  type ServerHttp2Stream,
} from 'node:http2';
import { createServer as createHttpsServer, get as getSecurely, type RequestOptions } from 'node:https';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, before, suite, test } from 'node:test';
import { connect as connectTls, createServer as createTlsServer } from 'node:tls';
import { seededRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { createAuthority, issueCertificate, type KeyPair } from '@kubelab/pki';
import type { ServedListener } from './core/served-listener.ts';
import type { AddressPort } from '../../core/address-service.ts';
import type { BackendTls, Upstream } from '../../core/routes.ts';
import { IngressServer } from '../../server.ts';
import { nodePorts } from './core/node-ports.ts';
import { GatewayPorts } from './ports.ts';

suite('connections through Gateways', () => {
  let gateways: ServedListener[] = [];
  const services = new Map<string, { ports: AddressPort[] }>();
  let ingress: IngressServer;
  let ports: GatewayPorts;
  let authority: KeyPair;
  let own: KeyPair;
  const closers: (() => void)[] = [];

  const portOf = (server: Server) => (server.address() as AddressInfo).port;
  async function listening<S extends Server>(server: S): Promise<S> {
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    closers.push(() => server.close());
    return server;
  }
  const freePort = async () => {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const port = portOf(server);
    server.close();
    await once(server, 'close');
    return port;
  };
  const to = (port: number, more: Partial<Upstream> = {}) => [
    {
      upstream: { id: `to-${port}`, targets: [{ host: '127.0.0.1', port }], ...more },
      weight: 1,
      requestHeaders: [],
      responseHeaders: [],
    },
  ];
  const listener = (port: number, more: Partial<ServedListener>): ServedListener => ({
    gateway: 'default/gw',
    port,
    isTls: false,
    hostname: '',
    routes: new Map(),
    ...more,
  });
  const serve = (...listeners: ServedListener[]) => {
    gateways = listeners;
    ports.follow();
  };

  before(async () => {
    authority = await createAuthority('test', Date.now());
    const names = { commonName: 'backend', dnsNames: ['backend.test'], usages: ['server'] as const };
    own = await issueCertificate(authority, { ...names, usages: ['server'] }, Date.now());
    const ingressOwn = await issueCertificate(
      authority,
      { commonName: 'ingress', usages: ['server'] },
      Date.now(),
    );
    ingress = new IngressServer({
      flags: { 'node-ip': '127.0.0.1', 'http-port': 0, 'https-port': 0 },
      table: () => ({ hosts: new Map(), anyHost: [], fallback: undefined }),
      certificate: () => undefined,
      defaultCertificate: ingressOwn,
      random: seededRandom(1),
      log: silentLogger,
    });
    ports = new GatewayPorts(ingress, () => nodePorts(gateways, services));
    ingress.add(ports);
    await ingress.start();
  });
  after(async () => {
    serve();
    for (const close of closers) close();
    await ingress.stop();
  });

  test('a TCP listener proxies connections to its backend', async () => {
    const echo = await listening(createServer((socket) => socket.pipe(socket)));
    const port = await freePort();
    const routes = [{ hostname: '', backends: to(portOf(echo)) }];
    serve(listener(port, { stream: { protocol: 'tcp', isTerminated: false, routes } }));
    await eventually('the port answers', async () => {
      const socket = connect(port, '127.0.0.1');
      socket.end('hello');
      const [data] = (await Promise.race([once(socket, 'data'), once(socket, 'close')])) as [unknown];
      return String(data) === 'hello';
    });
  });

  test('a UDP listener forwards datagrams to its backend, and relays the replies to the client', async () => {
    const echo = createSocket('udp4');
    echo.on('message', (data, from) => echo.send(data, from.port, from.address));
    echo.bind(0, '127.0.0.1');
    await once(echo, 'listening');
    closers.push(() => echo.close());
    const port = await freePort();
    const routes = [{ hostname: '', backends: to(echo.address().port) }];
    serve(listener(port, { stream: { protocol: 'udp', isTerminated: false, routes } }));
    const client = createSocket('udp4');
    closers.push(() => client.close());
    const answers: string[] = [];
    client.on('message', (data) => answers.push(data.toString()));
    await eventually('an answer comes back', async () => {
      client.send('hello', port, '127.0.0.1');
      await new Promise((resolve) => setImmediate(resolve));
      return answers.includes('hello');
    });
  });

  test("a TLSRoute's connections are passed through, and other host names on the same port are still served", async () => {
    const backend = await listening(
      createTlsServer({ cert: own.cert, key: own.key }, (socket) => socket.end('from the backend')),
    );
    const routes = [{ hostname: 'backend.test', backends: to(portOf(backend)) }];
    serve(
      listener(443, {
        isTls: true,
        hostname: 'backend.test',
        stream: { protocol: 'tls', isTerminated: false, routes },
      }),
    );
    const nameBehind = async (servername: string) => {
      const port = ingress.ports.https;
      const socket = connectTls({ port, host: '127.0.0.1', servername, rejectUnauthorized: false });
      await once(socket, 'secureConnect');
      const { CN } = socket.getPeerCertificate().subject;
      socket.destroy();
      return CN;
    };
    assert.equal(await nameBehind('backend.test'), 'backend');
    assert.equal(await nameBehind('other.test'), 'ingress');
  });

  const requests = (upstream: ReturnType<typeof to>, protocol: 'http' | 'grpc' = 'http') =>
    listener(80, {
      routes: new Map([
        [
          '',
          [
            {
              ingress: 'default/r',
              path: { type: 'prefix', path: '/' },
              upstream: { id: '', targets: [] },
              options: { protocol, redirectsToTls: false, readTimeoutMs: 5000, bodyBytesMax: 1e6 },
              http: {
                headers: [],
                query: [],
                mirrors: [],
                requestHeaders: [],
                responseHeaders: [],
                backends: upstream,
              },
            },
          ],
        ],
      ]),
    });

  /**
   * A Gateway whose only route leads to a backend that answers with the Gateway's name. `nodePort` is behind
   * its address.
   */
  async function gatewayNamed(name: string, more: Partial<ServedListener> & { port: number }) {
    const backend = await listening(createHttpServer((_request, response) => response.end(name)));
    const nodePort = await freePort();
    services.set(name, { ports: [{ protocol: 'TCP', port: more.port, targetPort: nodePort }] });
    const routes = (requests(to(portOf(backend))).routes.get('') ?? []).map((route) => ({
      ...route,
      options: { ...route.options, clientAuthorities: more.clientAuthorities },
    }));
    return {
      nodePort,
      served: listener(more.port, {
        gateway: name,
        routes: new Map([[more.hostname ?? '', routes]]),
        ...more,
      }),
    };
  }
  const answerOf = (options: RequestOptions, send: typeof getSecurely = getSecurely) =>
    new Promise<string>((resolve) => {
      send({ host: '127.0.0.1', agent: false, rejectUnauthorized: false, ...options }, (response) => {
        void text(response).then((body) =>
          resolve(response.statusCode === 200 ? body : String(response.statusCode)),
        );
      }).on('error', () => resolve('rejected'));
    });

  test('two Gateways route the same path differently on their own ports, and the older one is served on the shared port', async () => {
    const [a, b] = [await gatewayNamed('a', { port: 80 }), await gatewayNamed('b', { port: 80 })];
    serve(a.served, b.served);
    await eventually('the ports are open', async () => (await answerOf({ port: b.nodePort }, get)) === 'b');
    assert.equal(await answerOf({ port: a.nodePort }, get), 'a');
    assert.equal(await answerOf({ port: ingress.ports.http }, get), 'a');
    serve(b.served);
    assert.equal(await answerOf({ port: a.nodePort }, get), 'rejected');
  });

  test("GATEWAY-4 no other Gateway answers for a listener that checks its clients, even if the listener's CA is invalid", async () => {
    const client = await issueCertificate(authority, { commonName: 'ann', usages: ['client'] }, Date.now());
    const https = { port: 443, isTls: true, certificate: own };
    const open = await gatewayNamed('open', https);
    const checked = await gatewayNamed('checked', {
      ...https,
      hostname: 'checked.test',
      clientAuthorities: authority.cert,
    });
    const closed = await gatewayNamed('closed', { ...https, hostname: 'closed.test', isClosed: true });
    serve(open.served, checked.served, closed.served);
    const ask = (port: number, host: string, more: RequestOptions = {}) =>
      answerOf({ port, servername: host, headers: { host }, ...more });
    await eventually('the ports are open', async () => (await ask(open.nodePort, 'checked.test')) === 'open');
    for (const port of [ingress.ports.https, checked.nodePort]) {
      assert.equal(await ask(port, 'checked.test', client), 'checked');
      assert.equal(await ask(port, 'checked.test'), 'rejected');
    }
    for (const port of [ingress.ports.https, closed.nodePort])
      assert.equal(await ask(port, 'closed.test', client), 'rejected');
    assert.equal(await ask(ingress.ports.https, 'other.test'), 'open');
    assert.equal(await ask(ingress.ports.https, 'checked.test', { servername: 'other.test' }), '421');
    assert.equal(await ask(ingress.ports.https, 'closed.test', { servername: 'other.test' }), '404');
    assert.equal(await ask(checked.nodePort, 'other.test'), 'rejected');
  });

  test("a client that connects to a Gateway's IP address, without SNI, gets the listener's certificate", async () => {
    const { served, nodePort } = await gatewayNamed('shop', { port: 443, isTls: true, certificate: own });
    serve(served);
    const checkServerIdentity: RequestOptions['checkServerIdentity'] = (_host, { subject }) =>
      subject.CN === 'backend' ? undefined : new Error('another certificate');
    const options = { port: nodePort, ca: authority.cert, rejectUnauthorized: true, checkServerIdentity };
    await eventually('the Gateway answers', async () => (await answerOf(options)) === 'shop');
  });

  test('gRPC works without TLS on the same port as HTTP/1.1', async () => {
    const backend = createHttp2Server();
    backend.on('stream', (stream: ServerHttp2Stream) => {
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
      stream.end('answer');
    });
    serve(requests(to(portOf(await listening(backend))), 'grpc'));
    const session = connectHttp2(`http://127.0.0.1:${ingress.ports.http}`);
    const call = session.request({ ':method': 'POST', ':path': '/a.B/C', ':authority': 'calls.test' });
    const trailers = once(call, 'trailers') as Promise<[Record<string, string>]>;
    call.end();
    call.resume();
    assert.equal((await trailers)[0]['grpc-status'], '0');
    session.close();
  });

  test('a backend with a BackendTLSPolicy must present a matching certificate', async () => {
    const backend = await listening(
      createHttpsServer({ cert: own.cert, key: own.key }, (_request, response) => response.end('secret')),
    );
    const statusWith = async (tls: BackendTls) => {
      serve(requests(to(portOf(backend), { tls })));
      const call = get({ port: ingress.ports.http, host: '127.0.0.1', agent: false });
      const [response] = (await once(call, 'response')) as [IncomingMessage];
      response.resume();
      return response.statusCode;
    };
    const authorities = authority.cert;
    assert.equal(await statusWith({ hostname: 'backend.test', names: [], authorities }), 200);
    assert.equal(await statusWith({ hostname: 'other.test', names: [], authorities }), 502);
    assert.equal(await statusWith({ hostname: 'other.test', names: ['backend.test'], authorities }), 200);
    assert.equal(await statusWith({ hostname: 'backend.test', names: [], authorities: undefined }), 502);
  });
});
