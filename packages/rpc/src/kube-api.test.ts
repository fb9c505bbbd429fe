import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import type { GrpcServer } from './grpc-server/server.ts';
import { kubeApiClient } from './kube-api-client.ts';
import { type CallRequest, type CallResponse, type WatchResponse } from './kube-api.ts';
import { type KubeApiHandlers, kubeApiServer } from './serve-kube-api.ts';
import { isRpcError, UnsentError } from './status.ts';

const LONG_MS = 60_000;
const ok = (text: string): CallResponse => ({ code: 200, body: Buffer.from(text), warnings: [] });
const serverOf = (call: KubeApiHandlers['call']) =>
  kubeApiServer({
    call: async (request, info) => (request.verb === 'list' ? ok('') : call(request, info)),
    watch: (stream) => stream.ended,
  });

/** Returns a function that makes a call to the server and resolves to the text of the response. */
async function callerOf(t: TestContext, server: GrpcServer) {
  const client = kubeApiClient(`http://127.0.0.1:${await server.listen('127.0.0.1:0')}`);
  t.after(() => {
    client.close();
    return server.stop(0);
  });
  await client.call({ verb: 'list', path: '/first' });
  return async (request: Partial<CallRequest>, authorization?: string, timeoutMs = LONG_MS) =>
    String((await client.call({ verb: 'get', ...request }, { authorization, timeoutMs })).body);
}

test('request and response fields survive a Kubernetes API call over gRPC, and a watch streams both ways', async () => {
  const server = kubeApiServer({
    call: (request, call) =>
      Promise.resolve({
        code: 200,
        body: Buffer.from(
          JSON.stringify({ ...request, body: String(request.body), auth: call.header('authorization') }),
        ),
        warnings: ['careful'],
      }),
    async watch(stream) {
      stream.onMessage(({ start }) =>
        stream.write({ id: start?.id, type: 'ADDED', object: Buffer.from(start?.path ?? '') }),
      );
      await stream.ended;
    },
  });
  const port = await server.listen('127.0.0.1:0');
  const client = kubeApiClient(`http://127.0.0.1:${port}`);

  const answer = await client.call(
    { verb: 'get', path: '/api/v1/nodes', query: 'limit=5', body: Buffer.from('hi') },
    { authorization: 'Bearer x' },
  );
  assert.equal(answer.code, 200);
  assert.deepEqual(answer.warnings, ['careful']);
  assert.deepEqual(JSON.parse(String(answer.body)), {
    verb: 'get',
    path: '/api/v1/nodes',
    query: 'limit=5',
    body: 'hi',
    auth: 'Bearer x',
  });

  const watch = client.watch();
  watch.write({ start: { id: 7, path: '/api/v1/pods', query: '' } });
  const [event] = (await once(watch, 'data')) as [WatchResponse];
  assert.deepEqual([event.id, event.type, String(event.object)], [7, 'ADDED', '/api/v1/pods']);
  watch.end();
  client.close();
  await server.stop(200);
});

test('calls complete out of order, fail independently, and keep their own credentials', async (t) => {
  const slow = Promise.withResolvers<void>();
  const server = serverOf(async ({ path }, info) => {
    if (path === '/slow') await slow.promise;
    if (path === '/broken') throw new Error('it broke');
    return ok(`${path} ${info.header('authorization')}`);
  });
  const call = await callerOf(t, server);
  const first = call({ path: '/slow' }, 'Bearer a');
  assert.equal(await call({ path: '/quick' }, 'Bearer a'), '/quick Bearer a');
  await assert.rejects(call({ path: '/broken' }, 'Bearer a'), /it broke/);
  assert.equal(await call({ path: '/quick' }, 'Bearer b'), '/quick Bearer b');
  assert.equal(await call({ path: '/quick' }), '/quick undefined');
  slow.resolve();
  assert.equal(await first, '/slow Bearer a');
});

test('an oversized body does not affect other calls', async (t) => {
  const call = await callerOf(
    t,
    serverOf(({ body }) => Promise.resolve(ok(`${body.length}`))),
  );
  const large = call({ verb: 'create', body: Buffer.alloc(5 << 20) });
  const others = Array.from({ length: 200 }, (_, size) => call({ verb: 'create', body: Buffer.alloc(size) }));
  await assert.rejects(large, (error) => isRpcError(error, 'RESOURCE_EXHAUSTED'));
  assert.deepEqual((await Promise.all(others)).map(Number), [...others.keys()]);
});

test("a call's handler is notified when the deadline passes", async (t) => {
  const told: Promise<unknown>[] = [];
  const server = serverOf(async ({ path }, { signal }) => {
    if (path === '/never') await (told[0] = once(signal, 'abort'));
    return ok('');
  });
  const call = await callerOf(t, server);
  await assert.rejects(call({ path: '/never' }, undefined, 200), (error) =>
    isRpcError(error, 'DEADLINE_EXCEEDED'),
  );
  await call({});
  assert.equal((await Promise.all(told)).length, 1);
});

test('a stopping server completes its active calls, and later calls fail with UnsentError', async (t) => {
  const [begun, may] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const server = serverOf(async () => {
    begun.resolve();
    await may.promise;
    return ok('late');
  });
  const call = await callerOf(t, server);
  const answer = call({});
  await begun.promise;
  const stopped = server.stop(LONG_MS);
  const isRefused = () =>
    call({ verb: 'list' }).then(
      () => false,
      (error) => error instanceof UnsentError,
    );
  await eventually('the client knows of the stop', isRefused);
  await assert.rejects(call({}), UnsentError);
  may.resolve();
  assert.equal(await answer, 'late');
  await stopped;
});

test('if the connection breaks during a call, the error is not UnsentError', async (t) => {
  const server = serverOf(() => server.stop(0).then(() => new Promise(() => undefined)));
  const call = await callerOf(t, server);
  await assert.rejects(call({}), (error) => isRpcError(error) && !(error instanceof UnsentError));
});
