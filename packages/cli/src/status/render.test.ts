import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PLAIN, renderView } from './render.ts';

function gracePeriodLines(lateNodes: number): string[] {
  const longerGracePeriods = Array.from({ length: lateNodes }, (_, index) => ({
    node: `node-${index + 1}`,
    graceMs: 6000,
    configuredMs: 4000,
    reason: 'its heartbeats have been late',
  }));
  const status = { name: 'lab', driver: 'hollow', members: [], longerGracePeriods };
  return renderView({ status, nodes: [] }, PLAIN).match(/(?<=^ {2}).*/gm) ?? [];
}

test('status names at most three late nodes, and says if there are more', () => {
  const three = gracePeriodLines(3);
  assert.deepEqual(
    three.map((line) => line.split(' ')[0]),
    ['node-1', 'node-2', 'node-3'],
  );
  assert.deepEqual(gracePeriodLines(10), [...three, 'More nodes have a longer grace period']);
});
