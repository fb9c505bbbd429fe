import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { test } from 'node:test';
import { GCProfiler } from 'node:v8';
import { trimWhenIdle } from './tuning.ts';

test('a process returns memory after its start and after it has grown, but only while it is quiet', (t) => {
  const now = { load: 0, utilization: 0 };
  t.mock.timers.enable({ apis: ['setInterval'] });
  t.mock.method(os, 'loadavg', () => [now.load]);
  t.mock.method(performance, 'eventLoopUtilization', () => now);
  syncBuiltinESMExports();
  const collects = () => {
    const profiler = new GCProfiler();
    profiler.start();
    t.mock.timers.tick(15_000);
    return profiler.stop().statistics.some(({ gcType }) => gcType === 'MarkSweepCompact');
  };
  trimWhenIdle();

  assert.equal(collects(), true, 'after the start');
  assert.equal(collects(), false, 'without growth');

  // The buffer's pages are never written, so the resident size does not show this growth.
  const buffer = new ArrayBuffer(8 << 20);
  Object.assign(now, { load: 1000, utilization: 0 });
  assert.equal(collects(), false, 'on a busy machine');
  Object.assign(now, { load: 0, utilization: 0.5 });
  assert.equal(collects(), false, 'in a busy process');
  Object.assign(now, { load: 0, utilization: 0 });
  assert.equal(collects(), true, `after it has grown by ${buffer.byteLength} bytes`);
});
