import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Semaphore } from './semaphore.ts';

test('a semaphore enforces its limit, and urgent work runs first', async () => {
  const semaphore = new Semaphore(2);
  const order: string[] = [];
  let running = 0;
  const work = (name: string) => async () => {
    running++;
    assert.ok(running <= 2);
    await new Promise((resolve) => setImmediate(resolve));
    order.push(name);
    running--;
  };
  await Promise.all([
    ...['a', 'b', 'c', 'd'].map((name) => semaphore.run(work(name))),
    semaphore.run(work('urgent'), true),
  ]);
  assert.deepEqual(order, ['a', 'b', 'urgent', 'c', 'd']);
});
