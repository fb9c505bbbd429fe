import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Traffic } from './traffic.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('isFirstOfFew is always true if there is one request per event loop iteration', async () => {
  const traffic = new Traffic();
  for (let i = 0; i < 3; i++) {
    assert.equal(traffic.isFirstOfFew(), true);
    await turn();
  }
});

test('after the first request of a burst, isFirstOfFew is false until requests arrive one at a time again', async () => {
  const traffic = new Traffic();
  assert.deepEqual(
    [traffic.isFirstOfFew(), traffic.isFirstOfFew(), traffic.isFirstOfFew()],
    [true, false, false],
  );
  await turn();
  assert.deepEqual([traffic.isFirstOfFew(), traffic.isFirstOfFew()], [false, false]);
  await turn();
  assert.equal(traffic.isFirstOfFew(), false);
  await turn();
  assert.equal(traffic.isFirstOfFew(), true);
});
