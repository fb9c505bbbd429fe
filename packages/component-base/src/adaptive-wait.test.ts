import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AdaptiveWait } from './adaptive-wait.ts';

/**
 * Simulates `calls` calls that each take `ms` milliseconds, and returns how many of them were allowed to
 * block.
 */
function waitedFor(patience: AdaptiveWait, calls: number, ms: number): number {
  let count = 0;
  for (let i = 0; i < calls; i++) {
    if (!patience.mayBlock()) continue;
    count++;
    patience.took(ms);
  }
  return count;
}

test('AdaptiveWait keeps allowing synchronous I/O on a fast disk, despite an occasional slow call', () => {
  const patience = new AdaptiveWait(0.5);
  for (let i = 0; i < 100; i++) {
    assert.equal(waitedFor(patience, 10, 0.08), 10);
    assert.equal(waitedFor(patience, 1, 50), 1);
  }
});

test('AdaptiveWait backs off from synchronous I/O on a slow disk, and allows it again once the disk is fast', () => {
  const patience = new AdaptiveWait(0.5);
  assert.ok(waitedFor(patience, 20_000, 10) < 100);
  while (!patience.mayBlock());
  patience.took(0.08);
  assert.equal(waitedFor(patience, 100, 0.08), 100);
});
