import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { CSIDriver, PersistentVolume, PersistentVolumeClaim, Pod } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { NODE_NAME, startTestKubelet, testPod } from '../../testing/test-kubelet.ts';
import { startFolderDriver } from './testing/folder-driver.ts';

const DRIVER = 'folders.example.org';

test("the kubelet mounts a pod's PVC through a registered CSI driver", async (t) => {
  const folder = await mkdtemp('/tmp/csi-'); // the temporary folder of macOS is too long for a socket
  const place = { name: DRIVER, kubeletDir: folder, dataDir: join(folder, 'data') };
  const driver = await startFolderDriver({ ...place, nodeId: NODE_NAME, mounts: false });
  const { client, stop } = await startTestKubelet({ rootDir: folder, pluginDir: folder });
  t.after(async () => {
    await stop();
    await driver.stop();
    await rm(folder, { recursive: true, force: true });
  });
  await eventually('the driver has registered', () => driver.registrations.length > 0);

  const accessModes = ['ReadWriteOnce' as const];
  const capacity = { storage: '1Gi' };
  await client.create(CSIDriver, { metadata: { name: DRIVER }, spec: { attachRequired: false } });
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

  await eventually('the pod runs', () => client.objects(Pod)[0]?.status?.phase === 'Running');
  assert.ok(driver.calls.some(({ rpc }) => rpc === 'NodePublishVolume'));
});
