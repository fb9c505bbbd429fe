import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settle } from '@kubelab/component-base/testing';
import { slowStart } from './slow-start.ts';

function start(count: number) {
  const running: PromiseWithResolvers<void>[] = [];
  const begun: number[] = [];
  const result = slowStart(count, (index) => {
    const call = Promise.withResolvers<void>();
    begun.push(index);
    running.push(call);
    return call.promise;
  });
  return { running, begun, result };
}

test('slow start allows one more concurrent call after each success, up to 64', async () => {
  const { running, begun, result } = start(300);
  const sizes: number[] = [];
  while (running.length > 0) {
    sizes.push(running.length);
    for (const { resolve } of running.splice(0)) resolve();
    await settle();
  }
  assert.deepEqual(sizes, [1, 2, 4, 8, 16, 32, 64, 64, 64, 45]);
  assert.deepEqual(begun, [...Array.from({ length: 300 }).keys()]);
  assert.deepEqual(await result, { succeeded: 300 });
  assert.deepEqual(await start(0).result, { succeeded: 0 });
});

test('slow start makes no new calls after a failure, but counts in-flight calls that succeed', async () => {
  const { running, begun, result } = start(10);
  const error = new Error('quota');
  running[0]?.resolve();
  await settle();
  running[1]?.reject(error);
  await settle();
  running[2]?.resolve();
  assert.deepEqual(await result, { succeeded: 2, error });
  assert.deepEqual(begun, [0, 1, 2]);
});
