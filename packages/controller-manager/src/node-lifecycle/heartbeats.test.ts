import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  describeGracePeriod,
  GRACE_PERIODS_ANNOTATION,
  longerGracePeriodOf,
} from '@kubelab/api/grace-period';
import { NodeHeartbeats } from './heartbeats.ts';

const GRACE_MS = 4_000;
const STARTUP_GRACE_MS = 20_000;

/** Starts a controller that has seen one heartbeat of each node. */
function start(...nodes: string[]) {
  let nowMs = 1_000_000;
  const heartbeats = new NodeHeartbeats({ graceMs: GRACE_MS, startupGraceMs: STARTUP_GRACE_MS, nowMs });
  for (const node of nodes)
    for (const isHeartbeat of [false, true]) heartbeats.record(node, nowMs, isHeartbeat);

  /** Lets time pass while the API server is reachable. Then the given nodes send a heartbeat. */
  const pass = (ms: number, ...beating: string[]) => {
    for (const endMs = nowMs + ms; nowMs < endMs; heartbeats.recordContact(nowMs))
      nowMs = Math.min(nowMs + 500, endMs);
    for (const node of beating) heartbeats.record(node, nowMs, true);
  };
  return {
    heartbeats,
    pass,
    now: () => nowMs,
    /** The given nodes send a heartbeat every second. */
    live: (seconds: number, ...beating: string[]) => {
      for (let second = 0; second < seconds; second++) pass(1_000, ...beating);
    },
    request: (tookMs: number) => {
      pass(tookMs);
      heartbeats.recordRequestMs(tookMs, nowMs);
    },
    graceOf: (node: string) => heartbeats.graceMs(node, nowMs),
  };
}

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

test('NL-4 a node with a long heartbeat interval counts as healthy between its heartbeats', () => {
  const { heartbeats, live, now } = start('slow', 'b', 'c');
  live(2, 'b', 'c');
  live(1, 'slow', 'b', 'c');
  live(3, 'b', 'c');
  assert.equal(heartbeats.isHeartbeatOnTime('slow', now()), true);
});

test('NL-4 slow heartbeats extend the grace period of the other nodes only if most nodes are slow', () => {
  for (const [slow, graceMs] of [
    [['a'], GRACE_MS],
    [['a', 'c'], GRACE_MS],
    [['b'], GRACE_MS],
    [['a', 'b', 'c'], 9_000],
  ] as const) {
    const nodes = ['a', 'b', 'c', 'd'];
    const { live, graceOf } = start(...nodes);
    live(2, ...nodes.filter((node) => !slow.some((name) => name === node)));
    live(2, ...nodes);
    assert.equal(graceOf('d'), graceMs, `${slow.length} slow nodes`);
  }
});

test('NL-4 a late heartbeat extends the grace period unless the node alone was down', () => {
  /** `a` is silent for `gapMs`. The nodes in `onTime` send one heartbeat meanwhile, and then all nodes stall. */
  const graceAfter = (gapMs: number, others: string[], onTime: string[]) => {
    const { heartbeats, now, pass, graceOf } = start('a', ...others);
    heartbeats.record('never-started', now(), false);
    pass(gapMs - 2_500, ...onTime);
    pass(2_500, 'a');
    return graceOf('a');
  };
  assert.ok(graceAfter(4_001, ['b'], ['b']) < 5_000, 'the other node was on time');
  assert.equal(graceAfter(4_000, ['b'], ['b']), 12_000, 'it was within its grace period');
  assert.equal(graceAfter(5_000, ['b'], []), 15_000, 'the other node is late too');
  assert.equal(graceAfter(4_001, ['b', 'c'], ['b']), 12_003, 'half of the others are late too');
  assert.equal(graceAfter(12_000, [], []), 36_000, 'a single node was late');
  assert.equal(graceAfter(12_001, [], []), GRACE_MS, 'the gap was too long for a slow machine');
});

test('NL-4 a slow start does not make a later outage of the node look like slowness', () => {
  const { heartbeats, live, now, graceOf } = start('b');
  heartbeats.record('a', now(), false);
  live(10, 'b');
  live(1, 'a', 'b');
  live(6, 'b');
  live(1, 'a', 'b');
  assert.equal(graceOf('a'), GRACE_MS);
});

test('NL-4 an extended grace period lasts at least half a minute, and is back to normal after a minute', () => {
  for (const quietSeconds of [0, 13, 26]) {
    const { live, pass, graceOf } = start('a');
    live(quietSeconds, 'a');
    pass(3_000, 'a');
    live(29, 'a');
    assert.equal(graceOf('a'), 9_000);
    live(32, 'a');
    assert.equal(graceOf('a'), GRACE_MS);
  }
});

