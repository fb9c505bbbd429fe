import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import type { ContainerRecord } from '../../core/runtime.ts';
import type { PodObject } from '../../core/types.ts';
import type { KubeletFlags } from '../../flags.ts';
import { HollowRuntime } from '../../runtime/hollow/hollow-runtime.ts';
import { startTestKubelet, testFlags } from '../../testing/test-kubelet.ts';
import { flatTopology } from '../topology-manager/core/cpu-topology.ts';
import { nodeCpus } from '../topology-manager/machine.ts';
import { TopologyManager } from '../topology-manager/part.ts';
import { createPart } from './part.ts';

let stateDir: string;
before(async () => {
  stateDir = await mkdtemp(join(tmpdir(), 'kubelet-topology-'));
});
after(() => rm(stateDir, { recursive: true, force: true }));

function pod(uid: string, cpu: string): PodObject {
  const resources = { limits: { cpu, memory: '32Mi' }, requests: { cpu, memory: '32Mi' } };
  return {
    metadata: { name: uid, namespace: 'default', uid, resourceVersion: '1', creationTimestamp: '' },
    spec: { containers: [{ name: 'app', resources }] },
  };
}

test('a pod gets exclusive CPUs, and running containers are moved off them', async (t) => {
  const cpus: Record<string, string> = {};
  class Runtime extends HollowRuntime {
    async updateContainerCpus(id: string, list: string): Promise<void> {
      cpus[id] = list;
    }
  }
  const isStatic = { 'cpu-manager-policy': 'static', 'cpu-manager-policy-options': ['full-pcpus-only=true'] };
  const active = new Set(['a']);
  const other = { id: 'c1', name: 'app', state: 'running', pod: { uid: 'old' } } as ContainerRecord;
  const workers = { containers: () => [other], isActive: (uid: string) => active.has(uid) };
  const start = async (flags = testFlags(isStatic)) => {
    const topology = new TopologyManager(flags, nodeCpus(flatTopology(4), 4, 'node-1'), workers);
    const part = await createPart({
      flags,
      facts: { size: { cpuMillis: 4000, memoryBytes: 0 }, allocatable: {}, reservedCpus: new Set([0]) },
      folder: stateDir,
      parts: [topology],
      workers,
      runtime: new Runtime({ clock: realClock, podCidr: () => undefined }),
      clock: realClock,
      log: silentLogger,
    });
    const placeOf = async (uid: string) => (await part.grant?.(pod(uid, '2'), { name: 'app' }))?.cpuset;
    return { topology, part, placeOf };
  };
  const manager = await start();
  assert.equal(await manager.topology.admit(pod('a', '2')), undefined);
  assert.deepEqual(await manager.placeOf('a'), { cpusetCpus: '1-2' });
  assert.deepEqual([await manager.placeOf('b'), cpus], [{ cpusetCpus: '0,3' }, { c1: '0,3' }]);
  assert.deepEqual(
    [manager.part.cpusOf?.('a', 'app'), manager.part.assignableCpus],
    [
      [1, 2],
      [1, 2, 3],
    ],
  );
  assert.equal((await manager.topology.admit(pod('b', '2')))?.reason, 'SMTAlignmentError');
  assert.match(manager.part.resizeProblem?.(pod('a', '4'), pod('a', '2')) ?? '', /infeasible/);
  assert.equal(manager.part.resizeProblem?.(pod('a', '2000m'), pod('a', '2')), undefined);

  const restarted = await start();
  assert.deepEqual(await restarted.placeOf('a'), { cpusetCpus: '1-2' });
  await assert.rejects(
    start(testFlags()),
    /configured policy "none" differs from state checkpoint policy "static", please drain this node and delete/,
  );
  active.clear();
  assert.equal(
    await restarted.topology.admit(pod('c', '3')),
    undefined,
    'a pod that has ended leaves its CPUs',
  );
  await restarted.topology.release('c');
  assert.equal(cpus['c1'], '0-3');

  const byPod = await start(
    testFlags({ ...isStatic, 'topology-manager-scope': 'pod', 'cpu-manager-reconcile-period': 5 }),
  );
  assert.equal(await byPod.topology.admit(pod('d', '2')), undefined);
  assert.equal(cpus['c1'], '0,3');
  const stop = new AbortController();
  t.after(() => stop.abort());
  const running = byPod.part.run?.(stop.signal);
  await eventually('the CPUs of an ended pod are shared again', () => cpus['c1'] === '0-3');
  stop.abort();
  await running;
  const file = join(stateDir, 'cpu_manager_state');
  assert.deepEqual(JSON.parse(await readFile(file, 'utf8')), { policyName: 'static', defaultCpuSet: '0-3' });
  await writeFile(file, '{"policyName":"static","defaultCpuSet":"0-7"}');
  await assert.rejects(start(), /doesn't match with CPUs in state "0-7"/);
});

test('the kubelet fails to start with an invalid CPU manager policy, policy option or --reserved-cpus', async () => {
  const cases: [RegExp, Partial<KubeletFlags>][] = [
    [/"exclusive" must be one of none, static/, { 'cpu-manager-policy': 'exclusive' }],
    [/unknown CPU Manager Policy option: "fast"/, { 'cpu-manager-policy-options': ['fast=true'] }],
    [
      /Alpha-level Options not enabled/,
      { 'cpu-manager-policy-options': ['distribute-cpus-across-cores=true'] },
    ],
    [/does not support "align-by-socket"/, { 'cpu-manager-policy-options': ['align-by-socket=true'] }],
    [/bad value for option "full-pcpus-only"/, { 'cpu-manager-policy-options': ['full-pcpus-only=yes'] }],
    [/not a list of CPUs/, { 'reserved-cpus': 'all' }],
  ];
  for (const [problem, flags] of cases)
    await assert.rejects(startTestKubelet({ rootDir: stateDir, flags }), problem);
});
