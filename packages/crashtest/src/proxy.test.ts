import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { connect } from 'node:http2';
import { createServer, request, type RequestOptions } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { protobufOf, protobufWatchFrame } from '@kubelab/api/server';
import { listen } from '@kubelab/component-base';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { parseRequest, permitsStaleList, preconditionOf } from './core/wire.ts';
import { type Interceptor, startProxy } from './proxy.ts';

const PODS = '/api/v1/namespaces/default/pods';
type Serve = (incoming: IncomingMessage, outgoing: ServerResponse) => void;

/** Starts a proxy in front of a fake server whose responses come from `serve`. */
async function proxied(t: TestContext, serve: Serve, interceptor: Partial<Interceptor> = {}) {
  const authority = await createAuthority('test', Date.now());
  const pair = await issueCertificate(
    authority,
    { commonName: 'api', ipAddresses: ['127.0.0.1'], usages: ['server'] },
    Date.now(),
  );
  const server = createServer(pair, serve);
  await listen(server, { host: '127.0.0.1', port: 0 });
  const proxy = await startProxy(
    {
      servers: [`https://127.0.0.1:${(server.address() as AddressInfo).port}`],
      ca: authority.cert,
      userAgent: '',
    },
    {
      onRequest: () => undefined,
      onWrite: (_request, _body, forward) => forward().then(() => true),
      onEvents: () => Promise.resolve('deliver'),
      ...interceptor,
    },
  );
  t.after(async () => {
    await proxy[Symbol.asyncDispose]();
    server.close().closeAllConnections();
  });
  type Fields = Record<string, string>;
  const { clusters, users } = JSON.parse(proxy.kubeconfig) as {
    clusters: [{ cluster: Fields }];
    users: [{ user: Fields }];
  };
  const [{ cluster }, { user }] = [clusters[0], users[0]];
  const [ca, cert, key] = [
    cluster['certificate-authority-data'],
    user['client-certificate-data'],
    user['client-key-data'],
  ].map((data = '') => Buffer.from(data, 'base64'));
  const url = cluster.server ?? '';
  const open = (path: string, options: RequestOptions = { cert, key }) =>
    request(url + path, { ca, agent: false, ...options });
  const send = async (path: string, options?: RequestOptions) =>
    ((await once(open(path, options).end(), 'response')) as [IncomingMessage])[0];
  return { server, url, tls: { ca, cert, key }, token: user.token, open, send };
}

test('INTERCEPT-1 the proxy listens on loopback and requires its own token or certificate', async (t) => {
  const seen: unknown[] = [];
  const { url, send, token } = await proxied(t, ({ headers }, outgoing) => {
    seen.push(headers.authorization);
    outgoing.end();
  });
  const stranger = await issueCertificate(
    await createAuthority('other', Date.now()),
    { commonName: 'operator', usages: ['client'] },
    Date.now(),
  );
  const codes = [];
  for (const options of [
    {},
    stranger,
    { headers: { authorization: 'Bearer x' } },
    { headers: { authorization: `Bearer ${token}` } },
    undefined,
  ])
    codes.push((await send(PODS, options)).statusCode);
  assert.match(url, /^https:\/\/127\.0\.0\.1:/);
  assert.deepEqual(codes, [401, 401, 401, 200, 200]);
  assert.deepEqual(seen, [undefined, undefined]);
});

test('an HTTP/2 write is forwarded unchanged, and reaches the server even if the proxy drops its response', async (t) => {
  const bodies: Buffer[] = [];
  const serve: Serve = (incoming, outgoing) =>
    void buffer(incoming).then((body) => outgoing.writeHead(201).end(bodies[bodies.push(body) - 1]));
  const { url, tls, send } = await proxied(t, serve, {
    onWrite: (_request, _body, forward) => forward().then(() => bodies.length === 1),
  });
  const session = connect(url, tls).on('error', () => undefined);
  t.after(() => session.destroy());
  const bytes = Buffer.of(0x6b, 0x38, 0x73, 0, 0xff);
  const post = () => buffer(session.request({ ':method': 'POST', ':path': PODS }).end(bytes));
  assert.deepEqual(await post(), bytes);
  await assert.rejects(post());
  await assert.rejects(send(PODS, { ...tls, method: 'POST' }));
  assert.equal(bodies.length, 3);
});

test('repeated headers are not merged in HTTP/1.1, HTTP/2 or upgrade requests, or in responses', async (t) => {
  const seen: unknown[] = [];
  const note = ({ headersDistinct }: IncomingMessage) => seen.push(headersDistinct['impersonate-group']);
  const { server, url, tls, send, open } = await proxied(t, (incoming, outgoing) => {
    note(incoming);
    outgoing.setHeader('warning', ['299 - "a"', '299 - "b"']).end();
  });
  server.on('upgrade', (incoming: IncomingMessage, socket: Socket) => {
    note(incoming);
    socket.end('HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: SPDY/3.1\r\n\r\n');
  });
  const groups = ['g1', 'cn=g2, ou=x'];
  const headers = { 'impersonate-group': groups };
  assert.equal((await send(PODS, { ...tls, headers })).headersDistinct.warning?.length, 2);
  const session = connect(url, tls).on('error', () => undefined);
  t.after(() => session.destroy());
  await buffer(session.request({ ':path': PODS, ...headers }));
  const upgrade = { ...headers, connection: 'Upgrade', upgrade: 'SPDY/3.1' };
  const [, socket] = (await once(open(PODS, { ...tls, headers: upgrade }).end(), 'upgrade')) as [
    unknown,
    Socket,
  ];
  socket.destroy();
  assert.deepEqual(seen, [groups, groups, groups]);
});

