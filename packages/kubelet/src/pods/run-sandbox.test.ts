import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Event, Pod } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { startTestKubelet, testPod } from '../testing/test-kubelet.ts';

test('a pod gets no sandbox if its FQDN is too long for a host name', async (t) => {
  const { client, stop } = await startTestKubelet();
  t.after(stop);
  const named = (length: number) => ({
    hostname: 'a'.repeat(length),
    subdomain: 'b',
    setHostnameAsFQDN: true,
  });
  await client.create(Pod, testPod('fits', named(36)));
  await client.create(Pod, testPod('long', named(37)));
  await eventually('the pod runs', () => client.find(Pod, 'default/fits')?.status?.phase === 'Running');
  const { message = '' } = await eventually('the event', async () =>
    (await client.list(Event)).items.find(({ reason }) => reason === 'FailedCreatePodSandBox'),
  );
  assert.match(message, /^Failed to create pod sandbox: failed to construct FQDN .* 65 characters requested/);
});
