import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Node } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { startTestKubelet } from '../testing/test-kubelet.ts';

test("the Node's status.declaredFeatures lists the kubelet's features in sorted order", async (t) => {
  const kubelet = await startTestKubelet();
  t.after(() => kubelet.stop());
  const status = () => kubelet.client.objects(Node)[0]?.status;
  await eventually('the node has a status', () => status()?.nodeInfo !== undefined);
  assert.deepEqual(status()?.declaredFeatures, [
    'ExtendWebSocketsToKubelet',
    'InPlacePodLevelResourcesVerticalScaling',
    'InPlacePodVerticalScalingInitContainers',
    'RestartAllContainersOnContainerExits',
  ]);
});
