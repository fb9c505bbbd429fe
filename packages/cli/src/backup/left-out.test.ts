import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PersistentVolume, Pod } from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import { leftOutOfBackup } from './left-out.ts';

test('a backup warns that it omits volumes and static pods only if the user created them', async () => {
  const client = new FakeKubeClient();
  const provisioned = { 'pv.kubernetes.io/provisioned-by': 'node.storage.kubelab.dev' };
  await client.create(PersistentVolume, { metadata: { name: 'own' }, spec: { hostPath: { path: '/data' } } });
  await client.create(PersistentVolume, { metadata: { name: 'pvc-1', annotations: provisioned }, spec: {} });
  const mirror = { 'kubernetes.io/config.mirror': '1' };
  const pods = { plain: {}, web: mirror, etcd: { ...mirror, 'kubelab.dev/member': 'etcd-1' } };
  for (const [name, annotations] of Object.entries(pods))
    await client.create(Pod, {
      metadata: { name, namespace: 'default', annotations },
      spec: { nodeName: 'node-1', containers: [] },
    });
  assert.deepEqual(await leftOutOfBackup(client), [
    'the data of volume own (/data)',
    'the manifest of the static pod web on node-1',
  ]);
});
