import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { GpuDriver } from '../support/gpu-driver.ts';
import { TestLab } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

const busybox = findBusybox();
const DRIVER = 'gpu.example.com';
const SETUP = `
apiVersion: resource.k8s.io/v1
kind: ResourceSlice
metadata: {name: gpus}
spec:
  driver: ${DRIVER}
  pool: {name: node-1, generation: 1, resourceSliceCount: 1}
  nodeName: node-1
  devices: [{name: only}]
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata: {name: gpu}
spec:
  selectors: [{cel: {expression: "device.driver == '${DRIVER}'"}}]
  extendedResourceName: example.com/gpu
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: gpu}
spec: {spec: {devices: {requests: [{name: one, exactly: {deviceClassName: gpu}}]}}}
`;
const claiming = `
apiVersion: v1
kind: Pod
metadata: {name: claiming}
spec:
  resourceClaims: [{name: card, resourceClaimTemplateName: gpu}]
  containers: [{name: c, image: ${TEST_IMAGE}, imagePullPolicy: Never, resources: {claims: [{name: card}]}}]
`;
const counting = `
apiVersion: v1
kind: Pod
metadata: {name: counting}
spec:
  containers: [{name: c, image: ${TEST_IMAGE}, imagePullPolicy: Never, resources: {limits: {example.com/gpu: 1}}}]
`;

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'nodes in namespaces need root';
  return busybox === undefined ? 'no static busybox is installed' : false;
}

suite('a dynamic resource allocation driver', { skip: unavailable(), timeout: 600_000 }, () => {
  const lab = new TestLab('devices');
  // The taint evicts a pod without a controller, and `why` rightly reports that.
  lab.leavesFaults = true;
  const driver = new GpuDriver({ name: DRIVER, pool: 'node-1', device: 'only' });
  after(async () => {
    await driver.close();
    await lab.remove();
  });

  test('a device taint evicts the pod, and the next pod gets the device once the taint is removed', async () => {
    await lab.ok(['up', '--light', '--timings', 'lab', '--driver', 'netns', '--yes'], { timeoutMs: 240_000 });
    const archive = join(lab.home, 'web.tar');
    await writeTestImage(archive, busybox ?? '');
    await lab.ok(['load', archive]);
    await driver.listen(join(lab.folder, 'data/node-1/kubelet/plugins_registry/gpu.sock'));
    const apply = (input: string) => lab.kubectlOk(['apply', '-f', '-'], { input });
    const isReady = (pod: string) =>
      lab.kubectlOk(['wait', '--for=condition=Ready', `pod/${pod}`, '--timeout=120s']);

    await apply(SETUP + '---' + claiming);
    await isReady('claiming');
    assert.equal(driver.prepared.size, 1);
    const path = '{.status.containerStatuses[0].allocatedResourcesStatus}';
    await eventually("the pod's status shows a healthy device", async () => {
      const text = await lab.kubectlOk(['get', 'pod', 'claiming', '-o', `jsonpath=${path}`]);
      return text.includes('"Healthy"');
    });

    await apply(counting);
    const taint = { key: 'broken', effect: 'NoExecute' };
    const patch = JSON.stringify([{ op: 'add', path: '/spec/devices/0/taints', value: [taint] }]);
    await lab.kubectlOk(['patch', 'resourceslice', 'gpus', '--type=json', '-p', patch]);
    await lab.kubectlOk(['wait', '--for=delete', 'pod/claiming', '--timeout=120s']);
    await eventually('the driver has its device back', () => driver.prepared.size === 0);
    const healed = JSON.stringify([{ op: 'remove', path: '/spec/devices/0/taints' }]);
    await lab.kubectlOk(['patch', 'resourceslice', 'gpus', '--type=json', '-p', healed]);
    await isReady('counting');
    assert.equal(driver.prepared.size, 1);
  });
});
