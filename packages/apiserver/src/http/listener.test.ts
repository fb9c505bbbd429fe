import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http2';
import { get } from 'node:https';
import { createInterface } from 'node:readline';
import { buffer, text } from 'node:stream/consumers';
import { after, before } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { createGunzip, gunzipSync } from 'node:zlib';
import { realClock, silentLogger } from '@kubelab/component-base';
import { eventually, longTest, test } from '@kubelab/component-base/testing';
import { createAuthority, issueCertificate, type KeyPair } from '@kubelab/pki';
import { WebSocket } from 'ws';
import { Harness } from '../testing/harness.ts';
import { RestListener } from './listener.ts';
import { upgradeHandler } from './upgrade.ts';

const CM = '/api/v1/namespaces/default/configmaps';
let ca: KeyPair;
let admin: KeyPair;
let api: Harness;
let listener: RestListener;
let port: number;

before(async () => {
  ca = await createAuthority('ca', Date.now());
  const made = (commonName: string, usage: 'server' | 'client') =>
    issueCertificate(
      ca,
      {
        commonName,
        organizations: ['system:masters'],
        usages: [usage],
        dnsNames: ['localhost'],
        ipAddresses: ['127.0.0.1'],
      },
      Date.now(),
    );
  admin = await made('admin', 'client');
  api = await Harness.start();
  const { cert, key } = await made('server', 'server');
  listener = new RestListener({
    pipeline: api.server.pipeline,
    clock: realClock,
    log: silentLogger,
    tls: { cert, key, clientCa: ca.cert },
    upgrade: upgradeHandler(api.server),
  });
  port = await listener.listen('127.0.0.1', 0);
});
after(async () => {
  await listener.close();
  await api.stop();
});

test('a WebSocket watch sends one message per event, and invalid requests get the usual error', async () => {
  const tls = { ca: ca.cert, cert: admin.cert, key: admin.key };
  const open = (path: string) =>
    new WebSocket(`wss://127.0.0.1:${port}${path}`, ['base64.binary.k8s.io'], tls);
  const refused = open(`${CM}?watch=1&resourceVersion=x`);
  const [code] = await new Promise<[number | undefined]>((resolve) => {
    refused.once('unexpected-response', (_request, response) => resolve([response.statusCode]));
  });
  assert.equal(code, 400);

  const client = open(`${CM}?watch=1`);
  const seen: string[] = [];
  client.on('message', (data: Buffer, isBinary) => {
    const { type, object } = JSON.parse(data.toString());
    seen.push(`${type} ${object.metadata.name} ${isBinary}`);
  });
  await new Promise((resolve) => client.once('open', resolve));
  await api.make(CM, { metadata: { name: 'w' } });
  await api.ask(`DELETE ${CM}/w`);
  await eventually('two events', () => seen.length === 2);
  assert.deepEqual(seen, ['ADDED w false', 'DELETED w false']);
  client.close();
  await eventually('the watch ends', () => api.server.objects.cache.watcherCount === 0);

  const expiring = open(`${CM}?watch=1&timeoutSeconds=1`);
  assert.equal(await new Promise((resolve) => expiring.once('close', resolve)), 1000);
});

longTest('one connection can carry many large lists concurrently', async () => {
  for (let i = 0; i < 16; i++)
    await api.make(CM, { metadata: { name: `big-${i}` }, data: { a: 'x'.repeat(900_000) } });
  const session = connect(`https://127.0.0.1:${port}`, { ca: ca.cert, cert: admin.cert, key: admin.key });
  const list = () =>
    new Promise<number>((resolve, reject) => {
      const stream = session.request({ ':path': `${CM}?resourceVersion=0` });
      let length = 0;
      stream.on('data', (chunk: Buffer) => (length += chunk.length));
      stream.once('end', () => resolve(length));
      stream.once('error', reject);
    });
  const lengths = await Promise.all(Array.from({ length: 12 }, list));
  for (const length of lengths) assert.ok(length > 14_000_000, String(length));
  session.close();
});

test('the request line and headers may total 1 MiB, and larger ones get 431', async () => {
  const codeFor = (length: number) =>
    new Promise<number | string | undefined>((resolve) => {
      const options = { ca: ca.cert, cert: admin.cert, key: admin.key, agent: false };
      const asked = get(`https://127.0.0.1:${port}/version?x=${'a'.repeat(length)}`, options, (response) =>
        resolve(response.resume().statusCode),
      );
      asked.on('error', (error: NodeJS.ErrnoException) => resolve(error.code));
    });
  assert.deepEqual([await codeFor(1_000_000), await codeFor(1024 * 1024)], [200, 431]);
});

