import assert from 'node:assert/strict';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { Pod } from '@kubelab/api';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import { startTestKubelet, testPod } from '../testing/test-kubelet.ts';
import { subresourcesOf } from './authorizer.ts';
import { checkpoint } from './checkpoint.ts';

test('a checkpoint is written by the runtime, to a private folder, and needs its own permission', async (t) => {
  const { client, rootDir, runtime, stop } = await startTestKubelet();
  t.after(stop);
  const pod = await client.create(Pod, testPod('p'));
  await eventually('the pod runs', () => client.objects(Pod)[0]?.status?.phase === 'Running');
  const deps = { runtime, clock: new FakeClock(), checkpointDir: join(rootDir, 'checkpoints') };
  const take = (container: string, query = '') =>
    checkpoint(deps, pod, container, new URLSearchParams(query));
  await assert.rejects(take('web'), { status: 500, message: /default\/p\/web failed \(it needs containerd/ });
  await assert.rejects(take('other'), { status: 404 });
  await assert.rejects(take('web', 'timeout=soon'), /cannot parse/);

  const calls: unknown[] = [];
  runtime.checkpointContainer = async (...args) => void calls.push(args);
  const path = await take('web', 'timeout=5');
  assert.match(path, /\/checkpoints\/checkpoint-p_default-web-.*Z\.tar$/);
  assert.deepEqual(calls, [[(await runtime.listPods()).containers[0]?.id, path, 5]]);
  assert.equal((await stat(deps.checkpointDir)).mode & 0o777, 0o700);
  assert.deepEqual(subresourcesOf('/checkpoint/default/p/web'), ['checkpoint']);
});
