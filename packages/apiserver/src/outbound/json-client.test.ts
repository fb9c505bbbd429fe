import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realClock } from '@kubelab/component-base';
import { WebhookServer } from '../testing/webhook-server.ts';
import { JsonClient, remoteOf } from './json-client.ts';

test('a keep-alive connection that the server has closed is replaced', async (t) => {
  const server = await WebhookServer.start();
  const client = new JsonClient({
    url: `https://127.0.0.1:${server.port}/`,
    ca: Buffer.from(server.caBundle, 'base64'),
  });
  t.after(() => {
    client.close();
    server.close();
  });
  const used = new Set<unknown>();
  server.respond = () => (response) => {
    if (used.has(response.socket)) response.socket?.destroy();
    used.add(response.socket);
    response.end('{}');
  };
  for (let i = 0; i < 3; i++) assert.deepEqual(await client.ask(10_000, {}), {});
  server.respond = () => (response) => void response.socket?.destroy();
  await assert.rejects(client.ask(10_000, {}), /socket hang up/);
});

test('a webhook call gets up to five attempts on 429, 500 or 504, and is not retried on other status codes', async (t) => {
  const server = await WebhookServer.start();
  const client = new JsonClient({
    url: `https://127.0.0.1:${server.port}/`,
    ca: Buffer.from(server.caBundle, 'base64'),
  });
  t.after(() => {
    client.close();
    server.close();
  });
  const asked = (...codes: number[]) => {
    server.respond = () => (response) => void response.writeHead(codes.shift() ?? 200).end('{}');
    return client.askWithRetries(10_000, {}, { clock: realClock, firstPauseMs: 1 });
  };
  assert.deepEqual(await asked(429, 500, 504, 500), {});
  await assert.rejects(asked(500, 500, 500, 500, 504), /unexpected status 504/);
  await assert.rejects(asked(403), /unexpected status 403/);
});

test("a server's certificate is verified unless the kubeconfig sets insecure-skip-tls-verify", async (t) => {
  const server = await WebhookServer.start();
  t.after(() => server.close());
  server.respond = () => '{}';
  const ask = (skips: boolean) => {
    const cluster = { server: `https://127.0.0.1:${server.port}/`, 'insecure-skip-tls-verify': skips };
    const remote = remoteOf(JSON.stringify({ clusters: [{ cluster }] }), () => Buffer.of());
    return new JsonClient(remote).ask(10_000, {});
  };
  await assert.rejects(ask(false), /certificate/);
  assert.deepEqual(await ask(true), {});
});
