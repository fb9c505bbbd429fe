import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  describeGracePeriod,
  GRACE_PERIODS_ANNOTATION,
  longerGracePeriodOf,
} from '@kubelab/api/grace-period';
import { adaptiveHeartbeats, GRACE_MS, start } from '../../testing/heartbeats.ts';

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
  /**
   * `a` is silent for `gapMs`. The nodes in `onTime` send one heartbeat meanwhile, and then all nodes stall.
   */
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
  const { policy, now, request, graceOf } = start('a');
  request(200);
  for (const tookMs of [500, 300]) policy.onRequest(tookMs, now());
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
  const { policy, live, now, request } = start('a', 'b', 'c');
  const published = () => {
    const annotations = { [GRACE_PERIODS_ANNOTATION]: JSON.stringify(policy.longerGracePeriods(now())) };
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
    lab.policy.onRequest(2_000, lab.now());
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

test('NL-4 a single API server stall does not extend the grace period of a dead node', () => {
  const graceMs = 4_000;
  const { policy } = adaptiveHeartbeats(graceMs, 30_000, 0);
  policy.onRequest(20, 1_000);
  // Slow requests that run at the same time, such as one per node, count as a single stall.
  for (const tookMs of [2_500, 2_400, 2_300]) policy.onRequest(tookMs, 5_000);
  assert.equal(policy.estimateMs('node-1', 5_000 + graceMs), graceMs);
  policy.onRequest(20, 5_000 + graceMs);
  assert.equal(policy.estimateMs('node-1', 5_000 + graceMs), graceMs);
  // After a second stall, the machine is considered slow and the grace period is extended.
  policy.onRequest(1_000, 12_000);
  assert.equal(policy.estimateMs('node-1', 12_000 + graceMs), 30_000);
});

test("NL-4 a short outage does not extend a node's grace period, but consistently late heartbeats do", () => {
  const graceMs = 4_000;
  const nodes = ['node-1', 'node-2', 'node-3'];
  const { heartbeats, policy } = adaptiveHeartbeats(graceMs, 30_000, 0);
  let nowMs = 0;
  const live = (seconds: number, but?: string) => {
    for (let second = 0; second < seconds; second++) {
      nowMs += 1_000;
      for (const node of nodes) if (node !== but) heartbeats.record(node, nowMs, true);
    }
  };
  const graces = () => nodes.map((node) => policy.estimateMs(node, nowMs));
  for (const victim of [...nodes, ...nodes]) {
    live(4);
    live(6, victim);
  }
  live(2);
  assert.deepEqual(graces(), [graceMs, graceMs, graceMs]);
  for (let round = 0; round < 2; round++) {
    live(4, 'node-1');
    live(1);
  }
  assert.deepEqual(graces(), [15_000, graceMs, graceMs]);
});

test('NL-4 a brief stall of the lab while a node is down does not extend its next grace period', () => {
  const { heartbeats, policy } = adaptiveHeartbeats(3_500, 30_000, 0);
  // No heartbeat arrives at 8 s, and node-1 is down from 4 s to 12 s.
  for (const second of [1, 2, 3, 4, 5, 6, 7, 9, 10, 11, 12, 13]) {
    heartbeats.recordContact(second * 1000 - 500);
    for (const node of ['node-1', 'node-2', 'node-3'])
      if (node !== 'node-1' || second <= 4 || second >= 12) heartbeats.record(node, second * 1000, true);
  }
  assert.equal(policy.estimateMs('node-1', 13_000), policy.estimateMs('node-2', 13_000));
});
