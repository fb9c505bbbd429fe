import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ResourceSlice } from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import { silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { deleteStaleSlices } from './stale-slices.ts';

test('deletes the ResourceSlices of a driver that has not been reachable for 30 seconds', async () => {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock });
  for (const name of ['here/gpu', 'here/removed', 'there/gpu']) {
    const [nodeName, driver = ''] = name.split('/');
    const pool = { name: 'p', generation: 1, resourceSliceCount: 1 };
    client.seed(ResourceSlice, { metadata: { name }, spec: { nodeName, driver, pool } });
  }
  let isRunning = true;
  const gpu = { name: 'gpu', isReachable: () => Promise.resolve(isRunning) };
  const stop = new AbortController();
  const context = { client, clock, log: silentLogger, nodeName: 'here' };
  const registered = new Set<string>();
  const loop = deleteStaleSlices(context, () => [gpu], registered, stop.signal);
  const slicesAfter = async (seconds: number) => {
    for (let left = seconds; left > 0; left--) await clock.advance(1000);
    return (await client.list(ResourceSlice)).items.map(({ metadata }) => metadata.name);
  };

  assert.deepEqual(await slicesAfter(25), ['here/gpu', 'here/removed', 'there/gpu']);
  assert.deepEqual(await slicesAfter(20), ['here/gpu', 'there/gpu']);
  isRunning = false;
  await slicesAfter(25);
  isRunning = true;
  assert.deepEqual(await slicesAfter(60), ['here/gpu', 'there/gpu'], 'a restart keeps the slices');
  isRunning = false;
  assert.deepEqual(await slicesAfter(40), ['there/gpu']);

  const pool = { name: 'p', generation: 1, resourceSliceCount: 1 };
  client.seed(ResourceSlice, {
    metadata: { name: 'brief' },
    spec: { nodeName: 'here', driver: 'brief', pool },
  });
  registered.add('brief');
  assert.deepEqual(await slicesAfter(45), ['there/gpu'], 'a driver that ran only between two checks');
  stop.abort();
  await loop;
});
