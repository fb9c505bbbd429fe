import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Disturbance, findRepeatedWarnings } from './repeated-warnings.ts';

const every = (step: number, count: number) => Array.from({ length: count }, (_, i) => i * step);

function logOf(seconds: readonly number[], fields: (i: number) => object = () => ({}), member = 'node-1') {
  const entry = (at: number) => ({ level: 'warn', ts: new Date(at * 1000), component: 'kubelet' });
  return seconds
    .map((at, i) => `${member} | ${JSON.stringify({ ...entry(at), ...fields(i), msg: 'sync failed' })}\n`)
    .join('');
}

const found = (log: string, ...disturbances: Disturbance[]) => findRepeatedWarnings(log, disturbances);
const at = (seconds: number, operation: string) => ({ atMs: seconds * 1000, operation, members: ['etcd-1'] });

test('reports a warning that repeats for a minute, also with backoff or with changing numbers', () => {
  assert.match(found(logOf(every(1, 61))).join(), /^repeated 61 times in 60 s: node-1 \| .*"sync failed"/);
  assert.equal(found(logOf([0, 1, 2, 5, 10, 20, 41, 82])).length, 1);
  assert.equal(found(logOf(every(30, 5), (i) => ({ level: 'error', retryMs: 7 ** i }))).length, 1);
  assert.equal(found(logOf(every(3600, 20))).length, 1);
});

test('does not report bursts, rare warnings, or different warnings', () => {
  assert.deepEqual(found(logOf(every(0.05, 1000))), []);
  assert.deepEqual(found(logOf([...every(1, 30), ...every(1, 30).map((second) => 300 + second)])), []);
  assert.deepEqual(found(logOf(every(300, 19))), []);
  assert.deepEqual(found(logOf(every(30, 8), (i) => ({ pod: 'abcdefgh'[i] }))), []);
  assert.deepEqual(found(logOf([0, 30, 60]) + logOf([90, 120], undefined, 'node-2')), []);
  assert.deepEqual(found(logOf(every(30, 8), () => ({ level: 'info' }))), []);
});

test('ignores the time of an injected fault, but not the time before it or after its repair', () => {
  const log = logOf(every(10, 20));
  assert.deepEqual(found(log, at(20, 'kill')), []);
  assert.deepEqual(found(log, at(20, 'cut'), at(30, 'start')), []);
  assert.deepEqual(found(log, at(20, 'pause'), at(160, 'resume')), []);
  assert.deepEqual(found(log, at(50, 'up'), at(100, 'reset'), at(150, 'up')), []);
  assert.equal(found(log, at(100, 'kill')).length, 1);
  assert.equal(found(log, at(20, 'stop'), at(30, 'start')).length, 1);
});
