import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigMap, objectKey } from '@kubelab/api';
import { AssertionError, seededRandom, silentLogger } from '@kubelab/component-base';
import { FakeClock, settle, takeInternalErrors } from '@kubelab/component-base/testing';
import { createInformerFactory } from '../informer/factory.ts';
import { FakeKubeClient } from '../testing/index.ts';
import { type ControllerSpec, done, type Result } from '../types.ts';
import { createController, runControllers, terminal } from './controller.ts';

function setUp(reconcile: (key: string) => Promise<Result>, workers = 1) {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock });
  const deps = { clock, random: seededRandom(1), log: silentLogger };
  const informers = createInformerFactory(client, deps);
  const stop = new AbortController();
  const maps = informers.of(ConfigMap);
  const spec: ControllerSpec = {
    name: 'test',
    workers,
    watch(enqueue) {
      maps.addHandler({
        onAdd: (map) => enqueue(objectKey(map)),
        onUpdate: (_, map) => enqueue(objectKey(map)),
      });
    },
    reconcile,
  };
  const controller = createController(spec, deps);
  const run = () => runControllers([controller], informers, stop.signal);
  return { clock, client, stop, run, maps };
}

test('reconcile runs only after the caches have synced, and again for every change', async () => {
  const seen: [string, string | undefined][] = [];
  const { clock, client, stop, run, maps } = setUp(async (key) => {
    seen.push([key, maps.get(key)?.data?.['x']]);
    return done;
  });
  client.seed(ConfigMap, { metadata: { name: 'a' }, data: { x: '1' } });
  const running = run();
  await clock.advance(10);
  client.mutate(ConfigMap, 'default/a', (map) => (map.data = { x: '2' }));
  await clock.advance(10);
  assert.deepEqual(seen, [
    ['default/a', '1'],
    ['default/a', '2'],
  ]);
  stop.abort();
  await running;
});

test('changes to a key during its restMs delay cause a single reconcile, and other keys are not blocked', async () => {
  const seen: string[] = [];
  const { clock, client, stop, run } = setUp(async (key) => {
    seen.push(key);
    return { restMs: 1000 };
  });
  client.seed(ConfigMap, { metadata: { name: 'a' } });
  const running = run();
  for (const x of ['1', '2', '3']) {
    await clock.advance(10);
    client.mutate(ConfigMap, 'default/a', (map) => (map.data = { x }));
  }
  client.seed(ConfigMap, { metadata: { name: 'b' } });
  await clock.advance(10);
  assert.deepEqual(seen, ['default/a', 'default/b']);
  await clock.advance(5000);
  assert.deepEqual(seen, ['default/a', 'default/b', 'default/a']);
  stop.abort();
  await running;
});

test('a reconcile that throws is retried with backoff until it succeeds', async () => {
  let passCount = 0;
  const { clock, client, stop, run } = setUp(async () => {
    if (++passCount < 4) throw new Error('not yet');
    return done;
  });
  client.seed(ConfigMap, { metadata: { name: 'a' } });
  const running = run();
  await clock.advance(0);
  assert.equal(passCount, 1);
  await clock.advance(5);
  assert.equal(passCount, 2);
  await clock.advance(10 + 20);
  assert.equal(passCount, 4);
  await clock.advance(60_000);
  assert.equal(passCount, 4);
  assert.equal(clock.pendingTimers, 0, 'nothing ticks at rest');
  stop.abort();
  await running;
});

test('requeueAfterMs schedules another reconcile, and a terminal error does not', async () => {
  let passCount = 0;
  const { clock, client, stop, run } = setUp(async () => {
    passCount++;
    if (passCount === 2) throw terminal('hopeless');
    return { requeueAfterMs: 1000 };
  });
  client.seed(ConfigMap, { metadata: { name: 'a' } });
  const running = run();
  await clock.advance(999);
  assert.equal(passCount, 1);
  await clock.advance(60_000);
  assert.equal(passCount, 2);
  stop.abort();
  await running;
});

test('WQ-2 different keys are processed concurrently, but the same key never is', async () => {
  const running = new Set<string>();
  let together = 0;
  const { clock, client, stop, run } = setUp(async (key) => {
    assert.ok(!running.has(key));
    running.add(key);
    together = Math.max(together, running.size);
    await settle();
    running.delete(key);
    return done;
  }, 3);
  client.seed(ConfigMap, { metadata: { name: 'a' } }, { metadata: { name: 'b' } });
  const ended = run();
  for (let i = 0; i < 5; i++) {
    client.mutate(ConfigMap, 'default/a', (map) => (map.data = { i: String(i) }));
    await clock.advance(1);
  }
  assert.equal(together, 2);
  stop.abort();
  await ended;
});

test('a bug in one reconciliation is counted and retried, and other keys are still reconciled', async () => {
  const seen: string[] = [];
  const { clock, client, stop, run } = setUp(async (key) => {
    seen.push(key);
    if (seen.length === 1) throw new AssertionError('X-1');
    return done;
  });
  client.seed(ConfigMap, { metadata: { name: 'a' } });
  client.seed(ConfigMap, { metadata: { name: 'b' } });
  const ended = run();
  await clock.advance(100);
  assert.deepEqual(seen, ['default/a', 'default/b', 'default/a']);
  assert.equal(takeInternalErrors(/X-1/).length, 1);
  stop.abort();
  await ended;
});

test('a handler or an index that throws for one object affects no other handler or object', async () => {
  const seen: string[] = [];
  const { clock, client, stop, run, maps } = setUp(async () => done);
  const nameOf = ({ metadata }: { metadata: { name: string } }) => {
    if (metadata.name === 'a') throw new AssertionError('X-2');
    return [metadata.name];
  };
  maps.addIndex('name', nameOf);
  maps.addHandler({ onAdd: nameOf });
  maps.addHandler({ onAdd: ({ metadata }) => seen.push(metadata.name) });
  client.seed(ConfigMap, { metadata: { name: 'a' } });
  client.seed(ConfigMap, { metadata: { name: 'b' } });
  const ended = run();
  await clock.advance(10);
  assert.deepEqual(seen, ['a', 'b']);
  assert.equal(maps.byIndex('name', 'b').length, 1);
  assert.equal(takeInternalErrors(/X-2/).length, 2);
  stop.abort();
  await ended;
});
