import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realClock } from '@kubelab/component-base';
import { parseStats } from '../containers/container-usage.ts';
import { MemberMeter } from './member-usage.ts';

test("a member's process is measured under the name of its pod, and one that has ended is left out", async () => {
  const meter = new MemberMeter(realClock);
  const etcd = { name: 'etcd-2', kind: 'etcd', index: 2, address: undefined } as const;
  const ended = 2 ** 30;
  const [found, ...others] = await meter.measure([
    { ...etcd, pid: process.pid },
    { ...etcd, name: 'etcd-3', index: 3, pid: ended },
  ]);
  assert.deepEqual([found?.pod, found?.container, others], ['etcd-2', 'etcd', []]);
  assert.ok((found?.memoryBytes ?? 0) > 10 * 1024 * 1024);
  assert.ok((found?.cpuNanoCores ?? -1) >= 0);
});

test("the engine's statistics of containers are read in all their units", () => {
  const found = parseStats('3f4e01|12.50%|59.4MiB / 7.6GiB\n77aa02|0.00%|512KiB / 1GiB\n\n--|--|--\n');
  assert.deepEqual(
    [...found],
    [
      ['3f4e01', { cpuNanoCores: 125_000_000, memoryBytes: 62_285_414 }],
      ['77aa02', { cpuNanoCores: 0, memoryBytes: 524_288 }],
    ],
  );
});
