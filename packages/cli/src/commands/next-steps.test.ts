import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LabPlan } from '@kubelab/lab/plan';
import { cniNextSteps } from './next-steps.ts';

test("a lab without a CNI plugin names Calico's pool for each IP family", () => {
  const lines = cniNextSteps({ clusterCidr: '10.244.0.0/16,fd00::/56' } as LabPlan, ['node-1'], 'kubectl');
  assert.match(
    lines.join('\n'),
    /CALICO_IPV4POOL_CIDR=10\.244\.0\.0\/16 and CALICO_IPV6POOL_CIDR=fd00::\/56/,
  );
});
