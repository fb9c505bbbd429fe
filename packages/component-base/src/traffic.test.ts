import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Traffic } from './traffic.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('a single request per iteration is always reported as alone', async () => {
  const traffic = new Traffic();
  for (let i = 0; i < 3; i++) {
    assert.equal(traffic.isFirstOfFew(), true);
    await turn();
  }
});

test('in a burst only the first request is reported as alone, and none is in the following bursts', async () => {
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
