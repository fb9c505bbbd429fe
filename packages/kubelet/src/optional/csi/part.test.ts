import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import {
  attachmentName,
  CSIDriver,
  CSINode,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  VolumeAttachment,
} from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { NODE_NAME, startTestKubelet, testPod } from '../../testing/test-kubelet.ts';
import { startFolderDriver } from './testing/folder-driver.ts';

const DRIVER = 'folders.example.org';

/** Starts a kubelet and a driver, and creates a pod with a PVC. */
async function start(t: TestContext, spec: CSIDriver['spec']) {
  const folder = await mkdtemp('/tmp/csi-'); // the temporary folder of macOS is too long for a socket
  const place = { name: DRIVER, kubeletDir: folder, dataDir: join(folder, 'data') };
  const options = { ...place, nodeId: NODE_NAME, mounts: false, volumesMax: 8 };
  const driver = await startFolderDriver(options);
  const { client, stop } = await startTestKubelet({ rootDir: folder, pluginDir: folder });
  t.after(async () => {
    await stop();
    await driver.stop();
    await rm(folder, { recursive: true, force: true });
  });
  await eventually('the driver has registered', () => driver.registrations.length > 0);

  const accessModes = ['ReadWriteOnce' as const];
  const capacity = { storage: '1Gi' };
  await client.create(CSIDriver, { metadata: { name: DRIVER }, spec });
  await client.create(PersistentVolume, {
    metadata: { name: 'disk' },
    spec: { accessModes, capacity, csi: { driver: DRIVER, volumeHandle: 'disk' } },
  });
  await client.create(PersistentVolumeClaim, {
    metadata: { name: 'data', namespace: 'default' },
    spec: { accessModes, volumeName: 'disk' },
    status: { phase: 'Bound', capacity },
  });
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  await client.create(
    Pod,
    testPod('web', { volumes }, { volumeMounts: [{ name: 'data', mountPath: '/data' }] }),
  );
  return { client, driver, options };
}

test("the kubelet mounts a pod's PVC through a registered CSI driver", async (t) => {
  const { client, driver } = await start(t, { attachRequired: false });
  await eventually('the pod runs', () => client.objects(Pod)[0]?.status?.phase === 'Running');
  assert.ok(driver.calls.some(({ rpc }) => rpc === 'NodePublishVolume'));
});

test("if the node has too many volumes, the driver's limit is updated and the pod fails", async (t) => {
  const { client, options } = await start(t, {
    attachRequired: true,
    nodeAllocatableUpdatePeriodSeconds: 600,
  });
  options.volumesMax = 1;
  await client.create(VolumeAttachment, {
    metadata: { name: attachmentName(DRIVER, 'disk', NODE_NAME) },
    spec: { attacher: DRIVER, nodeName: NODE_NAME, source: { persistentVolumeName: 'disk' } },
    status: { attached: false, attachError: { errorCode: 8, message: 'full' } },
  });

  await eventually('the pod fails', () => client.objects(Pod)[0]?.status?.phase === 'Failed');
  assert.equal(client.objects(Pod)[0]?.status?.reason, 'VolumeAttachmentLimitExceeded');
  assert.equal(client.objects(CSINode)[0]?.spec.drivers?.[0]?.allocatable?.count, 1);
});
