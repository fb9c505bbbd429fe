import assert from 'node:assert/strict';
import { test } from 'node:test';
import { registryForward } from './member-command.ts';
import { type LabPlan, membersOf } from './plan.ts';
import { type Allocator, type LabRequest, planLab, relocatePlan } from './planning.ts';

const request: LabRequest = {
  name: 'lab',
  driver: 'netns',
  timings: 'lab',
  nodes: 1,
  etcd: 1,
  apiservers: 1,
  nodeCpu: '1',
  nodeMemory: '1Gi',
};
const withRegistryAt = (port: number): Allocator => ({
  port: () => 20_000,
  apiPort: () => 6443,
  pagePort: () => 8000,
  webPorts: () => ({ web: 6080, webTls: 6043 }),
  subnet: () => 1,
  registryPort: () => port,
});
const namesOf = (plan: LabPlan) => registryForward(membersOf(plan, 'images')[0])?.split('=')[0];

test('a restored lab whose registry moves to a new port keeps the old ports as registry aliases', () => {
  const moved = relocatePlan(planLab(request, withRegistryAt(5000)), 'copy', withRegistryAt(6000));
  assert.equal(namesOf(moved), '127.0.0.1:6000,127.0.0.1:5000');
  assert.equal(namesOf(relocatePlan(moved, 'again', withRegistryAt(5000))), '127.0.0.1:5000,127.0.0.1:6000');
});

test('restoring a lab that was created by "kubelab kind" keeps its node names but clears kindCluster', () => {
  const named = { ...request, nodes: 2, kindCluster: 'dev', nodeSettings: [{ name: 'dev-control-plane' }] };
  const moved = relocatePlan(planLab(named, withRegistryAt(5000)), 'copy', withRegistryAt(6000));
  assert.deepEqual(
    membersOf(moved, 'node').map(({ name }) => name),
    ['dev-control-plane', 'node-2'],
  );
  assert.equal(moved.kindCluster, undefined);
});
