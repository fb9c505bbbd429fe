import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Harness } from '../testing/harness.ts';

test('with the feature gate GenericWorkload, a new PodGroup gets a finalizer', async (t) => {
  const api = await Harness.start({
    flags: { 'feature-gates': 'GenericWorkload=true', 'runtime-config': 'scheduling.k8s.io/v1beta1=true' },
  });
  t.after(() => api.stop());
  const { metadata } = await api.make('/apis/scheduling.k8s.io/v1beta1/namespaces/default/podgroups', {
    metadata: { name: 'a' },
    spec: { schedulingPolicy: { gang: { minCount: 2 } } },
  });
  assert.deepEqual(metadata.finalizers, ['scheduling.k8s.io/podgroup-protection']);
});
