import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { Servers } from './servers.ts';
import { keepSpread } from './spread.ts';

const URLS = ['a', 'b', 'c'];

test('CLIENT-2 clients spread across the ready servers, and move back to a failed server once it recovers', async (t) => {
  const deps = { clock: new FakeClock(), random: seededRandom(1) };
  const ready = new Set(['a']);
  const stop = new AbortController();
  const clients = Array.from({ length: 90 }, () => new Servers(URLS, deps.clock, deps.random));
  const loops = clients.map((servers) =>
    keepSpread(servers, async ({ url }) => ready.has(url), deps, AbortSignal.any([stop.signal])),
  );
  t.after(() => {
    stop.abort();
    return Promise.all(loops);
  });
  const countsLater = async () => {
    await deps.clock.advance(40_000);
    return URLS.map((url) => clients.filter((servers) => servers.pick().server.url === url).length);
  };
  assert.deepEqual(await countsLater(), [90, 0, 0]);

  ready.add('b').add('c');
  const spread = await countsLater();
  assert.ok(Math.min(...spread) >= 20, `clients per server: ${spread.join(', ')}`);

  ready.delete('b');
  for (const servers of clients) {
    const { server } = servers.pick();
    if (server.url === 'b') servers.failed(server, new Error('reset'), server.lost.signal);
    servers.pick();
  }
  assert.equal((await countsLater())[1], 0);

  ready.add('b');
  assert.deepEqual(await countsLater(), spread);
});
