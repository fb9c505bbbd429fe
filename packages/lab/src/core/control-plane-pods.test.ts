import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { SMALL_LAB } from '../testing/plans.ts';
import { fixedPodCidr, hostedBy, manifestName, workerCount } from './control-plane-pods.ts';
import { findMember } from './plan.ts';
import { type Allocator, extendPlan, type LabRequest, planLab } from './planning.ts';

const request: LabRequest = { ...SMALL_LAB, nodes: 2, etcd: 3, apiservers: 2, controlPlanePods: true };

function allocator(): Allocator {
  let port = 20_000;
  const next = () => port++;
  const webPorts = () => ({ web: next(), webTls: next() });
  return { port: next, apiPort: next, pagePort: next, webPorts, subnet: () => 7 };
}

suite('the control plane as pods', () => {
  test('control plane components are spread over dedicated nodes with the control-plane NoSchedule taint', () => {
    const plan = planLab(request, allocator());
    const names = (node: string) => hostedBy(plan, node).map(({ name }) => name);
    assert.deepEqual(names('node-1'), ['etcd-1', 'apiserver-1', 'controller-manager-1', 'scheduler-1']);
    assert.deepEqual(names('node-3'), ['etcd-3']);
    assert.deepEqual(names('node-4'), []);
    assert.equal(workerCount(plan), 2);
    const taints = findMember(plan, 'node-1')?.node?.taints;
    assert.deepEqual(taints, ['node-role.kubernetes.io/control-plane:NoSchedule']);
    assert.equal(findMember(plan, 'node-4')?.node, undefined);
  });

  test('a control-plane node with a custom name and no taint also hosts components that are added later', () => {
    const small = { ...request, etcd: 1, apiservers: 1 };
    const plan = planLab({ ...small, controlPlaneSettings: [{ name: 'controlplane' }] }, allocator());
    assert.deepEqual(findMember(plan, 'controlplane')?.node, { name: 'controlplane' });
    assert.equal(hostedBy(plan, 'controlplane').length, 4);
    const grown = extendPlan(plan, { ...small, apiservers: 2 }, allocator());
    assert.equal(findMember(grown, 'apiserver-2')?.host, 'controlplane');
  });

  test('when a lab is scaled up, an added API server runs on the existing control-plane node', () => {
    const plan = planLab({ ...request, etcd: 1, apiservers: 1 }, allocator());
    const grown = extendPlan(plan, { ...request, etcd: 1, apiservers: 2, nodes: 3 }, allocator());
    assert.equal(workerCount(grown), 3);
    const second = findMember(grown, 'apiserver-2');
    assert.equal(second?.host, 'node-1');
    assert.equal(second && manifestName(grown, second), 'kube-apiserver-2');
  });

  test("takes the pod CIDRs of control-plane nodes from the end of the cluster's range", () => {
    assert.equal(fixedPodCidr('10.244.0.0/16', 1), '10.244.255.0/24');
    assert.equal(fixedPodCidr('172.16.0.0/20', 2), '172.16.14.0/24');
  });
});
