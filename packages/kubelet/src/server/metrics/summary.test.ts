import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import type { ContainerDiskUsage } from '../../core/runtime.ts';
import type { ContainerSpec } from '../../core/types.ts';
import { declaredSample } from './figures.ts';
import { statsSummary } from './summary.ts';

const MIB = 2 ** 20;
const limited = { name: 'app', resources: { limits: { memory: '32Mi' } } };
const used = { rootfs: { usedBytes: 100, inodesUsed: 5 }, logs: { usedBytes: 20, inodesUsed: 2 } };

const stalled = (total: number) => {
  const some = { total, avg10: 0, avg60: 0, avg300: 0 };
  return { cpu: { some, full: some }, memory: { some, full: some }, io: { some, full: some } };
};

/** Each container uses 8 MiB and has three processes. */
async function summaryOf(specs: ContainerSpec[], usage: ContainerDiskUsage) {
  const metadata = { name: 'web', namespace: 'shop', uid: 'u', resourceVersion: '1', creationTimestamp: '' };
  const containers = specs.map((spec) => {
    const sample = {
      ...declaredSample({ name: '' }, 0, 1),
      threadGroupCount: 3,
      pressure: stalled(1),
      podPressure: stalled(2),
    };
    return { name: spec.name, id: spec.name, image: '', startedAtMs: 0, spec, sample };
  });
  const files = new Map(specs.map(({ name }) => [name, usage]));
  const node = { name: 'n', startedAtMs: 0, sample: undefined, memoryBytes: 100 * MIB, rootDir: tmpdir() };

  const pods = [{ pod: { metadata, spec: { containers: specs } }, containers }];
  return JSON.parse(JSON.stringify(await statsSummary({ ...node, files, nowMs: 1 }, pods, new Map())));
}

test('the summary has the available memory, logs, inodes and processes of a pod', async () => {
  const { node, pods } = await summaryOf([limited], used);
  const [{ containers, memory, process_stats, 'ephemeral-storage': ephemeral }] = pods;
  const [app] = containers;

  assert.deepEqual([memory.availableBytes, app.memory.availableBytes], [24 * MIB, 24 * MIB]);
  assert.deepEqual(
    [app.rootfs, app.logs, ephemeral].map(({ usedBytes, inodesUsed }) => `${usedBytes} ${inodesUsed}`),
    ['100 5', '20 2', '120 7'],
  );
  assert.deepEqual(process_stats, { process_count: 3 });

  const [ofPods, kubelet] = node.systemContainers;
  assert.deepEqual([ofPods.name, ofPods.memory.availableBytes, kubelet.name], ['pods', 92 * MIB, 'kubelet']);
  assert.deepEqual(node.runtime.containerFs, node.fs);
  if (process.platform === 'linux') assert.ok(node.rlimit.maxpid > 0 && node.rlimit.curproc > 0);
});

test('the summary leaves out values that are unknown or have no limit', async () => {
  const { pods } = await summaryOf([limited, { name: 'free' }], { ...used, rootfs: { usedBytes: 100 } });
  const [{ containers, memory, 'ephemeral-storage': ephemeral }] = pods;

  assert.equal(memory.availableBytes, undefined);
  assert.equal(containers[1].memory.availableBytes, undefined);
  assert.deepEqual([ephemeral.usedBytes, ephemeral.inodesUsed], [240, undefined]);
});

test("the summary has the pressure of containers and of the pod's own cgroup", async () => {
  const [pod] = (await summaryOf([limited], used)).pods;
  const totals = ({ cpu, memory, io }: typeof pod) => [cpu, memory, io].map(({ psi }) => psi.some.total);
  assert.deepEqual(
    [totals(pod.containers[0]), totals(pod)],
    [
      [1, 1, 1],
      [2, 2, 2],
    ],
  );
});
