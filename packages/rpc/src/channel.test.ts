import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import * as grpc from '@grpc/grpc-js';
import { eventually } from '@kubelab/component-base/testing';
import { Channel } from './channel.ts';
import { echoServer, services } from './grpc-server/testing/echo-server.ts';
import { GrpcServer } from './grpc-server/server.ts';
import { RpcError, StatusCode, UnsentError } from './status.ts';

const { kv, lease, maintenance } = services;
const ODD_TEXT = ' 100 % größer ';

async function ownServer(t: TestContext, port = 0) {
  const { server, events } = echoServer();
  t.after(() => server.stop(0));
  return { server, events, port: await server.listen(`127.0.0.1:${port}`) };
}

function channelTo(t: TestContext, url: string, keepaliveTimeMs = 0): Channel {
  const channel = new Channel(url, { keepaliveTimeMs, keepaliveTimeoutMs: keepaliveTimeMs });
  t.after(() => channel.close());
  return channel;
}

/** Starts a relay that forwards connections to a port, until the test makes it drop or stall them. */
async function relayTo(t: TestContext, port: number) {
  const sockets: Socket[] = [];
  const relay = createServer((near) => {
    const far = createConnection(port, '127.0.0.1');
    for (const socket of [near, far]) sockets.push(socket.on('error', () => undefined));
    near.pipe(far).pipe(near);
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  const drop = () => sockets.forEach((socket) => socket.destroy());
  t.after(() => (relay.close(), drop()));
  const url = `http://127.0.0.1:${(relay.address() as AddressInfo).port}`;
  return { url, drop, hang: () => sockets.forEach((socket) => socket.unpipe()) };
}

/**
 * Returns an error validator that checks the status code, and whether the error is an UnsentError (no server
 * has received the call).
 */
function failure(code: number, isUnsent: boolean) {
  return (error: unknown) => {
    assert.ok(error instanceof RpcError);
    assert.deepEqual([error.code, error instanceof UnsentError], [code, isUnsent], error.details);
    return true;
  };
}

test('a channel calls a grpc-js server over a Unix socket', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-rpc-'));
  const url = `unix://${join(folder, 'socket')}`;
  const server = new grpc.Server();
  t.after(() => (server.forceShutdown(), rm(folder, { recursive: true })));
  const Range: grpc.handleUnaryCall<{ key: Buffer }, object> = ({ request, metadata }, answer) =>
    answer(null, { count: Number(metadata.get('add')[0]) + request.key.length, kvs: [request] });
  const Put: grpc.handleUnaryCall<object, object> = (_, answer) => answer({ code: 5, details: ODD_TEXT });
  const LeaseKeepAlive: grpc.handleBidiStreamingCall<object, object> = (call) =>
    void call.on('data', (request: object) => call.write(request)).on('end', () => call.end());
  server.addService(kv, { Range, Put });
  server.addService(lease, { LeaseKeepAlive });
  await promisify(server.bindAsync.bind(server))(url, grpc.ServerCredentials.createInsecure());

  const channel = channelTo(t, url);
  const key = Buffer.alloc(300_000, 'large');
  const options = { metadata: { add: '7' }, timeoutMs: 60_000 };
  const found = await channel.unary<{ count: number; kvs: { key: Buffer }[] }>(kv, 'Range', { key }, options);
  assert.deepEqual([found.count, found.kvs[0]?.key], [300_007, key]);
  await assert.rejects(channel.unary(kv, 'Put', {}), { code: StatusCode.NOT_FOUND, details: ODD_TEXT });
  await assert.rejects(channel.unary(kv, 'Txn', {}), failure(StatusCode.UNIMPLEMENTED, false));
  const stream = channel.bidi<{ ID: number }, { ID: number }>(lease, 'LeaseKeepAlive');
  const ids = Array.from({ length: 100 }, (_, i) => i + 1);
  for (const ID of ids) stream.write({ ID });
  stream.end();
  assert.deepEqual(await stream.map(({ ID }: { ID: number }) => ID).toArray(), ids);
});

test('a grpc-js client calls the server', async (t) => {
  const { port } = await ownServer(t);
  const Kv = grpc.makeGenericClientConstructor(kv, 'KV');
  const client = new Kv(`127.0.0.1:${port}`, grpc.credentials.createInsecure(), {
    'grpc.enable_http_proxy': 0,
  });
  t.after(() => client.close());
  const ask = (rpc: string) =>
    promisify(
      client[rpc] as (request: object, done: (error: unknown, answer: { count: number }) => void) => void,
    ).call(client, { key: Buffer.from(ODD_TEXT) });
  assert.equal((await ask('Range')).count, Buffer.byteLength(ODD_TEXT));
  await assert.rejects(ask('DeleteRange'), { code: StatusCode.NOT_FOUND, details: ODD_TEXT });
});

test('a call to a stopped server fails with UNAVAILABLE and is marked unsent; calls succeed after a restart', async (t) => {
  const { server, port } = await ownServer(t);
  await server.stop(0);
  const channel = channelTo(t, `http://127.0.0.1:${port}`);
  await assert.rejects(channel.unary(kv, 'Range', {}), failure(StatusCode.UNAVAILABLE, true));
  await ownServer(t, port);
  await eventually('an answer', () => channel.unary(kv, 'Range', {}).then(Boolean, () => false));
  assert.ok(channel.isReady);
});

test('a call that failed with UnsentError during server startup is never sent later', async (t) => {
  const { port, events } = await ownServer(t);
  const held: Socket[] = [];
  const gate = createServer((socket) => held.push(socket.on('error', () => undefined)));
  await once(gate.listen(0, '127.0.0.1'), 'listening');
  const gatePort = (gate.address() as AddressInfo).port;
  await once(gate.close(), 'close');
  const channel = channelTo(t, `http://127.0.0.1:${gatePort}`);
  const failsUnsent = () =>
    assert.rejects(channel.unary(maintenance, 'Status', {}), failure(StatusCode.UNAVAILABLE, true));
  await failsUnsent();

  await once(gate.listen(gatePort, '127.0.0.1'), 'listening');
  t.after(() => (gate.close(), held.forEach((socket) => socket.destroy())));
  await eventually('a connection is waiting', () => failsUnsent().then(() => held.length > 0));
  for (let call = 0; call < 3; call++) await failsUnsent();
  for (const near of held)
    near.pipe(createConnection(port, '127.0.0.1').on('error', () => undefined)).pipe(near);
  await eventually('the channel is connected', () => channel.isReady);
  await channel.unary(kv, 'Range', {});
  await assert.rejects(channel.unary(maintenance, 'Status', {}, { signal: AbortSignal.abort() }));
  await channel.unary(kv, 'Range', {});
  assert.deepEqual(events, []);
});

test('a call is reported as unsent if its deadline passes before the server completes the handshake', async (t) => {
  const mute = createServer((socket) => socket.on('error', () => undefined).resume());
  await once(mute.listen(0, '127.0.0.1'), 'listening');
  t.after(() => mute.close());
  const channel = channelTo(t, `http://127.0.0.1:${(mute.address() as AddressInfo).port}`);
  await assert.rejects(
    channel.unary(kv, 'Put', {}, { timeoutMs: 20 }),
    failure(StatusCode.DEADLINE_EXCEEDED, true),
  );
});

test('cancelled and expired calls are aborted on the server too', async (t) => {
  const { port, events } = await ownServer(t);
  const channel = channelTo(t, `http://127.0.0.1:${port}`);
  const stopper = new AbortController();
  const put = channel.unary(kv, 'Put', {}, { signal: stopper.signal });
  await channel.unary(kv, 'Range', {});
  stopper.abort();
  await assert.rejects(put, failure(StatusCode.CANCELLED, false));
  await eventually('the end of the handler', () => events.includes('put aborted'));
  await assert.rejects(
    channel.unary(kv, 'Put', {}, { timeoutMs: 20 }),
    failure(StatusCode.DEADLINE_EXCEEDED, false),
  );
});

for (const fault of ['drop', 'hang'] as const) {
  test(`calls on connections that ${fault} fail with an unknown outcome`, async (t) => {
    const relay = await relayTo(t, (await ownServer(t)).port);
    const channel = channelTo(t, relay.url, fault === 'hang' ? 500 : 0);
    const put = assert.rejects(channel.unary(kv, 'Put', {}), failure(StatusCode.UNAVAILABLE, false));
    const stream = channel.bidi(lease, 'LeaseKeepAlive');
    const broken = assert.rejects(once(stream, 'end'), failure(StatusCode.UNAVAILABLE, false));
    stream.write({ ID: 1 });
    await Promise.race([once(stream, 'data'), broken]).catch(() => undefined);
    relay[fault]();
    await Promise.all([put, broken]);
  });
}

for (const scheme of ['http', 'https']) {
  test(`closing a channel aborts a stalled ${scheme} handshake, and its calls fail as unsent`, async (t) => {
    const mute = createServer((socket) => socket.on('error', () => undefined).resume());
    await once(mute.listen(0, '127.0.0.1'), 'listening');
    t.after(() => mute.close());
    const channel = channelTo(t, `${scheme}://127.0.0.1:${(mute.address() as AddressInfo).port}`);
    const put = assert.rejects(channel.unary(kv, 'Put', {}), failure(StatusCode.UNAVAILABLE, true));
    const [socket] = (await once(mute, 'connection')) as [Socket];
    await once(socket, 'data');
    channel.close();
    await Promise.all([put, new Promise((resolve) => socket.once('close', resolve))]);
  });
}

test('a channel that is closed after a refused attempt, or before its first, leaves no connection open', async (t) => {
  let open = 0;
  const mute = createServer((socket) => {
    open++;
    socket.on('error', () => undefined).on('close', () => open--);
    t.after(() => socket.destroy());
    socket.resume();
  });
  await once(mute.listen(0, '127.0.0.1'), 'listening');
  t.after(() => mute.close());
  const { port } = mute.address() as AddressInfo;

  mute.close();
  const refused = channelTo(t, `http://127.0.0.1:${port}`);
  await assert.rejects(refused.unary(kv, 'Put', {}), /ECONNREFUSED/);
  refused.close();
  await once(mute.listen(port, '127.0.0.1'), 'listening');
  // grpc-js retries after about a second.
  await delay(1500);

  for (let ticks = 0; ticks < 4; ticks++) {
    const channel = channelTo(t, `http://127.0.0.1:${port}`);
    const put = assert.rejects(channel.unary(kv, 'Put', {}));
    for (let tick = 0; tick < ticks; tick++) await new Promise((resolve) => process.nextTick(resolve));
    channel.close();
    await put;
  }

  // The server accepts connections in order, so it has seen the others once this one has ended.
  await once(createConnection(port, '127.0.0.1').end().resume(), 'close');
  await eventually('all connections are closed', () => open === 0);
});

test('calls keep failing fast with UNAVAILABLE if a server that refused a connection now accepts but never responds', async (t) => {
  const { server, port } = await ownServer(t);
  await server.stop(0);
  const channel = channelTo(t, `http://127.0.0.1:${port}`);
  await assert.rejects(channel.unary(kv, 'Put', {}), /ECONNREFUSED/);
  const mute = createServer((socket) => socket.on('error', () => undefined).resume());
  await once(mute.listen(port, '127.0.0.1'), 'listening');
  t.after(() => mute.close());
  for (let i = 0; i < 2; i++)
    await assert.rejects(
      channel.unary(kv, 'Put', {}, { timeoutMs: 10_000 }),
      failure(StatusCode.UNAVAILABLE, true),
    );
});

test('proxy environment variables are ignored', async (t) => {
  const proxy = createServer((socket) => socket.destroy());
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => proxy.close());
  const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  t.mock.property(process, 'env', { grpc_proxy: url, https_proxy: url, HTTPS_PROXY: url, http_proxy: url });
  await channelTo(t, `http://localhost:${(await ownServer(t)).port}`).unary(kv, 'Range', {});
});

