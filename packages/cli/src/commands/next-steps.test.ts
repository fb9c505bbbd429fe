import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LabPlan } from '@kubelab/lab/plan';
import { cniNextSteps } from './next-steps.ts';

test("the next steps for a lab without a CNI plugin show Calico's IP pool setting for each IP family", () => {
  const lines = cniNextSteps({ clusterCidr: '10.244.0.0/16,fd00::/56' } as LabPlan, ['node-1'], 'kubectl');
  assert.match(
    lines.join('\n'),
    /CALICO_IPV4POOL_CIDR=10\.244\.0\.0\/16 and CALICO_IPV6POOL_CIDR=fd00::\/56/,
  );
});

test('the next steps need no setting for Calico if the lab has the ConfigMap kubeadm-config', () => {
  const plan: Partial<LabPlan> = { clusterCidr: '10.244.0.0/16', addonPods: ['coredns'] };
  assert.doesNotMatch(cniNextSteps(plan as LabPlan, ['node-1'], 'kubectl').join('\n'), /CALICO_/);
});