test('an HTTP/2 request may have hundreds of headers that total more than 64 KiB', async (t) => {
  const session = connect(`https://127.0.0.1:${port}`, {
    ca: ca.cert,
    cert: admin.cert,
    key: admin.key,
    maxSendHeaderBlockLength: 1 << 20,
  });
  t.after(() => session.close());
  const groups = Array.from({ length: 500 }, (_, i) => `${i}-${'g'.repeat(150)}`);
  const stream = session.request({
    ':path': '/version',
    'impersonate-user': 'ann',
    'impersonate-group': groups,
  });
  const code = await new Promise((resolve, reject) =>
    stream
      .once('response', (headers) => resolve(headers[':status']))
      .once('error', reject)
      .resume(),
  );
  assert.equal(code, 200);
});

test('an HTTP/2 response without a body ends the stream after its headers', async (t) => {
  const session = connect(`https://127.0.0.1:${port}`, { ca: ca.cert, cert: admin.cert, key: admin.key });
  t.after(() => session.close());
  const ask = async (headers: OutgoingHttpHeaders) => {
    const stream = session.request({ ':path': '/openapi/v3', ...headers });
    const [answer] = (await once(stream, 'response')) as [IncomingHttpHeaders];
    return { code: answer[':status'], etag: answer['etag'], hasBody: (await stream.toArray()).length > 0 };
  };
  const { etag, ...first } = await ask({});
  assert.deepEqual(first, { code: 200, hasBody: true });
  assert.deepEqual(await ask({ 'if-none-match': etag }), { code: 304, etag, hasBody: false });
  assert.deepEqual(await ask({ ':method': 'HEAD' }), { code: 200, etag, hasBody: false });
});

test('a large HTTP/1.1 request succeeds while the previous response is still being written', async () => {
  const socket = connectTls({ host: '127.0.0.1', port, ca: ca.cert, cert: admin.cert, key: admin.key });
  const post = (name: string, connection: string) => {
    const body = JSON.stringify({ metadata: { name }, data: { value: 'a'.repeat(1_000_000) } });
    const headers = `Host: localhost\r\nContent-Type: application/json\r\nConnection: ${connection}`;
    return `POST ${CM} HTTP/1.1\r\n${headers}\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
  };
  const names = Array.from({ length: 12 }, (_, i) => `large-${i}`);
  // The client reads nothing at first, so the responses pile up in the server.
  socket.write(names.map((name) => post(name, name === names.at(-1) ? 'close' : 'keep-alive')).join(''));
  await delay(500);
  assert.deepEqual((await text(socket)).match(/HTTP\/1\.1 \d+/g), Array(12).fill('HTTP/1.1 201'));
});

test('large responses and streaming lists are compressed for clients that accept gzip', async () => {
  const session = connect(`https://127.0.0.1:${port}`, { ca: ca.cert, cert: admin.cert, key: admin.key });
  const fetch = async (path: string) => {
    const stream = session.request({
      ':path': `${path}&labelSelector=zipped`,
      'accept-encoding': 'br, gzip',
    });
    const [headers] = (await once(stream, 'response')) as [IncomingHttpHeaders];
    return { encoding: headers['content-encoding'], stream };
  };
  const create = (name: string, value: string) =>
    api.make(CM, { metadata: { name, labels: { zipped: '' } }, data: { value } });

  assert.equal((await fetch(`${CM}?limit=0`)).encoding, undefined);
  assert.equal((await fetch(`${CM}?watch=1`)).encoding, undefined);
  const value = 'x'.repeat(530_000);
  await create('large', value);
  const list = await fetch(`${CM}?limit=0`);
  const zipped = await buffer(list.stream);
  assert.ok(list.encoding === 'gzip' && zipped.length < 20_000);
  assert.equal(JSON.parse(gunzipSync(zipped).toString()).items[0].data.value, value);

  // Each event must be readable while the stream is still open.
  const watch = await fetch(
    `${CM}?watch=1&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan`,
  );
  const lines = createInterface(watch.stream.pipe(createGunzip()))[Symbol.asyncIterator]();
  const next = async () => JSON.parse(String((await lines.next()).value));
  assert.equal((await next()).object.data.value, value);
  assert.equal((await next()).type, 'BOOKMARK');
  await create('small', 'y');
  assert.equal((await next()).object.data.value, 'y');
  watch.stream.unpipe();
  session.destroy();
});

test('an HTTP/2 connection serves only one unauthenticated request', async () => {
  for (const [more, status] of [
    [{}, 200],
    [{ authorization: 'Bearer wrong' }, 401],
  ] as const) {
    const session = connect(`https://127.0.0.1:${port}`, { ca: ca.cert });
    const closed = once(session, 'close');
    const stream = session.request({ ':path': '/livez', ...more }).resume();
    const [headers] = (await once(stream, 'response')) as [IncomingHttpHeaders];
    assert.equal(headers[':status'], status);
    await closed;
  }
});
