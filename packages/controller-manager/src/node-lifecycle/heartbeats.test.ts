import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GRACE_MS, STARTUP_GRACE_MS, start } from '../testing/heartbeats.ts';
import { NodeHeartbeats } from './heartbeats.ts';

test('without the adaptive policy, the grace period is fixed, however late the heartbeats are', () => {
  const heartbeats = new NodeHeartbeats({ graceMs: GRACE_MS, startupGraceMs: STARTUP_GRACE_MS, nowMs: 0 });
  heartbeats.record('a', 0, false);

  for (let nowMs = 3_500; nowMs < 30_000; nowMs += 3_500) {
    heartbeats.recordContact(nowMs - 1_750);
    heartbeats.record('a', nowMs, true);
    assert.equal(heartbeats.msLeft('a', nowMs), GRACE_MS);
  }
});

test('NL-1 a node has the startup grace period from before it is first seen until its first heartbeat', () => {
  const { heartbeats, now } = start();
  assert.equal(heartbeats.msLeft('a', now()), STARTUP_GRACE_MS);
  assert.equal(heartbeats.isHeartbeatOnTime('a', now()), false);

  const steps = [false, false, true, true].map((isHeartbeat) => ({
    isFirst: heartbeats.record('a', now(), isHeartbeat),
    leftMs: heartbeats.msLeft('a', now()),
  }));
  assert.deepEqual(steps, [
    { isFirst: false, leftMs: STARTUP_GRACE_MS },
    { isFirst: false, leftMs: STARTUP_GRACE_MS },
    { isFirst: true, leftMs: GRACE_MS },
    { isFirst: false, leftMs: GRACE_MS },
  ]);
});

test('NL-2 the time in which the controller was cut off does not count against any node', () => {
  for (const [gapMs, leftMs] of [
    [GRACE_MS / 2, GRACE_MS / 2],
    [GRACE_MS / 2 + 1, GRACE_MS],
    [600_000, GRACE_MS],
  ] as const) {
    const { heartbeats, now } = start('a', 'b');
    heartbeats.record('a', now() + gapMs, false);
    assert.equal(heartbeats.msLeft('b', now() + gapMs), leftMs, `after ${gapMs} ms`);
  }
});

test('NL-3 a node is checked with the API server from the second half of its grace period', () => {
  const { heartbeats, now } = start('a');
  assert.equal(heartbeats.isSuspect('a', now() + GRACE_MS / 2 - 1), false);
  assert.equal(heartbeats.isSuspect('a', now() + GRACE_MS / 2), true);
});

test("NL-5 the controller's start, and a silence of all nodes for over half a grace period, count as outages", () => {
  for (const [silenceMs, sinceOutageMs] of [
    [GRACE_MS / 2, GRACE_MS / 2],
    [GRACE_MS / 2 + 1, 0],
  ] as const) {
    const { heartbeats, now, pass } = start();
    assert.equal(heartbeats.msSinceContact(now()), 0);
    heartbeats.record('a', now(), false);
    pass(silenceMs, 'a');
    assert.equal(heartbeats.msSinceOutage(now()), sinceOutageMs);
  }
});

test('NL-5 a node stops counting as healthy soon after it misses a heartbeat, long before it becomes Unknown', () => {
  const { heartbeats, live, now } = start('a', 'b');
  const isOnTime = (ms: number) => heartbeats.isHeartbeatOnTime('a', now() + ms);
  assert.deepEqual([GRACE_MS / 2, GRACE_MS / 2 + 1].map(isOnTime), [true, false], 'with an unknown interval');

  live(3, 'a', 'b');
  assert.deepEqual([1_500, 1_501].map(isOnTime), [true, false]);
});
