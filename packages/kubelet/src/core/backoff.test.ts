import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Backoff, goDuration } from './backoff.ts';

test('the first restart is immediate, then the backoff doubles from 10 s to 5 min and resets after 10 minutes', () => {
  const backoff = new Backoff();
  const delays: number[] = [];
  let nowMs = 0;
  for (let i = 0; i < 8; i++) {
    delays.push(backoff.remainingMs('k', nowMs, nowMs) / 1000);
    nowMs += backoff.remainingMs('k', nowMs, nowMs);
    backoff.next('k', nowMs, nowMs);
  }
  assert.deepEqual(delays, [0, 10, 20, 40, 80, 160, 300, 300]);
  const muchLater = nowMs + 601_000;
  assert.equal(backoff.remainingMs('k', muchLater, muchLater), 0);
  backoff.next('k', muchLater, muchLater);
  assert.equal(backoff.delayMs('k'), 10_000);
  assert.deepEqual([10_000, 80_000, 300_000].map(goDuration), ['10s', '1m20s', '5m0s']);
});

test('a lower maximum also limits the first delay', () => {
  const delays = (backoff: Backoff) =>
    [0, 1, 2].map((nowMs) => (backoff.next('a', nowMs, nowMs), backoff.delayMs('a')));
  assert.deepEqual(delays(new Backoff(2000)), [2000, 2000, 2000]);
  assert.deepEqual(delays(new Backoff(25_000)), [10_000, 20_000, 25_000]);
});
