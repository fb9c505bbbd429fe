import assert from 'node:assert/strict';
import { test } from 'node:test';
import { flatTopology } from './core/cpu-topology.ts';
import { nodeCpus } from './machine.ts';

test('a lab’s nodes use different CPUs of the machine, and share them if there are too few', () => {
  const machine = flatTopology(6);
  const ids = (count: number, name: string) => nodeCpus(machine, count, name).topology.map(({ id }) => id);
  assert.deepEqual(
    [ids(2, 'node-1'), ids(2, 'node-3'), ids(2, 'node-4'), ids(4, 'node-2')],
    [
      [0, 1],
      [4, 5],
      [0, 1],
      [4, 5, 0, 1],
    ],
  );
  const large = nodeCpus(flatTopology(2), 4, 'node-1');
  assert.deepEqual(
    [large.topology.length, large.toMachine(new Set([1])), large.toMachine(new Set([0, 2, 3]))],
    [4, '1', '0-1'],
  );
});

test('every node has the CPUs that --reserved-cpus names', () => {
  const ids = (reserved: number) =>
    nodeCpus(flatTopology(8), 2, 'node-2', new Set([reserved])).topology.map(({ id }) => id);
  assert.deepEqual(ids(0), [0, 1]);
  assert.deepEqual(ids(3), [2, 3]);
});
