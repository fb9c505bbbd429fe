import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Node } from '@kubelab/api';
import * as fc from 'fast-check';
import type { Cached } from '../shared/objects.ts';
import { allocateZones, NO_HINTS, wantsTopologyHints, zoneShares } from './topology.ts';

fc.configureGlobal({ seed: 1 });

const node = (zone: string | undefined, cpu = '4', more: object = {}) =>
  ({
    metadata: {
      name: 'n',
      labels: { ...(zone === undefined ? {} : { 'topology.kubernetes.io/zone': zone }), ...more },
    },
    status: { allocatable: { cpu }, conditions: [{ type: 'Ready', status: 'True' }] },
  }) as unknown as Cached<Node>;
const repeat = (zone: string, count: number) => Array.from({ length: count }, () => zone);
const countsOf = (zones: readonly string[]) =>
  Object.fromEntries([...Map.groupBy(zones, (zone) => zone)].map(([zone, list]) => [zone, list.length]));

test('zones are weighted by the CPU of their Ready worker nodes', () => {
  const shares = zoneShares([
    node('b'),
    node('a', '8'),
    node('a'),
    node('c', '64', { 'node-role.kubernetes.io/control-plane': '' }),
  ]);
  assert.deepEqual(
    [...(shares ?? [])],
    [
      ['a', 0.75],
      ['b', 0.25],
    ],
  );
  assert.equal(zoneShares([node('a'), node('a')]), undefined);
  assert.equal(zoneShares([node('a'), node('b'), node(undefined)]), undefined);
  assert.deepEqual(
    [
      { 'service.kubernetes.io/topology-mode': 'Auto' },
      { 'service.kubernetes.io/topology-mode': 'Other' },
      undefined,
    ].map(wantsTopologyHints),
    [true, false, false],
  );
});

test('topology hints assign spare endpoints to other zones, and are omitted if a zone would be overloaded', () => {
  const half = new Map([
    ['a', 0.5],
    ['b', 0.5],
  ]);
  const zones = (endpoints: readonly (string | undefined)[], shares = half) => {
    const found = allocateZones(endpoints, shares);
    return 'zones' in found ? countsOf(found.zones) : found.problem;
  };
  assert.deepEqual(zones([...repeat('a', 3), ...repeat('b', 3)]), { a: 3, b: 3 });
  assert.deepEqual(zones(repeat('a', 6)), { a: 3, b: 3 });
  // Endpoints in a zone without Ready nodes are assigned to the other zones.
  assert.deepEqual(zones([...repeat('c', 2), ...repeat('a', 2)]), { a: 2, b: 2 });
  assert.equal(zones(['a']), `${NO_HINTS.endpoints} (1 endpoints, 2 zones)`);
  assert.equal(zones(['a', 'a', 'b']), `${NO_HINTS.overload} (3 endpoints, 2 zones)`);
  assert.equal(zones(['a', 'b', undefined, 'a']), NO_HINTS.zone);
});

test('no zone gets fewer endpoints than its minimum, in random clusters', async () => {
  const zone = fc.constantFrom('a', 'b', 'c', 'd');
  const cpus = fc.uniqueArray(fc.tuple(zone, fc.integer({ min: 1, max: 64 })), {
    selector: ([name]) => name,
    minLength: 2,
  });
  await fc.assert(
    fc.property(fc.array(zone, { maxLength: 60 }), cpus, (endpoints, nodes) => {
      const shares = zoneShares(nodes.map(([name, cpu]) => node(name, String(cpu))));
      const found = allocateZones(endpoints, shares);
      if (!('zones' in found)) return;
      const counts = countsOf(found.zones);
      assert.equal(found.zones.length, endpoints.length);
      for (const [name, share] of shares ?? [])
        assert.ok(
          (counts[name] ?? 0) >= Math.ceil((share * endpoints.length) / 1.2),
          JSON.stringify([counts, name]),
        );
      assert.ok(Object.keys(counts).every((name) => shares?.has(name)));
    }),
    { numRuns: 500 },
  );
});
