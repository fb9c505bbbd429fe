import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Pod } from '@kubelab/api';
import { type Clock, realClock } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { startTestKubelet, testPod } from '../testing/test-kubelet.ts';

test('the kubelet removes old unused images and exited containers, and keeps those of a running pod', async (t) => {
  // Collect often, but only once the pods have settled.
  let isSettled = false;
  const clock: Clock = {
    ...realClock,
    async sleep(ms, signal) {
      if (ms < 30_000) return realClock.sleep(ms, signal);
      for (let isDue = false; !isDue; isDue = isSettled) await realClock.sleep(100, signal);
    },
  };
  const removed = new Set<string>();
  // A kubelet only collects garbage if its runtime is not hollow.
  const runtime = Object.assign(new HollowRuntime({ clock, podCidr: () => '10.244.1.0/24' }), {
    isHollow: false,
    removeImage: async (id: string) => void removed.add(id),
  });
  const flags = { 'image-maximum-gc-age': 1, 'maximum-dead-containers': 0 };
  const { client, stop } = await startTestKubelet({ clock, runtime, flags });
  t.after(() => stop().then(() => runtime.close()));
  const hasPhase = (name: string, phase: string) => () =>
    client.find(Pod, `default/${name}`)?.status?.phase === phase;
  await client.create(Pod, testPod('web', {}, { name: 'web', image: 'web:1' }));
  await eventually('the server runs', hasPhase('web', 'Running'));
  await client.create(Pod, testPod('job', { restartPolicy: 'Never' }, { name: 'job', image: 'job:1' }));
  await eventually('the job has finished', hasPhase('job', 'Succeeded'));

  isSettled = true;
  await eventually("the job's image is removed", () => removed.size > 0);
  assert.deepEqual([...removed], [(await runtime.imageStatus('job:1'))?.id]);
  assert.deepEqual(
    (await runtime.listPods()).containers.map(({ name }) => name),
    ['web'],
  );
});
