import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseThresholds, softThresholds } from './eviction-thresholds.ts';

const MiB = 2 ** 20;

test('parses thresholds as quantities or percentages, treats 0 as disabled, and rejects invalid values', () => {
  assert.deepEqual(
    parseThresholds('f', ['memory.available<100Mi', 'nodefs.available<10%', 'pid.available<0%']),
    [
      { signal: 'memory.available', value: { amount: 100 * MiB }, graceMs: 0 },
      { signal: 'nodefs.available', value: { share: 0.1 }, graceMs: 0 },
    ],
  );
  for (const text of ['memory<1Mi', 'memory.available', 'memory.available<x', 'memory.available<120%']) {
    assert.throws(() => parseThresholds('eviction-hard', [text]), /--eviction-hard: "/, text);
  }
  assert.throws(() => softThresholds(['memory.available<1Gi'], new Map()), /eviction-soft-grace-period/);
});

test('a threshold of 100% is disabled', () => {
  assert.deepEqual(parseThresholds('eviction-hard', ['nodefs.available<100%']), []);
});
