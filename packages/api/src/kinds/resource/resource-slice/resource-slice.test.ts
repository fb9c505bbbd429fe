import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../../testing/problems.ts';

const SLICES: Place = ['resource.k8s.io', 'resourceslices'];

const slice = {
  driver: 'gpu.example.com',
  nodeName: 'n',
  pool: { name: 'n', generation: 1, resourceSliceCount: 1 },
  devices: [{ name: 'd' }],
};
const device = { name: 'd', nodeAllocatableResourceMappings: { cpu: { capacityKey: 'cores' } } };
const mapped = {
  spec: { driver: 'd', pool: { name: 'p', resourceSliceCount: 1 }, nodeName: 'n', devices: [device] },
};

test('a valid ResourceSlice is accepted', () => {
  assert.equal(problems(SLICES, { spec: slice }), '');
});

test('an invalid ResourceSlice is rejected with the reason', () => {
  assert.match(problems(SLICES, { spec: { ...slice, allNodes: true } }), /but multiple fields are set/);
});

test('a mapping refers to a capacity of its device', () => {
  assert.match(problems(SLICES, mapped), /\[cpu\]\.capacityKey: Not found: "cores"$/);
});
