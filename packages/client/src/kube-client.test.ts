import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import { Endpoints, Lease } from '@kubelab/api';
import { seededRandom, silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { createClient } from './kube-client.ts';
import type { ClientConfig } from './types.ts';

const ref = { namespace: 'default', name: 'web' };

async function connect(t: TestContext, config: Partial<ClientConfig>) {
  const server = createServer((_, response) => response.writeHead(200, { warning: '299 - "old"' }).end('{}'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const servers = [`http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const [clock, warn] = [new FakeClock(), t.mock.fn()];
  const deps = { clock, random: seededRandom(1), log: { ...silentLogger, warn } };
  const client = createClient({ servers, userAgent: 'test', ...config }, deps);
  t.after(() => [client.close(), server.close()]);
  return { client, clock, warn };
}

test('calls beyond the burst wait for their turn, except for Leases, until the client is closed', async (t) => {
  const { client, clock } = await connect(t, { rateLimit: { qps: 2, burst: 2 } });
  const sleep = t.mock.method(clock, 'sleep');
  const get = () => client.get(Endpoints, ref);
  await Promise.all([get(), get()]);
  const [third, fourth] = [get(), get()];
  await client.get(Lease, ref);
  assert.deepEqual(
    sleep.mock.calls.map((call) => call.arguments[0]),
    [500, 1000],
  );
  await clock.advance(500);
  await third;
  client.close();
  await assert.rejects(fourth);
});

test('warnings are logged unless the client ignores them', async (t) => {
  for (const ignoresWarnings of [false, true]) {
    const { client, warn } = await connect(t, { ignoresWarnings });
    await client.get(Endpoints, ref);
    assert.equal(warn.mock.callCount(), ignoresWarnings ? 0 : 1);
  }
});
