import assert from 'node:assert/strict';
import { test } from 'node:test';
import { treeOf } from './processes.ts';

test('treeOf finds a process and its descendants by the PID that the container runtime sees', () => {
  const processes = [
    { pid: 500, parentPid: 400, namespacePids: [500, 50, 1] },
    { pid: 510, parentPid: 400, namespacePids: [510, 51, 9] },
    { pid: 511, parentPid: 510, namespacePids: [511, 52, 10] },
    { pid: 512, parentPid: 511, namespacePids: [512, 53, 11] },
  ];
  assert.deepEqual(treeOf(processes, 51), [510, 511, 512]);
  assert.deepEqual(
    treeOf(processes, 9),
    [],
    'the number inside the container is another process to the engine',
  );
  assert.deepEqual(treeOf(processes, 77), []);
});

test("a command's process tree is also found in a hostPID pod, where processes have no namespace-local pid", () => {
  const processes = [510, 511].map((pid) => ({ pid, parentPid: pid - 1, namespacePids: [pid] }));
  assert.deepEqual(treeOf(processes, 510), [510, 511]);
});
