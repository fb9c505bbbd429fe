import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigMap, Secret } from '@kubelab/api';
import { startHarness } from '../testing/harness.ts';
import { tokenCleaner } from './cleaner.ts';
import { detachedSignature } from '@kubelab/pki/cluster-info';
import { bootstrapSigner } from './signer.ts';

const token = (id: string, more: Record<string, string>) => ({
  metadata: { name: `bootstrap-token-${id}`, namespace: 'kube-system' },
  type: 'bootstrap.kubernetes.io/token',
  data: Object.fromEntries(
    Object.entries({
      'token-id': id,
      'token-secret': '0123456789abcdef',
      'usage-bootstrap-signing': 'true',
      ...more,
    }).map(([key, value]) => [key, Buffer.from(value).toString('base64')]),
  ),
});

test('cluster-info is signed with every signing token, and expired tokens are deleted', async (t) => {
  const { client, clock, pass, stop } = await startHarness(
    (deps) => [bootstrapSigner(deps), tokenCleaner(deps)],
    {
      prepare(fake) {
        fake.seed(ConfigMap, {
          metadata: { name: 'cluster-info', namespace: 'kube-public' },
          data: { kubeconfig: 'text' },
        });
        fake.seed(Secret, token('aaaaaa', {}), token('bbbbbb', { 'usage-bootstrap-signing': 'false' }));
      },
    },
  );
  t.after(stop);
  const data = () => client.objects(ConfigMap)[0]?.data;
  const signature = detachedSignature('text', 'aaaaaa', '0123456789abcdef');
  assert.deepEqual(data(), { kubeconfig: 'text', 'jws-kubeconfig-aaaaaa': signature });
  const expiration = new Date(clock.now() + 60_000).toISOString();
  client.seed(Secret, token('cccccc', { expiration }));
  await pass(0);
  assert.ok(data()?.['jws-kubeconfig-cccccc']);
  await pass(61_000);
  assert.equal(client.objects(Secret).length, 2);
  assert.equal(data()?.['jws-kubeconfig-cccccc'], undefined);
});
