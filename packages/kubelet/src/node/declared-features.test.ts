import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Node, Pod } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { startTestKubelet, testPod } from '../testing/test-kubelet.ts';

async function start(t: TestContext, ...gates: string[]) {
  const { client, stop } = await startTestKubelet({ flags: { 'feature-gates': gates } });
  t.after(stop);
  return { client, status: await eventually('the node has a status', () => client.objects(Node)[0]?.status) };
}

test("the Node's status lists the kubelet's features in sorted order, and its user namespace", async (t) => {
  const { status } = await start(t);
  assert.deepEqual(status.declaredFeatures, [
    'DRAOptionalNodeOperations',
    'ExtendWebSocketsToKubelet',
    'InPlacePodLevelResourcesVerticalScaling',
    'InPlacePodVerticalScalingInitContainers',
    'InPlacePodVerticalScalingMemoryBackedVolumes',
    'RestartAllContainersOnContainerExits',
  ]);
  assert.equal(status.nodeInfo?.runningInUserNamespace, false);
});

test('feature gates change the list, and a pod that needs a missing feature is rejected', async (t) => {
  const { client, status } = await start(t, 'AllBeta=false', 'PodCertificateMLDSA=true');
  assert.deepEqual(status.declaredFeatures?.slice(3), ['PodCertificateMLDSA']);
  assert.equal(status.nodeInfo?.runningInUserNamespace, undefined);

  await client.create(Pod, testPod('p', {}, { restartPolicyRules: [{ action: 'RestartAllContainers' }] }));
  const message = await eventually('it is rejected', () => client.find(Pod, 'default/p')?.status?.message);
  assert.match(message, /features that are not available: RestartAllContainersOnContainerExits$/);
});
