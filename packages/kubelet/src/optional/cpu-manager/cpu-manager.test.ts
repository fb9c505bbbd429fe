import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { realClock, silentLogger } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { PodObject } from '../../core/types.ts';
import { HollowRuntime } from '../../runtime/hollow/hollow-runtime.ts';
import type { ContainerRecord } from '../../runtime/types.ts';
import { flatTopology } from '../topology-manager/core/cpu-topology.ts';
import { createTopologyManager, type NodeTopology } from '../topology-manager/create-topology-manager.ts';
import { nodeCpus } from '../topology-manager/machine.ts';
import { parseReservedMemory, topologyFlags, topologySettings } from './settings.ts';

let stateDir: string;
before(async () => {
  stateDir = await mkdtemp(join(tmpdir(), 'kubelet-topology-'));
});
after(() => rm(stateDir, { recursive: true, force: true }));

type Settings = Parameters<typeof topologySettings>[0];
function settings(flags: Partial<Settings> = {}, gates: string[] = []) {
  const defaults = Object.fromEntries(
    Object.entries(topologyFlags).map(([name, spec]) => [name, 'default' in spec ? spec.default : undefined]),
  );
  return topologySettings({ ...defaults, ...flags } as Settings, new FeatureGates(gates));
}

function pod(uid: string, cpu: string): PodObject {
  const resources = { limits: { cpu, memory: '32Mi' }, requests: { cpu, memory: '32Mi' } };
  return {
    metadata: { name: uid, namespace: 'default', uid, resourceVersion: '1', creationTimestamp: '' },
    spec: { containers: [{ name: 'app', resources }] },
  };
}

test('a pod gets CPUs for itself, and running containers leave them', async () => {
  const cpus: Record<string, string> = {};
  class Runtime extends HollowRuntime {
    async updateContainerCpus(id: string, list: string): Promise<void> {
      cpus[id] = list;
    }
  }
  const topology: NodeTopology = {
    settings: settings({
      'cpu-manager-policy': 'static',
      'cpu-manager-policy-options': ['full-pcpus-only=true'],
    }),
    cpus: nodeCpus(flatTopology(4), 4, 'node-1'),
    reservedCpus: new Set([0]),
    memory: {},
  };
  const active = new Set(['a']);
  const other = { id: 'c1', name: 'app', state: 'running', pod: { uid: 'old' } } as ContainerRecord;
  const deps = {
    ...{ stateDir, clock: realClock, log: silentLogger, containers: () => [other] },
    runtime: new Runtime({ clock: realClock, podCidr: () => undefined }),
    isActive: (uid: string) => active.has(uid),
  };
  const manager = await createTopologyManager(topology, deps);
  assert.ok(manager !== undefined);
  assert.equal(await manager.admit(pod('a', '2')), undefined);
  assert.deepEqual(manager.placeOf('a', 'app'), { cpusetCpus: '1-2' });
  assert.deepEqual([manager.placeOf('b', 'app'), cpus], [{ cpusetCpus: '0,3' }, { c1: '0,3' }]);
  assert.deepEqual(
    [manager.cpusOf('a', 'app'), manager.assignableCpus],
    [
      [1, 2],
      [1, 2, 3],
    ],
  );
  assert.equal((await manager.admit(pod('b', '2')))?.reason, 'SMTAlignmentError');
  assert.match(manager.resizeProblem(pod('a', '2')) ?? '', /infeasible/);

  const restarted = await createTopologyManager(topology, deps);
  assert.deepEqual(restarted?.placeOf('a', 'app'), { cpusetCpus: '1-2' });
  await assert.rejects(
    createTopologyManager({ ...topology, settings: settings() }, deps),
    /configured policy "none" differs from state checkpoint policy "static", please drain this node and delete/,
  );
  active.clear();
  assert.equal(await restarted?.admit(pod('c', '3')), undefined, 'a pod that has ended leaves its CPUs');
  await restarted?.release('c');
  assert.equal(cpus['c1'], '0-3');
  const file = join(stateDir, 'cpu_manager_state');
  assert.deepEqual(JSON.parse(await readFile(file, 'utf8')), { policyName: 'static', defaultCpuSet: '0-3' });
  await writeFile(file, '{"policyName":"static","defaultCpuSet":"0-7"}');
  await assert.rejects(createTopologyManager(topology, deps), /doesn't match with CPUs in state "0-7"/);
});

test('a lab’s nodes take different CPUs of the machine, or share those that there are', () => {
  const machine = flatTopology(6);
  const ids = (count: number, name: string) => nodeCpus(machine, count, name).topology.map(({ id }) => id);
  assert.deepEqual(
    [ids(2, 'node-1'), ids(2, 'node-3'), ids(2, 'node-4'), ids(4, 'node-2')],
    [
      [0, 1],
      [4, 5],
      [0, 1],
      [4, 5, 0, 1],
    ],
  );
  const large = nodeCpus(flatTopology(2), 4, 'node-1');
  assert.deepEqual(
    [large.topology.length, large.toMachine(new Set([1])), large.toMachine(new Set([0, 2, 3]))],
    [4, '1', '0-1'],
  );
});

test('flags that cannot work are refused', () => {
  const cases: [RegExp, Partial<Settings>][] = [
    [/"exclusive" is none of none, static/, { 'cpu-manager-policy': 'exclusive' }],
    [/unknown CPU Manager Policy option: "fast"/, { 'cpu-manager-policy-options': ['fast=true'] }],
    [
      /Alpha-level Options not enabled/,
      { 'cpu-manager-policy-options': ['distribute-cpus-across-cores=true'] },
    ],
    [/does not have "align-by-socket"/, { 'cpu-manager-policy-options': ['align-by-socket=true'] }],
    [/bad value for option "full-pcpus-only"/, { 'cpu-manager-policy-options': ['full-pcpus-only=yes'] }],
    [/not a list of CPUs/, { 'reserved-cpus': 'all' }],
    [/is not node:type=quantity/, { 'memory-manager-policy': 'Static', 'reserved-memory': 'memory=1Gi' }],
  ];
  for (const [problem, flags] of cases) assert.throws(() => settings(flags), problem);
  const reserved = parseReservedMemory('0:memory=1Gi,hugepages-2Mi=64Mi;1:memory=512Mi');
  assert.deepEqual(reserved.get(0), { memory: 2 ** 30, 'hugepages-2Mi': 2 ** 26 });
  assert.deepEqual(reserved.get(1), { memory: 2 ** 29 });
});
