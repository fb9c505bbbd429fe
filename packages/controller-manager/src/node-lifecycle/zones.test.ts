import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CachedNode } from './plan.ts';
import { type Zone, ZonePace, zonesOf } from './zones.ts';

/** The defaults of Kubernetes. */
const limits = {
  'unhealthy-zone-threshold': 0.55,
  'node-eviction-rate': 0.1,
  'secondary-node-eviction-rate': 0.01,
  'large-cluster-size-threshold': 50,
};

function zoneWith(downCount: number, size: number, labels = {}): Zone | undefined {
  const nodes = Array.from(
    { length: size },
    (_, index): CachedNode => ({
      metadata: {
        name: `node-${index}`,
        uid: `${index}`,
        resourceVersion: '1',
        creationTimestamp: '',
        labels,
      },
      spec: {},
      status: { conditions: [{ type: 'Ready', status: index < downCount ? 'Unknown' : 'True' }] },
    }),
  );
  return [...zonesOf(nodes, limits, () => true).values()][0];
}

for (const [downCount, size, state, evictionRate] of [
  [2, 3, 'Normal', 0.1],
  [3, 4, 'PartialDisruption', 0],
  [10, 20, 'Normal', 0.1],
  [11, 20, 'PartialDisruption', 0],
  [40, 50, 'PartialDisruption', 0],
  [40, 51, 'PartialDisruption', 0.01],
  [1, 1, 'FullDisruption', 0.1],
  [5, 5, 'FullDisruption', 0.1],
] as const) {
  test(`with ${downCount} of a zone's ${size} nodes down, ${evictionRate} nodes per second are tainted for eviction`, () => {
    assert.deepEqual(zoneWith(downCount, size), { state, evictionRate });
  });
}

test('nodes with the exclude-disruption label do not make their zone unhealthy', () => {
  assert.equal(zoneWith(3, 4, { 'node.kubernetes.io/exclude-disruption': '' })?.state, 'Normal');
});

test('a zone that has just become unhealthy waits one interval of the reduced rate before its first eviction', () => {
  const zone = { state: 'PartialDisruption', evictionRate: 0.01 } as const;
  assert.equal(new ZonePace().take('a', zone, 5_000), 100_000);
});
