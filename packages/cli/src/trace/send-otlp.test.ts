import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { otlpUrl } from '../core/otlp.ts';
import { sendTrace } from './send-otlp.ts';

type Reply = readonly [status: number, body?: string, headers?: Record<string, string>];

/** Starts an OTLP receiver that sends `replies` in order and then repeats the last reply. */
async function startReceiver(t: TestContext, ...replies: Reply[]) {
  const requests: IncomingHttpHeaders[] = [];
  const server = createServer((request, response) => {
    const [status = 500, body, headers] = replies[requests.length] ?? replies.at(-1) ?? [];
    requests.push(request.headers);
    request.resume().on('end', () => response.writeHead(status, headers).end(body));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  const trace = { revision: 7, isKnown: true, spans: [], notes: [] };
  const send = (env = {}, login = '') =>
    sendTrace(otlpUrl(`http://${login}127.0.0.1:${port}`), trace, 'lab', env);
  return { requests, send };
}

test('an OTLP export succeeds only if the response body is a JSON object or empty', async (t) => {
  const accepted: Reply[] = [[200], [204], [200, '{}'], [200, '{"partialSuccess":{"rejectedSpans":"0"}}']];
  for (const reply of accepted) assert.match(await (await startReceiver(t, reply)).send(), /^Sent 0 spans/);
  const warns = await startReceiver(t, [200, '{"partialSuccess":{"errorMessage":"old\\nschema"}}']);
  assert.match(await warns.send(), /\nWarning from the receiver: old schema\n$/);
  const rejected: [Reply, RegExp][] = [
    [[200, '<html>Log in</html>'], /is not an OTLP receiver/],
    [[200, '[]'], /is not an OTLP receiver/],
    [[200, '{'.repeat(1_000_000)], /is not an OTLP receiver/],
    [[302, '', { location: '/login' }], /redirect \(302\)/],
    [[307, '', { location: '/login' }], /redirect \(307\)/],
    [[401], /OTEL_EXPORTER_OTLP_HEADERS/],
    [[500, 'broken'], /with 500: broken/],
    [[429, '', { 'retry-after': '3600' }], /with 429/],
    [[200, '{"partialSuccess":{"rejectedSpans":"2","errorMessage":"too old"}}'], /2 of the spans: too old/],
  ];
  for (const [reply, message] of rejected) {
    const { send, requests } = await startReceiver(t, reply);
    await assert.rejects(send(), message);
    assert.equal(requests.length, 1);
  }
});

test('an OTLP export is retried up to three times after 429, 502 or 503', async (t) => {
  const now = { 'retry-after': '0' };
  const recovers = await startReceiver(t, [429, '', now], [503, '', now], [200]);
  assert.match(await recovers.send(), /^Sent/);
  const staysBusy = await startReceiver(t, [502, '', now]);
  await assert.rejects(staysBusy.send(), /with 502/);
  assert.deepEqual([recovers.requests.length, staysBusy.requests.length], [3, 4]);
});

test('credentials come from the environment or the URL, and are never printed', async (t) => {
  const { send, requests } = await startReceiver(t, [200]);
  const general = { OTEL_EXPORTER_OTLP_HEADERS: 'Authorization=Bearer%20abc== , x-scope-orgid = a%2Cb,' };
  await send(general);
  await send({ ...general, OTEL_EXPORTER_OTLP_TRACES_HEADERS: 'authorization=traces' });
  assert.doesNotMatch(await send(general, 'me:hunter%407@'), /hunter/);
  assert.deepEqual(
    requests.map((headers) => [headers.authorization, headers['x-scope-orgid']]),
    [
      ['Bearer abc==', 'a,b'],
      ['traces', undefined],
      [`Basic ${btoa('me:hunter@7')}`, 'a,b'],
    ],
  );
  const isSilent = ({ message }: Error) => !message.includes('hunter');
  for (const value of ['hunter', 'a b=hunter', 'a=hunter%0Ax'])
    await assert.rejects(send({ OTEL_EXPORTER_OTLP_HEADERS: value }), isSilent);
  for (const text of ['me:hunter@localhost:4318', 'grpc://me:hunter@x', 'http://me:hunter/7@x'])
    assert.throws(() => otlpUrl(text), isSilent);
});
