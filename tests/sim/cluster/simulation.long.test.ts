import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';

test('SIM-1 a cluster survives faults, dead nodes and a race, and a seed gives the same writes twice', () => {
  // The simulation replaces timers and file operations, so it cannot share a process with the test runner.
  // Optimizing the code would cost more than it saves in so short a run.
  const args = ['--max-opt=1', join(import.meta.dirname, 'main.ts'), '--seeds', '1,20,7,1,12'];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);

  // Any change in a component's timing sends a seed down other paths, so no particular rare path is expected.
  assert.match(stdout, /^lab timings, recovery from a dead node: [1-9]\d* samples/m);
  assert.match(stdout, /^ +[1-9]\d+ % {2}(user|controller|taint|scheduler) /m);

  const traces = stdout.match(/trace \w+/g) ?? [];
  assert.equal(traces[3], traces[0], 'a component depends on real I/O, a late import or state in a module');
  assert.equal(new Set(traces).size, 4);
});
