import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseStats } from './container-lab.ts';

test("parses the engine's container statistics in all units", () => {
  const found = parseStats('3f4e01|12.50%|59.4MiB / 7.6GiB\n77aa02|0.00%|512KiB / 1GiB\n\n--|--|--\n');
  assert.deepEqual(
    [...found],
    [
      ['3f4e01', { cpuNanoCores: 125_000_000, memoryBytes: 62_285_414 }],
      ['77aa02', { cpuNanoCores: 0, memoryBytes: 524_288 }],
    ],
  );
});