test('NL-4 slowness of over a minute ago does not delay the detection of a dead node', () => {
  const { pass, graceOf } = start('a');
  pass(3_000, 'a');
  pass(60_000);
  assert.equal(graceOf('a'), GRACE_MS);
});

test('NL-4 one slow request extends the grace period only briefly', () => {
  const { pass, request, graceOf } = start('a');
  request(500);
  pass(GRACE_MS / 2);
  assert.equal(graceOf('a'), 15_000);
  pass(1);
  assert.equal(graceOf('a'), GRACE_MS);
});

test('NL-4 of several requests that wait at the same time, the slowest counts', () => {
  const { heartbeats, now, request, graceOf } = start('a');
  request(200);
  for (const tookMs of [500, 300]) heartbeats.recordRequestMs(tookMs, now());
  assert.equal(graceOf('a'), 15_000);
});

test('NL-4 repeated slow requests extend the grace period, even if a quick one follows', () => {
  const { pass, request, graceOf } = start('a');
  pass(40_000);
  for (const tookMs of [500, 500, 10]) request(tookMs);
  pass(GRACE_MS);
  assert.equal(graceOf('a'), 15_000);
});

test('NL-4 each longer grace period is published with its reason', () => {
  const { heartbeats, live, now, request } = start('a', 'b', 'c');
  const published = () => {
    const annotations = { [GRACE_PERIODS_ANNOTATION]: JSON.stringify(heartbeats.longerGracePeriods(now())) };
    const leases = [{ metadata: { name: 'kube-controller-manager', annotations } }];
    return ['a', 'b']
      .map((node) => longerGracePeriodOf(leases, node))
      .map((each) => each && describeGracePeriod(each));
  };
  live(3, 'a', 'b', 'c');
  assert.deepEqual(published(), [undefined, undefined]);

  live(2, 'b', 'c');
  live(1, 'a', 'b', 'c');
  request(150);
  assert.deepEqual(published(), [
    'a becomes NotReady after 6 s without a heartbeat instead of 4 s, because its heartbeats have been late',
    'A node becomes NotReady after 4.5 s without a heartbeat instead of 4 s, because API requests have been slow',
  ]);
});

/** Starts a controller whose slow requests have extended the grace period to a minute. */
function startAfterSlowRequests(...nodes: string[]) {
  const lab = start(...nodes);
  lab.live(3, ...nodes);
  for (const _ of [1, 2, 3]) {
    lab.heartbeats.recordRequestMs(2_000, lab.now());
    lab.live(3, ...nodes);
  }
  assert.equal(lab.graceOf('a'), 60_000);
  return { ...lab, leftOf: (node: string) => lab.heartbeats.msLeft(node, lab.now()) };
}

test('NL-6 a long grace period ends early only if at least half of the nodes are punctual', () => {
  for (const [nodes, punctual, isDead] of [
    ['ab', 'b', true],
    ['abc', 'bc', true],
    ['abcd', 'bc', true],
    ['a', '', false],
    ['abc', 'b', false],
    ['abcde', 'bc', false],
  ] as const) {
    const { live, leftOf } = startAfterSlowRequests(...nodes.split(''));
    live(5, ...punctual.split(''));
    assert.ok(leftOf('a') > 0);
    live(1, ...punctual.split(''));
    assert.equal(leftOf('a') <= 0, isDead, `"${punctual}" of "${nodes}"`);
  }
});

test('NL-6 the time in which the other nodes are late too does not count', () => {
  const { live, pass, leftOf } = startAfterSlowRequests('a', 'b', 'c');
  live(2, 'b', 'c');
  for (let round = 0; round < 10; round++) pass(1_500, round % 2 === 0 ? 'b' : 'c');
  live(2, 'b', 'c');
  assert.ok(leftOf('a') > 0);
  live(4, 'b', 'c');
  assert.ok(leftOf('a') <= 0);
});

test('NL-6 a node that has been late on its own gets more time, but one that was down does not', () => {
  for (const [silentSeconds, leftMs] of [
    [4, 8_000],
    [8, 6_000],
  ] as const) {
    const { live, leftOf } = startAfterSlowRequests('a', 'b', 'c');
    live(silentSeconds - 1, 'b', 'c');
    live(1, 'a', 'b', 'c');
    assert.equal(leftOf('a'), leftMs);
  }
});