test('a 4 MB response needs no extra round trips on a slow network', async (t) => {
  const value = Buffer.alloc(4_000_000, 'large');
  const server = new GrpcServer();
  server.addService(kv, { unary: { Range: () => ({ kvs: [{ value }] }) } });
  t.after(() => server.stop(0));
  const port = await server.listen('127.0.0.1:0');
  // Round trips are counted instead of timed, so that the load of the machine does not matter.
  let roundTrips = 0;
  const proxy = createServer((near) => {
    const far = createConnection(port, '127.0.0.1');
    for (const socket of [near, far]) socket.on('error', () => undefined);
    let hasServerSent = false;
    far.on('data', () => (hasServerSent = true)).pipe(near);
    near.on('close', () => far.destroy());
    near.on('data', (bytes) =>
      setTimeout(() => {
        if (hasServerSent) roundTrips++;
        hasServerSent = false;
        far.write(bytes);
      }, 30),
    );
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => proxy.close());
  const channel = channelTo(t, `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  const { kvs } = await channel.unary<{ kvs: { value: Buffer }[] }>(kv, 'Range', {});
  assert.ok(kvs[0]?.value.equals(value));
  // With HTTP/2's default flow-control window, this response would need more than 60 round trips.
  assert.ok(roundTrips < 10, `${roundTrips} round trips`);
});
