import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClusterTrustBundle, PodCertificateRequest, type PodCertificateRequestSpec } from '@kubelab/api';
import { startHarness } from '../testing/harness.ts';
import { podRequestCleaner } from './pod-request-cleaner.ts';
import { trustBundlePublisher } from './trust-bundle-publisher.ts';

test("the API server's CA is published as its signer's only trust bundle, and is restored after changes", async (t) => {
  const signerName = 'kubernetes.io/kube-apiserver-serving';
  const name = 'kubernetes.io:kube-apiserver-serving:ba7816bf8f01cfea414140de';
  const { client, quiet, stop } = await startHarness(
    (deps) => [trustBundlePublisher(deps, { rootCa: 'abc' })],
    {
      prepare(seeded) {
        seeded.seed(ClusterTrustBundle, {
          metadata: { name: 'earlier' },
          spec: { signerName, trustBundle: 'old' },
        });
        seeded.seed(ClusterTrustBundle, { metadata: { name: 'own' }, spec: { trustBundle: 'own' } });
      },
    },
  );
  t.after(stop);
  const assertPublished = async () => {
    await quiet();
    const found = client
      .objects(ClusterTrustBundle)
      .map(({ metadata, spec }) => [metadata.name, spec.trustBundle]);
    assert.deepEqual(Object.fromEntries(found), { [name]: 'abc', own: 'own' });
  };
  await assertPublished();

  const published = await client.get(ClusterTrustBundle, { name });
  await client.update(ClusterTrustBundle, { ...published, spec: { signerName, trustBundle: 'edited' } });
  await assertPublished();
  await client.delete(ClusterTrustBundle, { name });
  await assertPublished();
});

test('a PodCertificateRequest is deleted after 15 minutes', async (t) => {
  const { client, pass, stop } = await startHarness((deps) => [podRequestCleaner(deps)]);
  t.after(stop);
  const spec = { signerName: 'example.com/a' } as PodCertificateRequestSpec;
  await client.create(PodCertificateRequest, { metadata: { namespace: 'ns', name: 'a' }, spec });
  await pass(14 * 60_000);
  assert.equal(client.objects(PodCertificateRequest).length, 1);
  await pass(61_000);
  assert.deepEqual(client.objects(PodCertificateRequest), []);
});
