import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PersistentVolumeClaim, Pod } from '@kubelab/api';
import { podSpec, startHarness } from '../testing/harness.ts';
import { ephemeralVolumeController } from './controller.ts';

test("EPH-1 creates a pod's ephemeral claims, but does not touch a same-named claim that the pod does not own", async (t) => {
  const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const volume = (name: string) => ({ name, ephemeral: { volumeClaimTemplate: { spec: claimSpec } } });
  const { client, events, quiet, stop } = await startHarness((deps) => [ephemeralVolumeController(deps)], {
    prepare(fake) {
      fake.seed(PersistentVolumeClaim, {
        metadata: { name: 'web-taken', namespace: 'default' },
        spec: claimSpec,
      });
      fake.seed(Pod, {
        metadata: { name: 'web', namespace: 'default' },
        spec: { ...podSpec, volumes: [volume('taken'), volume('scratch')] },
      });
    },
  });
  t.after(stop);
  const ownerOf = (name: string): string | undefined =>
    client.find(PersistentVolumeClaim, `default/${name}`)?.metadata.ownerReferences?.[0]?.name;
  assert.deepEqual([ownerOf('web-scratch'), ownerOf('web-taken')], ['web', undefined]);
  const why =
    'ephemeral volume taken: PVC default/web-taken was not created for pod default/web (pod is not owner)';
  assert.deepEqual([events[0]?.reason, events[0]?.message], ['FailedBinding', why]);
  await client.delete(PersistentVolumeClaim, { namespace: 'default', name: 'web-taken' });
  await quiet();
  assert.equal(ownerOf('web-taken'), 'web');
});
