import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigMap, DeviceClass, errors } from '@kubelab/api';
import { type Logger, seededRandom, silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { WATCH_FAILING, WATCH_RECOVERED } from '@kubelab/component-base/watch-health';
import { failing, FakeKubeClient } from '../testing/index.ts';
import { TransportError } from '../transport/transport.ts';
import { createInformerFactory } from './factory.ts';

function setUp() {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock });
  const informers = createInformerFactory(client, { clock, random: seededRandom(1), log: silentLogger });
  const maps = informers.of(ConfigMap);
  const told: string[] = [];
  maps.addHandler({
    onAdd: ({ metadata, data }, isInitial) =>
      told.push(`+${metadata.name}=${data?.['x'] ?? ''}${isInitial ? '!' : ''}`),
    onUpdate: (old, map) =>
      told.push(`~${map.metadata.name}:${old.data?.['x'] ?? ''}>${map.data?.['x'] ?? ''}`),
    onDelete: ({ metadata }) => told.push(`-${metadata.name}`),
  });
  const stop = new AbortController();
  const map = (name: string, x = '') => ({ metadata: { name }, data: { x } });
  const lists = () => client.actions.filter(({ verb }) => verb === 'list').length;
  return { clock, client, informers, maps, told, stop, map, lists };
}

test('INF-1 INF-2 objects from the first list are marked as initial, and later changes are reported as they happen', async () => {
  const { clock, client, informers, maps, told, stop, map } = setUp();
  client.seed(ConfigMap, map('a', '1'));
  informers.start(stop.signal);
  assert.equal(maps.hasSynced(), false);
  await informers.waitForSync();
  assert.equal(maps.hasSynced(), true);
  assert.deepEqual(told, ['+a=1!']);
  await clock.advance(1);
  client.seed(ConfigMap, map('b', '1'));
  client.mutate(ConfigMap, 'default/a', (object) => (object.data = { x: '2' }));
  client.removeNow(ConfigMap, 'default/b');
  await clock.advance(1);
  assert.deepEqual(told, ['+a=1!', '+b=1', '~a:1>2', '-b']);
  assert.equal(maps.get('default/a')?.data?.['x'], '2');
  assert.equal(maps.byNamespace('default').length, 1);
  stop.abort();
});

for (const [name, error] of [
  ['ended by the server', undefined],
  ['lost', new TransportError('https://a', 'reset', { maybeSent: true })],
] as const) {
  test(`REFL-1 after a watch was ${name}, the informer resumes without relisting or duplicating events`, async () => {
    const { clock, client, informers, told, stop, map, lists } = setUp();
    client.seed(ConfigMap, map('a', '1'));
    informers.start(stop.signal);
    await clock.advance(1);
    client.dropWatches(error);
    client.mutate(ConfigMap, 'default/a', (object) => (object.data = { x: '2' }));
    client.seed(ConfigMap, map('b'));
    await clock.advance(200);
    assert.deepEqual(told, ['+a=1!', '~a:1>2', '+b=']);
    assert.equal(lists(), 1);
    assert.equal(client.watchCount, 1);
    stop.abort();
  });
}

test('REFL-2 after a compaction, the informer relists and reports only the differences', async () => {
  const { clock, client, informers, told, stop, map, lists } = setUp();
  client.seed(ConfigMap, map('same', '1'), map('changed', '1'), map('gone', '1'), map('reborn', '1'));
  informers.start(stop.signal);
  await clock.advance(1);
  told.length = 0;
  client.dropWatches();
  client.mutate(ConfigMap, 'default/changed', (object) => (object.data = { x: '2' }));
  client.removeNow(ConfigMap, 'default/gone');
  client.removeNow(ConfigMap, 'default/reborn');
  client.seed(ConfigMap, map('new', '1'), map('reborn', '2'));
  client.forgetHistory();
  await clock.advance(500);
  assert.equal(lists(), 2);
  assert.deepEqual(told.toSorted(), ['+new=1', '+reborn=2', '-gone', '-reborn', '~changed:1>2']);
  client.mutate(ConfigMap, 'default/new', (object) => (object.data = { x: '3' }));
  await clock.advance(1);
  assert.equal(told.at(-1), '~new:1>3', 'and watches again');
  stop.abort();
});

test('INF-1 a duplicate event is reported once', async () => {
  const { clock, client, informers, maps, told, stop, map } = setUp();
  client.seed(ConfigMap, map('a', '1'));
  const watch = client.watch.bind(client);
  client.watch = async function* (type, options) {
    for await (const event of watch(type, options)) {
      yield event;
      yield event;
    }
  };
  informers.start(stop.signal);
  await clock.advance(1);
  client.seed(ConfigMap, map('b', '1'));
  client.mutate(ConfigMap, 'default/a', (object) => (object.data = { x: '2' }));
  client.removeNow(ConfigMap, 'default/b');
  await clock.advance(1);
  assert.deepEqual(told, ['+a=1!', '+b=1', '~a:1>2', '-b']);
  assert.equal(maps.list().length, 1);
  stop.abort();
});

