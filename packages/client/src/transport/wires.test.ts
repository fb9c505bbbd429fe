/**
 * Tests the REST and gRPC transports against a small server each. Both must return the same responses to the
 * same requests.
 */
import assert from 'node:assert/strict';
import http from 'node:http';
import net, { type AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { after, describe, test } from 'node:test';
import { ConfigMap, errors, isStatus } from '@kubelab/api';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import { kubeApiServer, type KubeWatchStream } from '@kubelab/rpc';
import { createClient } from '../kube-client.ts';
import type { WatchEvent } from '../types.ts';
import { TransportError } from './transport.ts';

interface Seen {
  method: string;
  path: string;
  query: string;
  contentType: string;
  authorization: string | undefined;
  body: string;
}
interface Wire {
  readonly url: string;
  readonly seen: Seen[];
  /** Sends one frame on every open watch. */
  send(type: string, object: unknown): void;
  endWatches(): void;
  readonly watchCount: () => number;
  /** Accepts calls without answering them, like a paused process. */
  hang(): void;
  stop(): Promise<void>;
}

function answerTo({ path, method }: Pick<Seen, 'path' | 'method'>): { code: number; body: unknown } {
  if (path.endsWith('/missing')) return { code: 404, body: errors.notFound(ConfigMap, 'missing').status };
  if (path.endsWith('/configmaps') && (method === 'GET' || method === 'list')) {
    return { code: 200, body: { items: [{ metadata: { name: 'ä' } }], metadata: { resourceVersion: '7' } } };
  }
  return { code: 200, body: { metadata: { name: 'a', resourceVersion: '1' }, data: { x: 'ß' } } };
}

async function restWire(): Promise<Wire & { connectionCount(): Promise<number> }> {
  const seen: Seen[] = [];
  const watches = new Set<http.ServerResponse>();
  let hangs = false;
  const server = http.createServer((request, response) => void handle(request, response));
  const handle = async (request: http.IncomingMessage, response: http.ServerResponse) => {
    const { pathname, search } = new URL(request.url ?? '', 'http://x');
    let body = '';
    for await (const chunk of request) body += String(chunk);
    const { headers, method = '' } = request;
    const { 'content-type': contentType = '', authorization } = headers;
    const query = search.slice(1);
    seen.push({ method, path: pathname, query, contentType, authorization, body });
    if (query.includes('watch=true')) {
      watches.add(response);
      response.on('close', () => watches.delete(response));
      response.writeHead(200).flushHeaders();
      return;
    }
    if (hangs) return;
    const answer = answerTo({ path: pathname, method });
    response.writeHead(answer.code).end(JSON.stringify(answer.body));
  };
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    seen,
    send(type, object) {
      const line = Buffer.from(`${JSON.stringify({ type, object })}\n`);
      for (const watch of watches) {
        // Split the line inside a multi-byte character, as may happen on a network.
        const middle = line.indexOf(0xc3) + 1;
        watch.write(line.subarray(0, middle));
        watch.write(line.subarray(middle));
      }
    },
    endWatches: () => watches.forEach((watch) => watch.end()),
    watchCount: () => watches.size,
    connectionCount: () => new Promise((resolve) => server.getConnections((_, count) => resolve(count))),
    hang: () => (hangs = true),
    async stop() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

async function grpcWire(): Promise<Wire & { streamCount(): number }> {
  const seen: Seen[] = [];
  const watches = new Map<string, { id: number; stream: KubeWatchStream }>();
  let streamCount = 0;
  let openStreamCount = 0;
  let hangs = false;
  const server = kubeApiServer({
    async call({ verb, path, query, contentType, body }, call) {
      const authorization = call.header('authorization');
      seen.push({
        method: verb,
        path,
        query,
        contentType,
        authorization,
        body: Buffer.from(body).toString(),
      });
      if (hangs) await new Promise(() => undefined);
      const answer = answerTo({ path, method: verb });
      return { code: answer.code, body: Buffer.from(JSON.stringify(answer.body)), warnings: [] };
    },
    async watch(stream) {
      const authorization = stream.header('authorization');
      const streamId = ++streamCount;
      stream.onMessage(({ start, cancel }) => {
        if (cancel) watches.delete(`${streamId} ${cancel}`);
        if (!start) return;
        // Like the API server, limit the watches on one stream.
        if ([...watches.values()].filter((each) => each.stream === stream).length >= 200) return;
        seen.push({
          method: 'watch',
          path: start.path,
          query: start.query,
          contentType: '',
          authorization,
          body: '',
        });
        watches.set(`${streamId} ${start.id}`, { id: start.id, stream });
      });
      openStreamCount++;
      await stream.ended;
      openStreamCount--;
      for (const [key, watch] of watches) if (watch.stream === stream) watches.delete(key);
    },
  });
  const port = await server.listen('127.0.0.1:0');
  const line = await lineTo(port);
  return {
    url: `grpc://127.0.0.1:${line.port}`,
    seen,
    send: (type, object) =>
      watches.forEach(({ id, stream }) =>
        stream.write({ id, type: type as 'ADDED', object: Buffer.from(JSON.stringify(object)) }),
      ),
    endWatches() {
      for (const { id, stream } of watches.values())
        stream.write({ id, type: 'CLOSED', object: Buffer.from('') });
      watches.clear();
    },
    watchCount: () => watches.size,
    streamCount: () => openStreamCount,
    hang: () => (hangs = true),
    async stop() {
      line.cut();
      await server.stop(0);
    },
  };
}

/**
 * Creates a connection that can be cut to simulate a crash, because an in-process gRPC server can only shut
 * down cleanly.
 */
async function lineTo(port: number) {
  const sockets = new Set<net.Socket>();
  const server = net.createServer((near) => {
    const far = net.connect(port, '127.0.0.1');
    for (const socket of [near, far]) sockets.add(socket.on('error', () => undefined));
    near.pipe(far).pipe(near);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const cut = () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  return { port: (server.address() as AddressInfo).port, cut };
}

for (const [name, open] of [
  ['REST', restWire],
  ['gRPC', grpcWire],
] as const) {
  describe(`over ${name}`, async () => {
    const wire = await open();
    const deps = { clock: realClock, random: realRandom, log: silentLogger };
    const client = createClient({ servers: [wire.url], token: 'secret', userAgent: 'tester/1' }, deps);
    after(async () => {
      client.close();
      await wire.stop();
    });
    const last = () => wire.seen.at(-1);

    test('get returns the object, and throws a NotFound ApiError if it does not exist', async () => {
      const map = await client.get(ConfigMap, { name: 'a', namespace: 'ns' });
      assert.equal(map.data?.['x'], 'ß');
      assert.equal(last()?.path, '/api/v1/namespaces/ns/configmaps/a');
      assert.equal(last()?.authorization, 'Bearer secret');
      await assert.rejects(client.get(ConfigMap, { name: 'missing', namespace: 'ns' }), (error) =>
        isStatus(error, 'NotFound'),
      );
    });

    test('list sends the label selector, and sets apiVersion and kind on the returned items', async () => {
      const list = await client.list(ConfigMap, { labelSelector: 'a in (b,c)', limit: 5 });
      assert.deepEqual(list.items, [{ metadata: { name: 'ä' }, apiVersion: 'v1', kind: 'ConfigMap' }]);
      assert.equal(new URLSearchParams(last()?.query).get('labelSelector'), 'a in (b,c)');
      assert.equal(last()?.path, '/api/v1/configmaps');
    });

    test('write requests include the body, patch type, dryRun and other options', async () => {
      await client.create(
        ConfigMap,
        { metadata: { name: 'a', namespace: 'ns' }, data: { x: 'ß' } },
        { dryRun: true },
      );
      assert.deepEqual(JSON.parse(last()?.body ?? ''), {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: 'a', namespace: 'ns' },
        data: { x: 'ß' },
      });
      assert.match(last()?.query ?? '', /dryRun=All/);
      await client.patch(ConfigMap, { name: 'a', namespace: 'ns' }, { data: null }, { type: 'merge' });
      assert.equal(last()?.contentType, 'application/merge-patch+json');
      await client.delete(ConfigMap, { name: 'a', namespace: 'ns' }, { preconditions: { uid: 'u' } });
      assert.deepEqual(JSON.parse(last()?.body ?? ''), {
        kind: 'DeleteOptions',
        apiVersion: 'v1',
        preconditions: { uid: 'u' },
      });
    });

    test('a watch delivers events in order, ends when the server ends it, and cleans up when abandoned', async () => {
      const events: WatchEvent<ConfigMap>[] = [];
      const stop = new AbortController();
      const watching = (async () => {
        for await (const event of client.watch(ConfigMap, { signal: stop.signal, resourceVersion: '5' }))
          events.push(event);
      })();
      await eventually('the watch is open', () => wire.watchCount() === 1);
      for (let i = 0; i < 50; i++)
        wire.send('ADDED', { metadata: { name: `ä-${i}`, resourceVersion: String(i) } });
      wire.send('BOOKMARK', { metadata: { resourceVersion: '99' }, data: { ä: '' } });
      await eventually('all events', () => events.length === 51);
      assert.deepEqual(
        events.slice(0, 50).map((event) => event.type === 'ADDED' && event.object.metadata.name),
        Array.from({ length: 50 }, (_, i) => `ä-${i}`),
      );
      assert.deepEqual(events[50], { type: 'BOOKMARK', resourceVersion: '99' });
      wire.endWatches();
      await watching;

      const second = (async () => {
        for await (const _ of client.watch(ConfigMap, { signal: stop.signal })) assert.fail();
      })();
      await eventually('the second watch is open', () => wire.watchCount() === 1);
      stop.abort();
      await second;
      await eventually('the server was told', () => wire.watchCount() === 0);
    });

    test('an ERROR frame ends the watch with its ApiError', async () => {
      const watching = (async () => {
        for await (const _ of client.watch(ConfigMap)) assert.fail();
      })();
      const ended = assert.rejects(watching, (error) => isStatus(error, 'Expired'));
      await eventually('the watch is open', () => wire.watchCount() === 1);
      wire.send('ERROR', { ...errors.expired('too old: ä').status });
      await ended;
    });

    test('each watch uses the current token, and reports a rejected one', async (t) => {
      let generation = 1;
      const rotating = createClient(
        {
          servers: [wire.url],
          userAgent: 'tester/1',
          freshToken: () => Promise.resolve(`token-${generation}`),
          onUnauthorized: () => void generation++,
        },
        deps,
      );
      t.after(() => rotating.close());

      for (const token of ['token-1', 'token-2']) {
        await eventually('the previous watch is closed', () => wire.watchCount() === 0);
        const rejected = assert.rejects(Readable.from(rotating.watch(ConfigMap)).toArray(), /Unauthorized/);
        await eventually('the watch is open', () => wire.watchCount() === 1);
        assert.equal(last()?.authorization, `Bearer ${token}`);
        wire.send('ERROR', { ...errors.unauthorized().status });
        await rejected;
      }
      await eventually('the watch is closed', () => wire.watchCount() === 0);
    });

    test('a watch fails with an API error if no token can be obtained', async (t) => {
      const freshToken = () => Promise.reject(new Error('the plugin failed'));
      const without = createClient({ servers: [wire.url], userAgent: 'tester/1', freshToken }, deps);
      t.after(() => without.close());

      await assert.rejects(
        Readable.from(without.watch(ConfigMap)).toArray(),
        (error) => isStatus(error, 'ServiceUnavailable') && error.message === 'the plugin failed',
      );
    });

    test('when a server crashes, its watches fail with TransportError and the client switches to another server', async () => {
      const [first, second] = [await open(), await open()];
      const pair = createClient({ servers: [first.url, second.url], userAgent: 'tester/1' }, deps);
      const watching = (async () => {
        for await (const _ of pair.watch(ConfigMap)) assert.fail();
      })();
      const ended = assert.rejects(watching, TransportError);
      await eventually('the watch is open', () => first.watchCount() === 1);
      await first.stop();
      await ended;
      await pair.create(ConfigMap, { metadata: { name: 'a', namespace: 'ns' } });
      assert.equal(second.seen.length, 1);
      pair.close();
      await second.stop();
    });

    test('a client that moves to another server ends its watches without an error', async () => {
      const [first, second] = [await open(), await open()];
      const clock = new FakeClock();
      const random = { ...realRandom, int: () => 1 };
      const config = { servers: [first.url, second.url], userAgent: 'tester/1', spreads: true };
      const pair = createClient(config, { clock, random, log: silentLogger });
      let hasEnded = false;
      const events = pair.watch(ConfigMap)[Symbol.asyncIterator]();
      const watching = events.next().finally(() => (hasEnded = true));
      await eventually('the watch is open', () => first.watchCount() === 1);
      await eventually('the watch has ended', () => clock.advance(5000).then(() => hasEnded));
      assert.equal((await watching).done, true);
      await pair.get(ConfigMap, { name: 'a', namespace: 'ns' });
      const paths = new Set(second.seen.map(({ path }) => path));
      assert.deepEqual([...paths], ['/readyz', '/api/v1/namespaces/ns/configmaps/a']);
      pair.close();
      await Promise.all([first.stop(), second.stop()]);
    });

    test('a client can still make requests after close(), but not after close({ isFinal: true })', async () => {
      const server = await open();
      const own = createClient({ servers: [server.url], userAgent: 'tester/1' }, deps);
      own.close();
      await own.list(ConfigMap);
      own.close({ isFinal: true });
      await assert.rejects(own.list(ConfigMap), /the client was closed/);
      assert.equal(server.seen.length, 1);
      await server.stop();
    });

    test('a read that is in progress when the client closes is not retried', async () => {
      const [first, second] = [await open(), await open()];
      const pair = createClient({ servers: [first.url, second.url], userAgent: 'tester/1' }, deps);
      first.hang();
      const ended = assert.rejects(pair.list(ConfigMap), /the client was closed/);
      await eventually('the read has arrived', () => first.seen.length === 1);
      pair.close();
      await first.stop();
      await ended;
      assert.deepEqual(second.seen, []);
      await second.stop();
    });

    test('a GET to a hung server is retried on another server, and the watches on the hung server fail', async () => {
      const [first, second] = [await open(), await open()];
      const pair = createClient({ servers: [first.url, second.url], userAgent: 'tester/1' }, deps);
      const watching = (async () => {
        for await (const _ of pair.watch(ConfigMap)) assert.fail();
      })();
      const ended = assert.rejects(watching, /lost contact with the server: \w/);
      await eventually('the watch is open', () => first.watchCount() === 1);
      first.hang();
      await pair.get(ConfigMap, { name: 'a', namespace: 'ns' }, { timeoutMs: 3000 });
      await ended;
      assert.equal(second.seen.length, 1);
      pair.close();
      await Promise.all([first.stop(), second.stop()]);
    });
  });
}

// This test only uses REST, because grpc-js takes up to ten seconds to close a connection.
test('CLIENT-2 after switching servers, a client closes its old connection once no call is using it', async (t) => {
  const [first, second] = [await restWire(), await restWire()];
  const clock = new FakeClock();
  const config = { servers: [first.url, second.url], userAgent: 'tester/1', spreads: true };
  const pair = createClient(config, { clock, random: { ...realRandom, int: () => 1 }, log: silentLogger });
  t.after(() => (pair.close(), Promise.all([first.stop(), second.stop()])));
  const ref = { name: 'a', namespace: 'ns' };
  await Promise.all([pair.get(ConfigMap, ref), pair.get(ConfigMap, ref)]);
  first.hang();
  const hanging = assert.rejects(
    pair.update(ConfigMap, { metadata: ref } as ConfigMap, { timeoutMs: 500 }),
    /timed out/,
  );
  await eventually('the client has moved', () => clock.advance(5000).then(() => second.seen.length > 0));
  await hanging;
  await eventually('the old connections are closed', async () => {
    await clock.advance(5000);
    return (await first.connectionCount()) === 0;
  });
});

test('a gRPC client can have more watches than one stream carries', async (t) => {
  const wire = await grpcWire();
  const deps = { clock: realClock, random: realRandom, log: silentLogger };
  const client = createClient({ servers: [wire.url], userAgent: 'tester/1' }, deps);
  t.after(async () => {
    client.close();
    await wire.stop();
  });
  let eventCount = 0;
  const watching = Array.from({ length: 450 }, async () => {
    for await (const _ of client.watch(ConfigMap)) eventCount++;
  });
  await eventually('all watches are open', () => wire.watchCount() === 450, 60_000);
  wire.send('ADDED', { metadata: { name: 'a', resourceVersion: '1' } });
  wire.endWatches();
  await Promise.all(watching);
  assert.equal(eventCount, 450);
});

test('a gRPC stream with an old token carries its watches to their end, and is then closed', async (t) => {
  const wire = await grpcWire();
  const deps = { clock: realClock, random: realRandom, log: silentLogger };
  let token = 'old';
  const freshToken = () => Promise.resolve(token);
  const client = createClient({ servers: [wire.url], userAgent: 'tester/1', freshToken }, deps);
  t.after(async () => {
    client.close();
    await wire.stop();
  });

  const older = Readable.from(client.watch(ConfigMap)).toArray();
  await eventually('the first watch is open', () => wire.watchCount() === 1);
  token = 'new';
  const newer = Readable.from(client.watch(ConfigMap)).toArray();
  await eventually('both watches are open', () => wire.watchCount() === 2);
  assert.equal(wire.streamCount(), 2);

  wire.send('ADDED', { metadata: { name: 'a', resourceVersion: '1' } });
  wire.endWatches();
  assert.deepEqual([(await older).length, (await newer).length], [1, 1]);
  await eventually('only the stream with the new token is open', () => wire.streamCount() === 1);
});
