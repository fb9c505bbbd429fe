import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodesToFind } from './select-node.ts';

for (const [nodes, percentage, want] of [
  [50, undefined, 50],
  [50, 10, 50],
  [1000, undefined, 420],
  [6000, undefined, 300],
  [1000, 20, 200],
  [1000, 1, 100],
  [1000, 100, 1000],
  [20_000, 1, 200],
] as const) {
  test(`with ${nodes} nodes and percentage ${percentage ?? 'unset'}, the search stops after ${want} feasible nodes`, () => {
    assert.equal(nodesToFind(nodes, percentage), want);
  });
}
