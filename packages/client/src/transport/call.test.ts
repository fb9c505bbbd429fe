import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, isStatus } from '@kubelab/api';
import { Metrics, seededRandom, silentLogger } from '@kubelab/component-base';
import { FakeClock, metricValue } from '@kubelab/component-base/testing';
import type { CallRequest, KubeVerb } from '@kubelab/rpc/kube-api';
import { callServers } from './call.ts';
import { Servers } from './servers.ts';
import { TransportError, type TransportResponse } from './transport.ts';

type Answer = TransportResponse | Error | 'hangs';

const ok: TransportResponse = { code: 200, body: Buffer.from('{}'), warnings: [] };
const refused = new TransportError('', 'ECONNREFUSED', { maybeSent: false });
const reset = new TransportError('', 'ECONNRESET', { maybeSent: true });
const unsynced = refusal(errors.serviceUnavailable('caches not synced', 1));
const unavailable = refusal(errors.serviceUnavailable('service unavailable'));

function refusal(error: { readonly status: unknown; readonly code: number }): TransportResponse {
  return { code: error.code, body: Buffer.from(JSON.stringify(error.status)), warnings: [] };
}

/** Sets up fake servers. Each returns its scripted responses in order and then repeats the last one. */
function setUp(scripts: Record<string, Answer[]>) {
  const clock = new FakeClock();
  const servers = new Servers(Object.keys(scripts), clock, seededRandom(1));
  const asked: string[] = [];
  const metrics = new Metrics();
  const transportTo = async ({ url }: { url: string }) => ({
    async call(_request: CallRequest, timeoutMs: number) {
      asked.push(url);
      const script = scripts[url] ?? [];
      const answer = script.length > 1 ? script.shift() : script[0];
      if (answer === 'hangs') {
        await clock.sleep(timeoutMs);
        throw new TransportError(url, 'timed out', { maybeSent: true, timedOut: true });
      }
      if (answer instanceof Error) throw answer;
      return answer ?? ok;
    },
    watch: () => assert.fail(),
    close: () => undefined,
  });
  const call = (verb: KubeVerb, timeoutMs = 10_000) => {
    const request = { verb, path: '/api/v1/pods', query: '', contentType: '', body: new Uint8Array(0) };
    const result = callServers({ servers, clock, metrics, transportTo }, request, timeoutMs);
    return result.then(
      ({ code }) => code,
      (error: unknown) => error,
    );
  };
  return { clock, call, asked, servers, metrics };
}

test('CLIENT-4 a write waits for a server that answers health checks, but not for a silent one', async () => {
  for (const isAlive of [true, false]) {
    const clock = new FakeClock();
    const servers = new Servers(['a'], clock, seededRandom(1));
    let isCancelled = false;
    const transportTo = async () => ({
      async call({ path }: CallRequest, _timeoutMs: number, signal?: AbortSignal) {
        signal?.addEventListener('abort', () => (isCancelled = true));
        if (path !== '/livez' || !isAlive) await clock.sleep(33_000);
        return ok;
      },
      watch: () => assert.fail(),
      close: () => undefined,
    });
    const request = { verb: 'create', path: '/p', query: '', contentType: '', body: ok.body } as const;
    const outcome = callServers({ servers, clock, transportTo }, request, 10_000, true).then(
      ({ code }) => [code, clock.monotonic()],
      (error: Error) => [error.message, clock.monotonic()],
    );
    const startMs = clock.monotonic();
    await clock.advance(40_000);
    assert.deepEqual(await outcome, isAlive ? [200, startMs + 33_000] : ['a: timed out', startMs + 10_000]);
    assert.equal(isCancelled, !isAlive);
  }
});

