import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeEvents } from './node-events.ts';
import type { NodeObject } from './types.ts';

const node = (conditions: Readonly<Record<string, string>>, more: object = {}, bootID = 'a') =>
  ({
    metadata: { name: 'node-1' },
    spec: more,
    status: {
      nodeInfo: { bootID },
      conditions: Object.entries(conditions).map(([type, status]) => ({ type, status })),
    },
  }) as unknown as NodeObject;
const reasons = (before: NodeObject | undefined, after: NodeObject) =>
  nodeEvents(before, after).map(({ reason }) => reason);

test('a node records an event when its conditions, schedulability or boot ID change', () => {
  const fresh = node({ MemoryPressure: 'False', Ready: 'False' });
  const ready = node({ MemoryPressure: 'False', Ready: 'True' });
  assert.deepEqual(reasons(undefined, fresh), ['NodeHasSufficientMemory']);
  assert.deepEqual(nodeEvents(fresh, ready), [
    { type: 'Normal', reason: 'NodeReady', message: 'Node node-1 status is now: NodeReady' },
  ]);
  const cordoned = node({ MemoryPressure: 'True', Ready: 'True' }, { unschedulable: true });
  assert.deepEqual(reasons(ready, cordoned), ['NodeHasInsufficientMemory', 'NodeNotSchedulable']);
  assert.deepEqual(reasons(cordoned, ready), ['NodeHasSufficientMemory', 'NodeSchedulable']);
  assert.deepEqual(reasons(ready, node({ Ready: 'True' }, {}, 'b')), ['Rebooted']);
});
