import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { PodBoundHelper } from './pod-bound.ts';

test('PodBoundHelper runs its task only while a pod exists, and stops it before starting it for a new pod', async () => {
  const seen: string[] = [];
  const helper = new PodBoundHelper(async (signal) => {
    seen.push('start');
    await once(signal, 'abort');
    await turn();
    seen.push('stop');
  });
  const after = async (...changes: string[][]) => {
    for (const uids of changes) helper.follow(uids);
    await turn();
    await turn();
    return seen.splice(0);
  };
  assert.deepEqual(await after([]), []);
  assert.deepEqual(await after(['a'], ['a', 'b']), ['start']);
  assert.deepEqual(await after(['a', 'b']), []);
  assert.deepEqual(await after(['b']), []);
  assert.deepEqual(await after(['b', 'c']), ['stop', 'start']);
  assert.deepEqual(await after([]), ['stop']);
  // A reset can restore a pod with its original UID.
  assert.deepEqual(await after(['c']), ['start']);
  await helper.stop();
  assert.deepEqual(seen, ['stop']);
});