const cases: [
  string,
  KubeVerb,
  Record<string, Answer[]>,
  asked: string[],
  outcome: 'ok' | 'lost' | 'refused',
][] = [
  ['stays with the first server that works', 'get', { a: [ok], b: [ok] }, ['a'], 'ok'],
  [
    'tries the next server when a connection is refused',
    'create',
    { a: [refused], b: [ok] },
    ['a', 'b'],
    'ok',
  ],
  ['retries a read on another server after a reset', 'list', { a: [reset], b: [ok] }, ['a', 'b'], 'ok'],
  [
    'CLIENT-1 does not repeat a write that may have arrived',
    'create',
    { a: [reset], b: [ok] },
    ['a'],
    'lost',
  ],
  ['CLIENT-1 does not repeat a patch that may have arrived', 'patch', { a: [reset], b: [ok] }, ['a'], 'lost'],
  [
    'retries a write on another server if the caches are not synced',
    'update',
    { a: [unsynced], b: [ok] },
    ['a', 'b'],
    'ok',
  ],
  [
    'CLIENT-1 returns a 503 without Retry-After to the caller of a write',
    'update',
    { a: [unavailable], b: [ok] },
    ['a'],
    'refused',
  ],
  ['retries a read on another server after a 503', 'get', { a: [unsynced], b: [ok] }, ['a', 'b'], 'ok'],
  ['retries the only server', 'get', { a: [refused, refused, ok] }, ['a', 'a', 'a'], 'ok'],
  [
    'waits as long as a 429 asks',
    'create',
    { a: [refusal(errors.tooManyRequests('slow down', 2)), ok] },
    ['a', 'a'],
    'ok',
  ],
  [
    'returns any other error',
    'get',
    { a: [refusal(errors.notFound({ group: '', resource: 'pods' }, 'x'))], b: [ok] },
    ['a'],
    'refused',
  ],
  [
    'treats an error page from a proxy as an API error',
    'get',
    { a: [{ code: 403, body: Buffer.from('<html>'), warnings: [] }] },
    ['a'],
    'refused',
  ],
  ['moves to the next server if one hangs', 'get', { a: ['hangs'], b: [ok] }, ['a', 'b'], 'ok'],
];
for (const [name, verb, scripts, asked, outcome] of cases) {
  test(name, async () => {
    const run = setUp(scripts);
    const result = run.call(verb);
    await run.clock.advance(10_000);
    const answer = await result;
    assert.deepEqual(run.asked, asked);
    const kind = answer instanceof TransportError ? 'lost' : isStatus(answer) ? 'refused' : 'ok';
    assert.equal(kind, outcome, String(answer));
  });
}

test('CLIENT-3 a 503 from an aggregated API fails the read without a retry, and does not close open watches', async () => {
  const { call, asked, servers } = setUp({ a: [unavailable], b: [ok] });
  const watches = servers.pick().server.lost.signal;
  assert.ok(isStatus(await call('get'), 'ServiceUnavailable'));
  assert.deepEqual(asked, ['a']);
  assert.equal(watches.aborted, false);
});

test('after a failover, the client keeps using the working server instead of returning to the failed one', async () => {
  const { clock, call, asked } = setUp({ a: [refused, ok], b: [ok] });
  for (let i = 0; i < 3; i++) {
    assert.equal(await call('get'), 200);
    await clock.advance(60_000);
  }
  assert.deepEqual(asked, ['a', 'b', 'b', 'b']);
});

test('if all servers refuse connections, a call is retried with backoff and fails at its deadline', async () => {
  const { clock, call, asked } = setUp({ a: [refused], b: [refused] });
  const result = call('get');
  await clock.advance(10_000);
  assert.ok((await result) instanceof TransportError);
  assert.ok(asked.length >= 6 && asked.length <= 20, String(asked.length));
  assert.equal(clock.pendingTimers, 0);
});

test('a server that has never responded is reported at its first failure, and only then', async () => {
  const clock = new FakeClock();
  const warnings: unknown[] = [];
  const log = { ...silentLogger, warn: (msg: string) => void warnings.push(msg) };
  const deps = {
    servers: new Servers(['a'], clock, seededRandom(1)),
    clock,
    log,
    transportTo: () => Promise.reject(refused),
  };
  const request = { verb: 'get', path: '/api', query: '', contentType: '', body: new Uint8Array(0) } as const;
  const failure = assert.rejects(callServers(deps, request, 10_000), refused);
  await clock.advance(1000);
  assert.deepEqual(warnings, ['failed to reach the API server']);
  await clock.advance(10_000);
  await failure;
  assert.equal(warnings.length, 1);
});

test('each attempt is counted by server and status code', async () => {
  const { clock, call, metrics } = setUp({ 'grpcs://a:1': ['hangs'], 'https://b:2': [ok] });
  const result = call('list');
  await clock.advance(10_000);
  assert.equal(await result, 200);
  assert.equal(await metricValue(metrics, 'rest_client_requests_total', { host: 'a:1', code: '<error>' }), 1);
  assert.equal(
    await metricValue(metrics, 'rest_client_requests_total', { host: 'b:2', code: 200, method: 'GET' }),
    1,
  );
  assert.equal(await metricValue(metrics, 'rest_client_request_duration_seconds_sum', { host: 'a:1' }), 5);
});
