import assert from 'node:assert/strict';
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { Pod } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import type { Runtime } from '../core/runtime.ts';
import { RUN_SECONDS } from '../runtime/hollow/hollow-run.ts';
import { startTestKubelet, testPod } from '../testing/test-kubelet.ts';
import { prepareLabStop } from './lab-stop.ts';

test('when the lab stops, containers stop group by group, no pod changes, and a Job does not succeed', async (t) => {
  const { client, kubelet, runtime, rootDir, stop } = await startTestKubelet();
  t.after(stop);
  const slow = { terminationGracePeriodSeconds: 600 };
  await client.create(Pod, testPod('web', slow));
  const job = testPod('job', { restartPolicy: 'OnFailure' });
  await client.create(Pod, { ...job, metadata: { ...job.metadata, annotations: { [RUN_SECONDS]: '600' } } });
  await client.create(Pod, testPod('dns', { ...slow, priority: 2_000_000_000 }));
  const statuses = () => ['web', 'job', 'dns'].map((name) => client.find(Pod, `default/${name}`)?.status);
  await eventually('the pods run', () => statuses().every((status) => status?.phase === 'Running'));
  const before = statuses();
  const engine = { listPods: (uid?: string) => runtime.listPods(uid) } as Runtime;
  const prepared = await prepareLabStop(engine, rootDir);
  Object.assign(engine, { scheme: 'cri-o' });
  assert.equal(prepared.scheme, 'cri-o', 'the runtime may learn its name later');
  const stops = t.mock.method(runtime, 'stopContainer');
  const request = async (group: string) => {
    await writeFile(join(rootDir, 'lab-stop', group), '');
    await kubelet.stopForLab();
    assert.deepEqual(await readdir(join(rootDir, 'lab-stop')), []);
    const { containers } = await runtime.listPods();
    return containers.flatMap(({ pod, state }) => (state === 'running' ? pod.name : []));
  };
  assert.deepEqual(await request('ordinary'), ['dns']);
  assert.deepEqual(await request('critical'), []);
  assert.deepEqual(
    stops.mock.calls.map((call) => call.arguments[1]).toSorted((a, b) => a - b),
    [2, 5, 10],
  );
  assert.deepEqual(statuses(), before);

  const { containers } = await (await prepareLabStop(engine, rootDir)).listPods();
  assert.deepEqual(
    containers.flatMap(({ pod, exitCode }) => (exitCode === 255 ? pod.name : [])),
    ['job'],
  );
});
