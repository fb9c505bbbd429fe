import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { getCondition, Pod } from '@kubelab/api';
import { type Clock, realClock } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { startTestKubelet, testPod } from '../testing/test-kubelet.ts';

/** Shortens the ten seconds between two measurements. */
const clock: Clock = { ...realClock, sleep: (ms, signal) => realClock.sleep(Math.min(ms, 100), signal) };

test('EVICT-1 exceeding a storage limit evicts a pod without DisruptionTarget, but not a critical pod', async (t) => {
  // A kubelet only measures usage if its runtime is not hollow.
  const runtime = Object.assign(new HollowRuntime({ clock, podCidr: () => '10.244.1.0/24' }), {
    isHollow: false,
  });
  const { client, rootDir, stop } = await startTestKubelet({ clock, runtime });
  t.after(() => stop().then(() => runtime.close()));
  const volumes = [{ name: 'scratch', emptyDir: { sizeLimit: '10' } }];
  const mounts = { volumeMounts: [{ name: 'scratch', mountPath: '/scratch' }] };
  const phaseOf = (name: string) => client.find(Pod, `default/${name}`)?.status?.phase;
  const missing = [
    { name: 'secret', secret: { secretName: 'missing' } },
    { name: 'config', configMap: { name: 'missing' } },
    { name: 'host', hostPath: { path: '/missing', type: 'Directory' } },
  ];
  await client.create(Pod, testPod('unused', { volumes: [...volumes, ...missing] }));
  await eventually('the pod with unused volumes runs', () => phaseOf('unused') === 'Running');
  const critical = testPod('critical', { volumes, priority: 2_000_000_000 }, mounts);
  for (const pod of [critical, testPod('writer', { volumes }, mounts)]) {
    const { uid } = (await client.create(Pod, pod)).metadata;
    const file = join(rootDir, 'pods', uid, 'volumes/kubernetes.io~empty-dir/scratch/file');
    await eventually('the volume exists', () =>
      writeFile(file, 'x'.repeat(10_000)).then(
        () => true,
        () => false,
      ),
    );
  }
  await eventually('the writer is evicted', () => phaseOf('writer') === 'Failed');
  const status = client.find(Pod, 'default/writer')?.status;
  assert.equal(status?.reason, 'Evicted');
  assert.equal(getCondition(status?.conditions, 'DisruptionTarget'), undefined);
  assert.deepEqual([phaseOf('unused'), phaseOf('critical')], ['Running', 'Running']);
});

test('a pod that is stopped for the sake of its node gets DisruptionTarget with the cause', async (t) => {
  const { client, kubelet, stop } = await startTestKubelet();
  t.after(stop);
  const pod = await client.create(Pod, testPod('web'));
  const status = () => client.find(Pod, 'default/web')?.status;
  await eventually('it runs', () => status()?.phase === 'Running');
  kubelet.pods.evict(pod, { reason: 'Evicted', message: 'low on memory', isDisruption: true }, 0);
  await eventually('it is evicted', () => status()?.phase === 'Failed');
  assert.partialDeepStrictEqual(getCondition(status()?.conditions, 'DisruptionTarget'), {
    status: 'True',
    reason: 'TerminationByKubelet',
    message: 'low on memory',
  });
});

test('disk pressure removes the containers of finished pods and every unused image', async (t) => {
  const removed = new Set<string>();
  const runtime = Object.assign(new HollowRuntime({ clock, podCidr: () => '10.244.1.0/24' }), {
    isHollow: false,
    listImages: async () =>
      ['a', 'b'].map((id) => ({ id, names: [id], digests: [], sizeBytes: 9, user: '' })),
    removeImage: async (id: string) => void removed.add(id),
  });
  const flags = { 'eviction-hard': ['nodefs.available<1Pi'], 'minimum-image-ttl-duration': 0 };
  const { client, stop } = await startTestKubelet({ clock, runtime, flags });
  t.after(() => stop().then(() => runtime.close()));
  await client.create(Pod, testPod('job', { restartPolicy: 'Never', priority: 2_000_000_000 }));
  await eventually('it has finished', () => client.find(Pod, 'default/job')?.status?.phase === 'Succeeded');
  await eventually(
    'its container is removed',
    async () => (await runtime.listPods()).containers.length === 0,
  );
  assert.deepEqual([...removed], ['a', 'b']);
});
