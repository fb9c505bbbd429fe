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
const device = { name: 'd', nodeAllocatableResources: { cpu: { mapping: { capacityKey: 'cores' } } } };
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
  assert.match(problems(SLICES, mapped), /\[cpu\]\.mapping\.capacityKey: Not found: "cores"$/);
});

const withDevice = (fields: object) =>
  problems(SLICES, { spec: { ...slice, devices: [{ name: 'd', ...fields }] } });

test('a driver that skips preparing its devices must also skip unpreparing them', () => {
  const skipping = (...skipNodeOperations: string[]) =>
    problems(SLICES, { spec: { ...slice, skipNodeOperations } });
  assert.equal(skipping('*') + skipping('NodeUnprepareResources'), '');
  assert.match(skipping('NodePrepareResources'), /cannot be skipped unless NodeUnprepareResources/);
  assert.match(skipping('Other'), /skipNodeOperations\[0\]: Unsupported value: "Other"/);
});

test("a request policy's amounts may be fractions, down to thousandths", () => {
  const policy = (requestPolicy: object) =>
    withDevice({ allowMultipleAllocations: true, capacity: { cores: { value: '2', requestPolicy } } });
  const range = (step: string) => policy({ default: '300m', validRange: { min: '100m', step } });
  assert.equal(range('100m') + policy({ default: '500m', validValues: ['250m', '500m'] }), '');
  assert.match(range('150m'), /step: Invalid value: "300m": value is not a multiple/);
  assert.match(range('100u'), /step: Invalid value: "100u": value cannot be represented as a milli value$/);
});

test("an attribute's name has at most one slash, and its version has numbers of at most 18 digits", () => {
  assert.match(withDevice({ attributes: { 'a/b/c': { int: 1 } } }), /must not contain more than one slash$/);
  assert.match(
    withDevice({ attributes: { v: { version: `1.0.${'9'.repeat(19)}` } } }),
    /18 digits in numbers$/,
  );
});

test('a counter needs a value that is not negative', () => {
  const consuming = (counter: object) =>
    withDevice({ consumesCounters: [{ counterSet: 's', counters: { c: counter } }] });
  assert.equal(consuming({ value: '1' }), '');
  assert.match(consuming({ value: '-1' }), /counters\[c\]\.value: Invalid value: "-1": must be greater/);
  assert.match(consuming({}), /counters\[c\]: Invalid value: "": must specify one of: `value`, `valueFrom`$/);
});
