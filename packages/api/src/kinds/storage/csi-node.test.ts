import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const NODES: Place = ['storage.k8s.io', 'csinodes'];

const csiNode = (driver: object) => ({ spec: { drivers: [{ name: 'd', nodeID: 'n', ...driver }] } });

test('the volume limit of a node can change', () => {
  assert.equal(problems(NODES, csiNode({ allocatable: { count: 2 } }), csiNode({})), '');
});

test('the ID of a node cannot change', () => {
  assert.match(problems(NODES, csiNode({ nodeID: 'm' }), csiNode({})), /^spec\.drivers: .*immutable$/);
});
