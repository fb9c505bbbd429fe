import assert from 'node:assert/strict';
import { mkdtempDisposable, readdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { PersistentVolume, PersistentVolumeClaim, Pod } from '@kubelab/api';
import { eachDiskFault, eventually } from '@kubelab/component-base/testing';
import { startTestKubelet, testPod } from '../testing/test-kubelet.ts';
import { cleanupScenario } from './testing/cleanup-scenario.ts';

// cleanup.long.test.ts fails every call, with real mounts.
test('volume cleanup loses nothing and can be repeated, whichever listing fails', async (t) => {
  t.diagnostic(await eachDiskFault({ ...cleanupScenario(t, false), except: /^(?!scandir )/ }));
});

for (const hasFiles of [true, false])
  test(`a hollow node neither creates nor needs host paths, with --hollow-pod-files=${hasFiles}`, async (t) => {
    await using host = await mkdtempDisposable(join(tmpdir(), 'host-'));
    const { client, stop } = await startTestKubelet({ flags: { 'hollow-pod-files': hasFiles } });
    t.after(stop);
    const path = join(host.path, 'missing');
    const claims = [{ hostPath: { path } }, { local: { path } }].map((spec, index) => {
      const name = `claim-${index}`;
      client.seed(PersistentVolume, { metadata: { name }, spec });
      client.seed(PersistentVolumeClaim, {
        metadata: { name, namespace: 'default' },
        spec: { volumeName: name },
        status: { phase: 'Bound' },
      });
      return { persistentVolumeClaim: { claimName: name } };
    });
    const hostPaths = ['', 'Directory', 'FileOrCreate', 'Socket'].map((type) => ({
      hostPath: { path, type },
    }));
    const volumes = [...claims, ...hostPaths, { hostPath: { path: host.path } }].map((source, index) => ({
      name: `v${index}`,
      ...source,
    }));
    const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}`, subPath: 'sub' }));
    await client.create(Pod, testPod('web', { volumes }, { volumeMounts }));
    await eventually('the pod runs', () => client.objects(Pod)[0]?.status?.phase === 'Running');
    assert.deepEqual(await readdir(host.path), []);
  });
