import assert from 'node:assert/strict';
import { test } from 'node:test';
import { conditionOf, isLeaving, isReady } from './released-objects.ts';

test('the released helpers take whole objects', () => {
  const ready = { type: 'Ready', status: 'True' };
  const pod = { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' }, status: { conditions: [ready] } };
  assert.deepEqual([conditionOf(pod, 'Ready'), isReady(pod), isLeaving(pod)], [ready, true, true]);
  assert.deepEqual(
    [conditionOf({}, 'Ready'), isReady({}), isLeaving({ metadata: {} })],
    [undefined, false, false],
  );
});
