import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setAwakeTimer } from './clock.ts';
import { realClock } from './real-clock.ts';

test('an awake timer leaves time for a response that arrived while the process was stalled', async () => {
  const fired: string[] = [];
  const answered = Promise.withResolvers<void>();
  realClock.setTimer(20, () => fired.push('ordinary'));
  const awake = setAwakeTimer(realClock, 20, () => fired.push('awake'));
  realClock.setTimer(1, () => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 40);
    realClock.setTimer(1, () => setImmediate(answered.resolve));
  });
  await answered.promise;
  awake.cancel();
  assert.deepEqual(fired, ['ordinary']);
  await new Promise<void>((resolve) => setAwakeTimer(realClock, 5, resolve));
});
