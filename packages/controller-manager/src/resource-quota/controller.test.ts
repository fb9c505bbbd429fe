import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigMap, Pod, ResourceQuota } from '@kubelab/api';
import { startHarness } from '../testing/harness.ts';
import { resourceQuotaController } from './controller.ts';

const asking = (memory: string) => ({ containers: [{ name: 'c', resources: { requests: { memory } } }] });
const pod = (name: string, memory: string) => ({
  metadata: { name, namespace: 'team' },
  spec: asking(memory),
});

test('RQ-1 a quota says what is used, and less when pods end or objects go', async (t) => {
  const signal = new AbortController();
  const { client, pass, stop } = await startHarness(
    (deps) => [resourceQuotaController(deps, signal.signal)],
    {
      prepare(fake) {
        const hard = { pods: '5', 'requests.memory': '4Gi', 'count/configmaps': '3' };
        fake.seed(ResourceQuota, { metadata: { name: 'q', namespace: 'team' }, spec: { hard } });
        fake.seed(Pod, pod('a', '1Gi'), pod('b', '512Mi'), {
          ...pod('c', '1Gi'),
          status: { phase: 'Succeeded' },
        });
        fake.seed(ConfigMap, { metadata: { name: 'm', namespace: 'team' } });
        fake.seed(Pod, { ...pod('elsewhere', '1Gi'), metadata: { name: 'elsewhere', namespace: 'other' } });
      },
    },
  );
  t.after(() => {
    stop();
    signal.abort();
  });
  const used = () => client.objects(ResourceQuota)[0]?.status?.used;
  await pass(1000);
  assert.deepEqual(used(), { pods: '2', 'requests.memory': '1536Mi', 'count/configmaps': '1' });
  await client.delete(Pod, { namespace: 'team', name: 'b' });
  await client.delete(ConfigMap, { namespace: 'team', name: 'm' });
  await pass(1000);
  assert.deepEqual(used(), { pods: '1', 'requests.memory': '1Gi', 'count/configmaps': '0' });
});

test('a pod that was admitted before a new quota had its status, and stored after the count, is counted soon', async (t) => {
  const signal = new AbortController();
  const { client, pass, stop } = await startHarness((deps) => [resourceQuotaController(deps, signal.signal)]);
  t.after(() => {
    stop();
    signal.abort();
  });
  const used = () => client.objects(ResourceQuota)[0]?.status?.used;
  await client.create(ResourceQuota, {
    metadata: { name: 'q', namespace: 'team' },
    spec: { hard: { pods: '2' } },
  });
  await pass(100);
  assert.deepEqual(used(), { pods: '0' });
  await client.create(Pod, pod('late', '1Gi'));
  await pass(2000);
  assert.deepEqual(used(), { pods: '1' });
});
