import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ConfigMap, errors } from '@kubelab/api';
import { type Logger, seededRandom, silentLogger } from '@kubelab/component-base';
import { FakeClock, takeInternalErrors } from '@kubelab/component-base/testing';
import { WATCH_FAILING, WATCH_RECOVERED } from '@kubelab/component-base/watch-health';
import { FakeKubeClient } from '../testing/index.ts';
import type { WatchOptions } from '../types.ts';
import { Reflector } from './reflector.ts';

/** What one watch request does: it fails, sends a bookmark and ends, or ends without events after some ms. */
type Reply = Error | { readonly bookmark: string } | number;

/** Starts a reflector whose watches get `replies` in order. The next watch stays open. */
function start(t: TestContext, replies: Reply[]) {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock });
  const watches: (WatchOptions & { atMs: number })[] = [];
  client.watch = async function* (_type, options = {}) {
    watches.push({ ...options, atMs: clock.monotonic() });
    const reply = replies.shift() ?? 3_600_000;
    if (reply instanceof Error) throw reply;
    if (typeof reply === 'number') await clock.sleep(reply, options.signal);
    else yield { type: 'BOOKMARK', resourceVersion: reply.bookmark };
  };

  const logged: string[] = [];
  const at = (level: string) => (message: string) => void logged.push(`${level}: ${message}`);
  const log: Logger = {
    ...silentLogger,
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    child: () => log,
  };
  const store = { replace() {}, upsert() {}, remove() {} };
  const stop = new AbortController();
  t.after(() => stop.abort());
  const running = new Reflector(client, ConfigMap, store, { clock, log, random: seededRandom(1) }).run(
    stop.signal,
  );

  const pauseBefore = (index: number) =>
    (watches[index]?.atMs ?? Number.NaN) - (watches[index - 1]?.atMs ?? 0);
  return { clock, watches, logged, pauseBefore, stop, running };
}

const failures = (count: number) =>
  Array.from({ length: count }, () => errors.serviceUnavailable('starting'));
const INTERRUPTED = 'list and watch interrupted';

test('REFL-1 a watch asks for bookmarks, lasts 5 to 10 minutes, and resumes from the last bookmark', async (t) => {
  const { clock, watches } = start(t, [{ bookmark: '42' }]);
  await clock.advance(1_000);

  const { resourceVersion, allowWatchBookmarks, timeoutSeconds = 0 } = watches[1] ?? {};
  assert.deepEqual([resourceVersion, allowWatchBookmarks], ['42', true]);
  assert.ok(timeoutSeconds >= 300 && timeoutSeconds < 600);
});

test('REFL-3 a server that ends each watch at once is not flooded, but a normal end causes no pause', async (t) => {
  const { clock, pauseBefore } = start(t, [1_000, 0, 0, 0, 0]);
  await clock.advance(10_000);
  assert.equal(pauseBefore(1), 1_000);
  assert.ok(pauseBefore(2) > 0 && pauseBefore(5) > 4 * pauseBefore(2));
});

test('REFL-3 an event resets the backoff, and the next error is logged again', async (t) => {
  const { clock, logged, pauseBefore } = start(t, [...failures(6), { bookmark: '42' }, ...failures(1)]);
  await clock.advance(10_000);
  assert.ok(pauseBefore(6) > 1_000 && pauseBefore(8) < 200);
  assert.deepEqual(logged, [`warn: ${INTERRUPTED}`, `warn: ${INTERRUPTED}`]);
});

test('expired history is no warning, and ends the report of a failing watch', async (t) => {
  const { clock, logged } = start(t, [...failures(16), errors.expired('too old')]);
  await clock.advance(30_000);
  assert.deepEqual(logged.slice(1), [
    `warn: ${WATCH_FAILING}`,
    `info: ${WATCH_RECOVERED}`,
    `info: ${INTERRUPTED}`,
  ]);
});

test('a programming error is logged as an error, and the watch is retried', async (t) => {
  const { clock, logged, watches } = start(t, [new TypeError('a bug')]);
  await clock.advance(1_000);
  assert.match(logged.join(), /^error: /);
  assert.equal(takeInternalErrors(/a bug/).length, 1);
  assert.equal(watches.length, 2);
});

test('stopping a reflector logs no error', async (t) => {
  const { clock, logged, running, stop } = start(t, []);
  await clock.advance(1_000);
  stop.abort();
  await running;
  assert.deepEqual(logged, []);
});
