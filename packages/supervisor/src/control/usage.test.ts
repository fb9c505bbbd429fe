import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realClock } from '@kubelab/component-base';
import { MemberMeter, usageOfPods } from './member-usage.ts';

test("reports a component's CPU and memory usage under its pod's name, and skips a process that has exited", async () => {
  const meter = new MemberMeter(realClock);
  const etcd = { name: 'etcd-2', kind: 'etcd', index: 2, address: undefined } as const;
  const ended = 2 ** 30;
  const [found, ...others] = usageOfPods(
    await meter.measure([
      { ...etcd, pid: process.pid },
      { ...etcd, name: 'etcd-3', index: 3, pid: ended },
    ]),
  );
  assert.deepEqual([found?.pod, found?.container, others], ['etcd-2', 'etcd', []]);
  assert.ok((found?.memoryBytes ?? 0) > 10 * 1024 * 1024);
  assert.ok((found?.cpuNanoCores ?? -1) >= 0);
});
