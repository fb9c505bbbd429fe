import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { Channel, type Metadata } from './channel.ts';
import { GrpcServer } from './grpc-server/server.ts';
import type { CallInfo } from './handlers.ts';
import { type CallRequest, type CallResponse, KUBE_API_SERVICE } from './kube-api.ts';
import { loadProto } from './proto.ts';
import { isRpcError, RpcError, StatusCode, UnsentError } from './status.ts';

const LONG_MS = 60_000;
const service = loadProto('kubelab-api').service(KUBE_API_SERVICE);

/**
 * Starts a server that responds with the text that `handle` returns, and connects to it. If the server
 * accepts batches, resolves once calls are batched.
 */
async function connect(
  t: TestContext,
  handle: (path: string, call: CallInfo) => unknown,
  acceptsBatches = true,
) {
  const server = new GrpcServer();
  const Call = async ({ path }: CallRequest, info: CallInfo) => ({
    body: Buffer.from(String(path === '' ? '' : await handle(path, info))),
    // Only a call with its own HTTP/2 stream has this header.
    code: info.header('grpc-timeout') === undefined ? 1 : 0,
  });
  server.addService(service, { unary: { Call } });
  if (acceptsBatches) server.acceptBatches();
  const channel = new Channel(`http://127.0.0.1:${await server.listen('127.0.0.1:0')}`);
  t.after(() => (channel.close(), server.stop(0)));
  const call = async (path: string, metadata: Metadata = {}, timeoutMs = LONG_MS) => {
    const { code, body } = await channel.batched<CallResponse>(
      service,
      'Call',
      { path },
      { metadata, timeoutMs },
    );
    return { isBatched: code === 1, text: String(body) };
  };
  if (acceptsBatches) await eventually('calls are batched', async () => (await call('')).isBatched);
  return { server, channel, call };
}

test('batched calls complete out of order, and each has its own metadata and status', async (t) => {
  const slow = Promise.withResolvers<void>();
  const { call } = await connect(t, async (path, info) => {
    if (path === 'slow') await slow.promise;
    if (path === 'denied') throw new RpcError(StatusCode.PERMISSION_DENIED, 'not you');
    return `${info.path} ${info.header('token')} ${new Map(info.headers()).get('token')}`;
  });
  const first = call('slow', { token: 'a' });
  const expected = (token?: string) => ({
    isBatched: true,
    text: `/${KUBE_API_SERVICE}/Call ${token} ${token}`,
  });
  assert.deepEqual(await call('quick', { token: 'b' }), expected('b'));
  assert.deepEqual(await call('quick'), expected());
  await assert.rejects(call('denied'), { code: StatusCode.PERMISSION_DENIED, details: 'not you' });
  slow.resolve();
  assert.deepEqual(await first, expected('a'));
});

test('a burst of calls stays below the message size limit, and a large call gets its own stream', async (t) => {
  const { call } = await connect(t, (path) => path.length);
  const sizes = [...Array.from({ length: 400 }, (_, i) => 15_000 + i), 100_000];
  assert.deepEqual(
    await Promise.all(sizes.map((size) => call('x'.repeat(size)))),
    sizes.map((size) => ({ isBatched: size < 100_000, text: String(size) })),
  );
});

test('if the server lacks the Batch service, each call is sent unbatched, exactly once', async (t) => {
  let count = 0;
  const { call } = await connect(t, () => ++count, false);
  for (let i = 1; i <= 5; i++) assert.deepEqual(await call('a'), { isBatched: false, text: String(i) });
});

test('an expired deadline aborts the call on client and server, and the batch stream stays usable', async (t) => {
  const aborted = Promise.withResolvers<unknown>();
  const { call } = await connect(t, (_, { signal }) => {
    aborted.resolve(once(signal, 'abort'));
    return new Promise(() => undefined);
  });
  await assert.rejects(call('never', {}, 50), { code: StatusCode.DEADLINE_EXCEEDED });
  await aborted.promise;
  assert.equal((await call('')).isBatched, true);
});

test('a call that reaches a stalled server late is aborted as soon as the client gives up', async (t) => {
  const signals: AbortSignal[] = [];
  const { call } = await connect(t, (_, { signal }) => (signals.push(signal), new Promise(() => undefined)));
  // Intercept the client's timer, so that its deadline passes long before the server's.
  const timers = t.mock.method(globalThis, 'setTimeout');
  const late = assert.rejects(call('late'), { code: StatusCode.DEADLINE_EXCEEDED });
  await eventually('the handler runs', () => signals.length === 1);
  timers.mock.calls.find(({ arguments: [, ms] }) => ms === LONG_MS)?.arguments[0]();
  await late;
  await eventually('its signal is aborted', () => signals[0]?.aborted);
});

test('calls that time out while the stream is full are never sent', async (t) => {
  let received = 0;
  const { call } = await connect(t, () => ++received);
  const count = 5000;
  const calls = Array.from({ length: count }, () => call('x'.repeat(10_000), {}, 1));
  await Promise.allSettled(calls);
  assert.equal((await call('last')).isBatched, true);
  assert(received < count / 2, `the server received ${received} calls`);
});

test("if the connection breaks during a call, the error is not UnsentError, and the handler's signal is aborted", async (t) => {
  const aborted = Promise.withResolvers<unknown>();
  const { server, call } = await connect(t, (_, { signal }) => {
    aborted.resolve(once(signal, 'abort'));
    return server.stop(0).then(() => new Promise(() => undefined));
  });
  await assert.rejects(call('a'), (error) => isRpcError(error) && !(error instanceof UnsentError));
  await aborted.promise;
});

test('during graceful shutdown, running calls complete and new calls fail with UnsentError', async (t) => {
  const [begun, may] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
  const { server, call } = await connect(t, () => (begun.resolve(), may.promise));
  const running = call('a');
  await begun.promise;
  const stopped = server.stop(10 * LONG_MS);
  await assert.rejects(call(''), UnsentError);
  may.resolve('late');
  assert.equal((await running).text, 'late');
  await stopped;
});

test('closing the channel lets running calls complete', async (t) => {
  const { channel, call } = await connect(t, (path) => path);
  const running = ['a', 'b', 'c'].map((path) => call(path));
  channel.close();
  assert.equal((await Promise.all(running)).map(({ text }) => text).join(''), 'abc');
  await assert.rejects(call('d'), /the channel has been closed/);
});