test('REFL-3 a failing server is retried with backoff, and a healthy one is not polled', async () => {
  const { clock, client, informers, maps, stop } = setUp();
  client.intercept(failing({ verb: 'list' }, errors.serviceUnavailable('starting'), 6));
  informers.start(stop.signal);
  await clock.advance(40);
  const early = client.actions.length;
  await clock.advance(500);
  const middle = client.actions.length;
  assert.ok(early <= 2 && middle <= 6, `${early} ${middle}`);
  await clock.advance(10_000);
  assert.equal(maps.hasSynced(), true);
  client.clearActions();
  await clock.advance(60_000);
  assert.equal(client.actions.length, 0);
  assert.equal(clock.pendingTimers, 0);
  stop.abort();
});

test('a collection that spans several pages is read completely', async () => {
  const { clock, client, informers, maps, stop, map } = setUp();
  for (let i = 0; i < 1201; i++) client.seed(ConfigMap, map(`m-${i}`));
  informers.start(stop.signal);
  await clock.advance(1);
  assert.equal(maps.list().length, 1201);
  stop.abort();
});

test('informers are shared per resource and scope, support indexes, and replay objects to late handlers', async () => {
  const { clock, client, informers, maps, stop, map } = setUp();
  assert.equal(informers.of(ConfigMap), maps);
  const scope = { fieldSelector: 'metadata.name=a' };
  const filtered = informers.filtered(ConfigMap, scope);
  assert.equal(informers.filtered(ConfigMap, scope), filtered);
  assert.notEqual(filtered, maps);
  maps.addIndex('x', (object) => [object.data?.['x'] ?? '']);
  client.seed(ConfigMap, map('a', '1'), map('b', '1'));
  informers.start(stop.signal);
  await clock.advance(1);
  assert.equal(maps.byIndex('x', '1').length, 2);
  assert.deepEqual(
    filtered.list().map(({ metadata }) => metadata.name),
    ['a'],
  );
  const late: string[] = [];
  maps.addHandler({ onAdd: ({ metadata }) => late.push(metadata.name) });
  assert.deepEqual(late, ['a', 'b']);
  stop.abort();
});

test('with optionalGroups, an informer for a non-core resource that is not served yet syncs with an empty list', async () => {
  const { clock, client, stop } = setUp();
  const deps = { clock, random: seededRandom(1), log: silentLogger };
  const informers = createInformerFactory(client, deps, { optionalGroups: true });
  const [classes, maps] = [informers.of(DeviceClass), informers.of(ConfigMap)];
  client.seed(DeviceClass, { metadata: { name: 'gpu' }, spec: {} });
  let isServed = false;
  client.intercept(() => (isServed ? undefined : errors.noSuchPath()));
  informers.start(stop.signal);
  await clock.advance(1000);
  assert.deepEqual([classes.hasSynced(), classes.list().length, maps.hasSynced()], [true, 0, false]);
  isServed = true;
  await clock.advance(5000);
  assert.deepEqual([classes.list().length, maps.hasSynced()], [1, true]);
  stop.abort();
});

/** Runs an informer whose watches fail with `state.error`, or else end at their timeout. */
function failingInformer(error: Error | undefined) {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock });
  const state = { error };
  // oxlint-disable-next-line require-yield
  client.watch = async function* (_type, options) {
    if (state.error !== undefined) throw state.error;
    await clock.sleep((options?.timeoutSeconds ?? 0) * 1000, options?.signal);
  };
  const logged: string[] = [];
  const record = (msg: string) => void logged.push(msg);
  const log: Logger = { ...silentLogger, warn: record, info: record, child: () => log };
  const informers = createInformerFactory(client, { clock, random: seededRandom(1), log });
  informers.of(ConfigMap);
  const stop = new AbortController();
  informers.start(stop.signal);
  return { clock, state, logged, stop };
}

const INTERRUPTED = 'list and watch interrupted';

test('a lasting error is reported every 30 seconds, until a watch works even without an event', async () => {
  const { clock, state, logged, stop } = failingInformer(errors.unauthorized());
  await clock.advance(14_000);
  assert.deepEqual(logged, [INTERRUPTED]);
  await clock.advance(40_000);
  assert.deepEqual(logged.splice(0), [INTERRUPTED, WATCH_FAILING, WATCH_FAILING]);
  state.error = undefined;
  await clock.advance(5000);
  assert.deepEqual(logged, [WATCH_RECOVERED]);
  stop.abort();
});

test('a report is withdrawn when the informer stops', async () => {
  const { clock, logged, stop } = failingInformer(errors.unauthorized());
  await clock.advance(20_000);
  stop.abort();
  await clock.advance(1);
  assert.deepEqual(logged, [INTERRUPTED, WATCH_FAILING, WATCH_RECOVERED]);
});

test('short outages do not add up, and a resource that is not served is not a failure', async () => {
  const { clock, state, logged, stop } = failingInformer(undefined);
  const refused = new TransportError('https://a', 'refused', { maybeSent: false });
  for (let step = 0; step < 200; step++) {
    state.error = step % 2 === 0 ? refused : undefined;
    await clock.advance(10_000);
  }
  state.error = errors.notFound(ConfigMap, '');
  await clock.advance(1_000_000);
  assert.deepEqual(new Set(logged), new Set([INTERRUPTED]));
  stop.abort();
});
