import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { UNSYNCED_IMAGES } from '@kubelab/api/image-contents';
import { realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import type { Runtime } from '../core/runtime.ts';
import { withDurableImages } from './durable-images.ts';

/** A node whose runtime gives each image the ID of its name without the tag. */
function createNode(t: TestContext) {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'kubelab-images-'));
  t.after(() => folder.remove());
  const node = {
    images: new Map<string, string>(),
    calls: [] as string[],
    hasRunningPod: false,
    isFull: false,
  };
  const runtime = {
    version: async () => 'test://1',
    imageStatus: async (name: string) => (node.images.has(name) ? { id: node.images.get(name) } : undefined),
    listImages: async () => [...node.images.values()].map((id) => ({ id })),
    listPods: async () => ({ sandboxes: [{ isReady: node.hasRunningPod }] }),
    pullImage: async (name: string) => void node.images.set(name, name.replace(/:.*/, '')),
    removeImage: async (id: string) => void node.calls.push(`remove ${id}`),
    async removeUnusedLayers() {
      if (node.isFull) throw new Error('ctr: write meta.db: no space left on device');
      node.calls.push('remove layers');
    },
  } as unknown as Runtime;
  const start = (sync: () => Promise<void> = async () => void node.calls.push('sync')) =>
    withDurableImages(runtime, { rootDir: folder.path, log: silentLogger, random: realRandom, sync });

  return Object.assign(node, {
    start,
    records: () => readdirSync(join(folder.path, UNSYNCED_IMAGES)),
    /** Pulls an image with a kubelet whose sync never finishes. */
    async pullUntilPowerFails(image: string) {
      void (await start(() => new Promise(() => {}))).pullImage(image, undefined);
      await eventually('the image is unpacked', () => node.images.has(image));
    },
  });
}

test('IMAGE-4 a pull syncs a new image, but not one that the node already had', async (t) => {
  const node = createNode(t);
  const runtime = await node.start();

  await runtime.pullImage('web:1', undefined);
  await runtime.pullImage('web:latest', undefined);

  assert.deepEqual([node.calls, node.records()], [['sync'], []]);
});

test('IMAGE-4 an image that was not synced is removed after a power failure, and the others stay', async (t) => {
  const node = createNode(t);
  await (await node.start()).pullImage('old:1', undefined);
  await node.pullUntilPowerFails('new:1');
  node.calls.length = 0;

  await (await node.start()).version();

  assert.deepEqual([node.calls, node.records()], [['remove new', 'remove layers', 'sync'], []]);
});

test('IMAGE-4 if only the kubelet has restarted, the image is synced and kept', async (t) => {
  const node = createNode(t);
  await node.pullUntilPowerFails('new:1');
  node.hasRunningPod = true;

  await (await node.start()).imageStatus('new:1');

  assert.deepEqual([node.calls, node.records()], [['sync'], []]);
});

test('IMAGE-4 on a full disk the runtime is up, but no image is used until the recovery succeeds', async (t) => {
  const node = createNode(t);
  await node.pullUntilPowerFails('new:1');
  node.isFull = true;
  const runtime = await node.start();

  assert.equal(await runtime.version(), 'test://1');
  await assert.rejects(runtime.imageStatus('new:1'), /no space left/);

  node.isFull = false;
  await runtime.imageStatus('new:1');
  assert.deepEqual([node.calls.slice(-2), node.records()], [['remove layers', 'sync'], []]);
});
