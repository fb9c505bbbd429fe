import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Traffic } from './traffic.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('a single request per event loop iteration is always reported as the only request', async () => {
  const traffic = new Traffic();
  for (let i = 0; i < 3; i++) {
    assert.equal(traffic.isFirstOfFew(), true);
    await turn();
  }
});

test('only the first request of a burst is reported as the only request, and no request in the following bursts is', async () => {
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
