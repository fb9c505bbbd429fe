import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Metrics } from '@kubelab/component-base';
import { FakeClock, metricValue, settle } from '@kubelab/component-base/testing';
import { WorkQueue } from './work-queue.ts';

function setUp() {
  const clock = new FakeClock();
  return { clock, queue: new WorkQueue({ clock }) };
}

test('WQ-1 a key that is added many times is processed once', async () => {
  const { queue } = setUp();
  for (let i = 0; i < 5; i++) queue.add('a');
  queue.add('b');
  assert.equal(queue.depth, 2);
  assert.equal(await queue.get(), 'a');
  assert.equal(await queue.get(), 'b');
  assert.equal(queue.depth, 0);
});

test('WQ-2 a key that is added while being processed is queued again after done', async () => {
  const { queue } = setUp();
  queue.add('a');
  assert.equal(await queue.get(), 'a');
  queue.add('a');
  queue.add('a');
  let second: string | undefined;
  const waiting = queue.get().then((key) => (second = key));
  await settle();
  assert.equal(second, undefined);
  queue.done('a');
  await waiting;
  assert.equal(second, 'a');
  queue.done('a');
  assert.equal(queue.depth, 0);
});

test('WQ-2 calling done for a key that is not being processed throws', () => {
  const { queue } = setUp();
  assert.throws(() => queue.done('a'), /WQ-2/);
});

test('WQ-3 repeated addAfter calls queue a key once, after the shortest delay, and add cancels a pending delay', async () => {
  const { clock, queue } = setUp();
  queue.addAfter('a', 1000);
  queue.addAfter('a', 100);
  queue.addAfter('a', 500);
  await clock.advance(99);
  assert.equal(queue.depth, 0);
  await clock.advance(1);
  assert.equal(queue.depth, 1);
  await clock.advance(2000);
  assert.equal(queue.depth, 1);
  queue.addAfter('b', 1000);
  queue.add('b');
  assert.equal(queue.waitingCount, 0);
  assert.equal(clock.pendingTimers, 0);
});

test("a key's backoff doubles from 5 ms to 30 s, and resets after a success", async () => {
  const { clock, queue } = setUp();
  const delays: number[] = [];
  for (let i = 0; i < 16; i++) {
    const startMs = clock.monotonic();
    queue.addRateLimited('a');
    while (queue.depth === 0) await clock.advance(5);
    delays.push(clock.monotonic() - startMs);
    queue.done((await queue.get()) ?? '');
  }
  assert.deepEqual(delays.slice(0, 5), [5, 10, 20, 40, 80]);
  assert.equal(delays.at(-1), 30_000);
  queue.forget('a');
  assert.equal(queue.failureCount('a'), 0);
});

test('shutting down drops queued keys and wakes waiting workers', async () => {
  const { clock, queue } = setUp();
  const waiting = queue.get();
  queue.addAfter('a', 10);
  queue.shutDown();
  assert.equal(await waiting, undefined);
  queue.add('b');
  assert.equal(await queue.get(), undefined);
  assert.equal(clock.pendingTimers, 0);
});

test('the metrics tell how long keys wait and how long they are processed', async () => {
  const [clock, metrics] = [new FakeClock(), new Metrics()];
  const queue = new WorkQueue({ clock, metrics, name: 'jobs' });
  const values = (...names: string[]) =>
    Promise.all(names.map((name) => metricValue(metrics, `workqueue_${name}`, { name: 'jobs' })));
  for (const key of ['a', 'a', 'b']) queue.add(key);
  await clock.advance(2000);
  await queue.get();
  await clock.advance(3000);
  assert.deepEqual(
    await values('adds_total', 'depth', 'queue_duration_seconds_sum', 'unfinished_work_seconds'),
    [2, 1, 2, 3],
  );
  queue.doneAfter('a', 1000);
  await clock.advance(1000);
  assert.deepEqual(await values('work_duration_seconds_sum', 'longest_running_processor_seconds'), [3, 0]);
});

test('a delay includes the time for which the machine sleeps, and ignores a clock that is set back', async () => {
  const HOUR_MS = 3_600_000;
  const { clock, queue } = setUp();
  queue.addAfter('overdue', HOUR_MS);
  queue.addAfter('later', 9 * HOUR_MS);

  clock.suspend(8 * HOUR_MS);
  await clock.advance(30_000);
  assert.equal(queue.depth, 1);
  assert.equal(await queue.get(), 'overdue');

  clock.suspend(-2 * HOUR_MS);
  await clock.advance(HOUR_MS - 30_001);
  assert.equal(queue.depth, 0);
  await clock.advance(1);
  assert.deepEqual([queue.depth, clock.pendingTimers], [1, 0]);
});

test('WQ-3 a key without a delay is queued at once, and a replaced delay never fires', async () => {
  const { clock, queue } = setUp();
  queue.addAfter('now', 0);
  queue.addAfter('soon', 1000);
  queue.addAfter('soon', 1);
  assert.equal(queue.depth, 1);

  await clock.advance(1);
  assert.deepEqual([await queue.get(), await queue.get()], ['now', 'soon']);
  queue.done('soon');
  await clock.advance(2000);
  assert.equal(queue.depth, 0);
});

test('WQ-2 a key that rests after its pass is not processed again until the rest is over', async () => {
  const { clock, queue } = setUp();
  queue.add('a');
  await queue.get();
  queue.doneAfter('a', 100);
  queue.add('a');

  await clock.advance(99);
  assert.equal(queue.depth, 0);
  await clock.advance(1);
  assert.equal(queue.depth, 1);
});

test('after a shutdown, no key is handed out and no timer keeps the process alive', async () => {
  const { clock, queue } = setUp();
  for (const key of ['resting', 'running', 'dirty', 'queued']) queue.add(key);
  for (let worker = 0; worker < 3; worker++) await queue.get();
  queue.doneAfter('resting', 100);
  queue.add('dirty');
  queue.addAfter('delayed', 100);

  queue.shutDown();
  queue.addAfter('late', 100);
  queue.doneAfter('running', 100);
  queue.done('dirty');
  assert.deepEqual([await queue.get(), queue.waitingCount, clock.pendingTimers], [undefined, 0, 0]);
});

test('the metrics count retries, and a finished key is no longer unfinished work', async () => {
  const [clock, metrics] = [new FakeClock(), new Metrics()];
  const queue = new WorkQueue({ clock, metrics, name: 'jobs' });
  queue.add('a');
  await queue.get();
  queue.addRateLimited('a');
  queue.done('a');
  await clock.advance(1000);

  assert.equal(await metricValue(metrics, 'workqueue_retries_total', { name: 'jobs' }), 1);
  assert.equal(await metricValue(metrics, 'workqueue_unfinished_work_seconds', { name: 'jobs' }), 0);
});

test("a long-running controller's memory does not grow with each rest of a key", async (t) => {
  const { clock, queue } = setUp();
  const setTimer = t.mock.method(clock, 'setTimer');
  queue.add('a');
  await queue.get();
  queue.doneAfter('a', 100);
  await clock.advance(100);

  // A shutdown cancels every timer that the queue still holds.
  const cancel = t.mock.method(setTimer.mock.calls[0]?.result ?? assert.fail(), 'cancel');
  queue.shutDown();
  assert.equal(cancel.mock.callCount(), 0);
});
