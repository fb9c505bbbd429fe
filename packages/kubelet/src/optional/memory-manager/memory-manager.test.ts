import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Pod } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { startTestKubelet, testPod } from '../../testing/test-kubelet.ts';
import { MemoryAssignments } from './core/memory-assignments.ts';
import { parseReservedMemory } from './part.ts';

test('MEM-1 memory is allocated from as few NUMA nodes as possible, and groups of NUMA nodes never overlap', () => {
  const memory = () =>
    new MemoryAssignments(
      [0, 1].map((node) => ({ node, total: { memory: 100 }, reserved: { memory: node === 0 ? 10 : 0 } })),
    );
  const request = (podUid: string, bytes: number) => ({
    podUid,
    container: 'app',
    amounts: { memory: bytes },
  });
  const nodes = (from: MemoryAssignments, podUid: string) => [...(from.nodesOf(podUid, 'app') ?? [])];
  const first = memory();
  assert.deepEqual(first.hints(request('a', 95)), [
    [
      { nodes: 2, isPreferred: true },
      { nodes: 3, isPreferred: false },
    ],
  ]);
  first.assign(request('a', 60));
  first.assign(request('b', 60));
  assert.deepEqual([nodes(first, 'a'), nodes(first, 'b')], [[0], [1]]);
  assert.deepEqual(first.hints(request('c', 50)), [[]], 'both nodes are used on their own');
  assert.throws(() => first.assign(request('c', 50)), /NUMA nodes with enough memory/);
  const again = memory();
  again.restore(JSON.parse(JSON.stringify(first.state)));
  assert.deepEqual(again.state, first.state);
  const wide = memory();
  wide.assign(request('a', 150));
  assert.deepEqual(nodes(wide, 'a'), [0, 1]);
  assert.deepEqual(wide.hints(request('b', 20)), [[{ nodes: 3, isPreferred: false }]]);
});

test('parseReservedMemory parses quantities per NUMA node, and rejects an entry without a node number', () => {
  assert.throws(() => parseReservedMemory('memory=1Gi'), /is not in the form node:type=quantity/);
  const reserved = parseReservedMemory('0:memory=1Gi,hugepages-2Mi=64Mi;1:memory=512Mi');
  assert.deepEqual(reserved.get(0), { memory: 2 ** 30, 'hugepages-2Mi': 2 ** 26 });
  assert.deepEqual(reserved.get(1), { memory: 2 ** 29 });
});

test("after the Static policy has checkpointed a pod's memory, the kubelet fails to restart with policy None", async (t) => {
  const rootDir = await mkdtemp(join(tmpdir(), 'kubelet-memory-'));
  t.after(() => rm(rootDir, { recursive: true }));
  const { client, stop } = await startTestKubelet({ rootDir, flags: { 'memory-manager-policy': 'Static' } });
  try {
    const limits = { cpu: '1', memory: '32Mi' };
    const { metadata } = await client.create(
      Pod,
      testPod('web', {}, { resources: { limits, requests: limits } }),
    );
    await eventually('it runs', () => client.find(Pod, 'default/web')?.status?.phase === 'Running');
    const state = JSON.parse(await readFile(join(rootDir, 'memory_manager_state'), 'utf8'));
    assert.partialDeepStrictEqual(state.entries[metadata.uid], { web: [{ type: 'memory', size: 2 ** 25 }] });
  } finally {
    await stop();
  }
  await assert.rejects(
    startTestKubelet({ rootDir }),
    /policy "None" differs from state checkpoint policy "Static"/,
  );
});

test('a new hollow node starts with the static CPU and memory policies of a real node', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelet-managers-'));
  const rootDir = join(folder, 'not-created-yet');
  const { stop } = await startTestKubelet({
    rootDir,
    flags: {
      'cpu-manager-policy': 'static',
      'reserved-cpus': '0',
      'memory-manager-policy': 'Static',
      'reserved-memory': '0:memory=100Mi',
    },
  });
  t.after(() => stop().then(() => rm(folder, { recursive: true })));
  const policyIn = async (file: string) => JSON.parse(await readFile(join(rootDir, file), 'utf8')).policyName;
  assert.deepEqual(
    [await policyIn('cpu_manager_state'), await policyIn('memory_manager_state')],
    ['static', 'Static'],
  );
});
