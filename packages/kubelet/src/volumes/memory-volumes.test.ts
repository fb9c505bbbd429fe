import assert from 'node:assert/strict';
import { mkdtemp, rmdir, statfs, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '@kubelab/component-base';
import type { PodObject } from '../core/types.ts';
import { memorySize, volumeResize } from './memory-volumes.ts';
import { mountMemory, unmount } from './pod-mounts.ts';

const MIB = 2 ** 20;

test("a memory-backed volume is limited by sizeLimit, the whole pod's limit and the node", () => {
  const allocatable = { cpuMillis: 0, memoryBytes: 100 * MIB, ephemeralStorageBytes: 0 };
  const size = (sizeLimit: string | undefined, ...limits: string[]) => {
    const containers = limits.map((memory) => ({ name: 'c', resources: { limits: { memory } } }));
    const pod = { spec: { containers } } as unknown as PodObject;
    return must(memorySize({ pod, allocatable, podIps: [], hostIps: [] }, sizeLimit)) / MIB;
  };
  assert.deepEqual([size('5Mi', '10Mi'), size('50Mi', '10Mi', '1Mi'), size('0', '10Mi', '0')], [5, 11, 100]);
});

const skip = (process.platform !== 'linux' || process.getuid?.() !== 0) && 'needs root on Linux';

test('a tmpfs is resized in place, but not below the size of its files', { skip }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'memory-volume-'));
  t.after(() => unmount([folder]).then(() => rmdir(folder)));
  const mebibytes = () => statfs(folder).then(({ blocks, bsize }) => Math.floor((blocks * bsize) / MIB));
  assert.equal(await volumeResize(folder, MIB), undefined, 'it is not mounted yet');
  await mountMemory(folder, 4 * MIB);
  await writeFile(join(folder, 'data'), Buffer.alloc(2 * MIB));

  const growth = must(await volumeResize(folder, 8 * MIB + 1));
  await growth.apply();
  assert.deepEqual([growth.shrinks, await mebibytes()], [false, 8]);
  assert.equal(await volumeResize(folder, 8 * MIB + 1), undefined);

  const tooSmall = must(await volumeResize(folder, MIB));
  await assert.rejects(tooSmall.apply(), /to 1048576 bytes: it holds 2097152$/);
  assert.deepEqual([tooSmall.shrinks, await mebibytes()], [true, 8]);
});
