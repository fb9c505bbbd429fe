import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PingGuard } from './ping-guard.ts';

test('pings at the permitted rate are accepted, and two early pings are tolerated', () => {
  const guard = new PingGuard(5000);
  for (let i = 0; i < 10; i++) assert.equal(guard.pinged(i * 5000, true), false);
  assert.equal(guard.pinged(45_100, true), false);
  assert.equal(guard.pinged(45_200, true), false);
  assert.equal(guard.pinged(45_300, true), true);
});

test('sending a message resets the count of pings that arrived too early', () => {
  const guard = new PingGuard(5000);
  for (let i = 0; i < 10; i++) {
    assert.equal(guard.pinged(i * 100, true), false);
    guard.sent();
  }
});

test('a client without active calls is flagged for too many pings even if it respects the minimum interval', () => {
  const guard = new PingGuard(5000);
  assert.deepEqual(
    [0, 10_000, 20_000, 30_000].map((ms) => guard.pinged(ms, false)),
    [false, false, false, true],
  );
});

test('without a minimum interval, all pings are accepted', () => {
  const guard = new PingGuard(0);
  for (let i = 0; i < 10; i++) assert.equal(guard.pinged(i, false), false);
});
