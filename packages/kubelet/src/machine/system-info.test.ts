import assert from 'node:assert/strict';
import { test } from 'node:test';
import { systemInfo } from './system-info.ts';

test("system information uses Go's OS and architecture names", async () => {
  const system = await systemInfo();
  assert.equal(system.os, 'linux');
  assert.notEqual(system.arch, 'x64');
  assert.match(system.kernelVersion, /^\d+\.\d+/);
});
