import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Pod, PodGroup } from '@kubelab/api';
import { startHarness } from '../testing/harness.ts';
import { podGroupProtectionController } from './controller.ts';

test('a deleted PodGroup remains until its pods have finished', async (t) => {
  const ref = { name: 'train', namespace: 'default' };
  const { client, pass, stop } = await startHarness((deps) => [podGroupProtectionController(deps)], {
    prepare(fake) {
      const metadata = { ...ref, finalizers: ['scheduling.k8s.io/podgroup-protection'] };
      fake.seed<PodGroup>(PodGroup, { metadata, spec: { schedulingPolicy: { basic: {} } } });
      const containers = [{ name: 'c' }];
      fake.seed(Pod, { metadata: ref, spec: { containers, schedulingGroup: { podGroupName: 'train' } } });
      fake.seed(Pod, { metadata: { ...ref, name: 'unrelated' }, spec: { containers } });
    },
  });
  t.after(stop);
  await client.delete(PodGroup, ref);
  await pass(1000);
  assert.equal(client.objects(PodGroup).length, 1);
  await client.updateStatus(Pod, { ...(await client.get(Pod, ref)), status: { phase: 'Succeeded' } });
  await pass(1000);
  assert.equal(client.objects(PodGroup).length, 0);
});