test('INTERCEPT-2 a watch that the proxy expires gets only complete events before 410 Gone, in JSON and in protobuf', async (t) => {
  const forms = [
    ['application/json', Buffer.from('{"type":"ADDED","object":{}}\n')],
    ['application/vnd.kubernetes.protobuf;stream=watch', protobufWatchFrame('ADDED', Buffer.from('a\nb'))],
  ] as const;
  for (const [type, frame] of forms) {
    let [batches, more] = [0, () => undefined as unknown];
    const serve: Serve = (_incoming, outgoing) => {
      outgoing.writeHead(200, { 'content-type': type }).write(Buffer.concat([frame, frame.subarray(0, 6)]));
      more = () => outgoing.write(frame.subarray(6));
    };
    const onEvents: Interceptor['onEvents'] = (_request, isStart) => {
      if (!isStart && ++batches === 1) more();
      return Promise.resolve(batches > 1 ? 'expire' : 'deliver');
    };
    const received = await buffer(await (await proxied(t, serve, { onEvents })).send(`${PODS}?watch=1`));
    assert.deepEqual(received.subarray(0, frame.length), frame);
    const rest = received.subarray(frame.length);
    assert.match(rest.toString(), /ERROR[^]*Expired/);
    if (type === 'application/json')
      assert.equal((JSON.parse(rest.toString()) as { object: { code: number } }).object.code, 410);
    else assert.equal(rest.readUInt32BE(0), rest.length - 4);
  }
});

test('a streaming list keeps its query, its initial events and the bookmark that ends them', async (t) => {
  const path = `${PODS}?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true`;
  const end = { metadata: { annotations: { 'k8s.io/initial-events-end': 'true' } } };
  const events = [
    { type: 'ADDED', object: { metadata: { name: 'web' } } },
    { type: 'BOOKMARK', object: end },
  ]
    .map((event) => `${JSON.stringify(event)}\n`)
    .join('');
  const seen: unknown[] = [];
  const { send } = await proxied(t, ({ url }, outgoing) => {
    seen.push(url);
    outgoing.end(events);
  });
  assert.equal(await text(await send(path)), events);
  assert.deepEqual(seen, [path]);
});

test('the proxy can split a chunk of several watch events and deliver them one at a time', async (t) => {
  const serve: Serve = (_incoming, outgoing) => outgoing.write('{"n":1}\n{"n":2}\n{"n":3}\n');
  const deliveries = ['deliver', 'deliver-one', 'deliver-one', 'expire'] as const;
  let count = 0;
  const onEvents = () => Promise.resolve(deliveries[count++] ?? 'deliver');
  const received = await buffer(await (await proxied(t, serve, { onEvents })).send(`${PODS}?watch=1`));
  assert.match(received.toString(), /^{"n":1}\n{"n":2}\n{"type":"ERROR"/);
});

test('the proxy forwards the response headers of an idle watch, and passes upgraded connections through', async (t) => {
  const { server, send, open, tls } = await proxied(t, (_incoming, outgoing) => outgoing.flushHeaders());
  assert.equal((await send(`${PODS}?watch=true`)).on('error', () => undefined).statusCode, 200);
  server.on('upgrade', (_incoming, socket: Socket) => {
    socket.write('HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: SPDY/3.1\r\n\r\n');
    socket.once('data', (data) => socket.end(data));
  });
  const call = open(`${PODS}/web/exec`, { ...tls, headers: { connection: 'Upgrade', upgrade: 'SPDY/3.1' } });
  const [, socket] = (await once(call.end(), 'upgrade')) as [unknown, Socket];
  socket.write('ping');
  assert.equal(await text(socket), 'ping');
});

test('FAULT-1 a stale response may be injected only for a list with resourceVersion=0', () => {
  const permits = (query: string) => permitsStaleList(parseRequest('GET', `${PODS}?${query}`));
  assert.ok(permits('limit=500&resourceVersion=0'));
  for (const query of [
    '',
    'resourceVersion=7',
    'resourceVersion=0&watch=true',
    'watch=true&sendInitialEvents=true',
  ])
    assert.ok(!permits(query), query);
});

test('FAULT-2 a conflict may be injected only for a write that has a resourceVersion precondition', () => {
  const of = (method: string, body: object) =>
    preconditionOf(
      parseRequest(method, `${PODS}/web`),
      Buffer.isBuffer(body) ? body : Buffer.from(JSON.stringify(body)),
    );
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { resourceVersion: '7' } };
  assert.equal(of('PUT', pod), '7');
  assert.equal(of('PUT', protobufOf(pod) ?? {}), '7');
  assert.equal(of('PATCH', [{ op: 'replace', path: '/metadata/resourceVersion', value: '7' }]), '7');
  assert.equal(of('DELETE', { preconditions: { resourceVersion: '7' } }), '7');
  assert.equal(of('PUT', protobufOf({ ...pod, metadata: { name: 'web' } }) ?? {}), undefined);
  assert.equal(of('PATCH', { spec: {} }), undefined);
});
