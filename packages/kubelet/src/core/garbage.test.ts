import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deadContainersToRemove, imagesToRemove, type ImageUse } from './garbage.ts';
import type { ContainerRecord } from './runtime.ts';

const image = (id: string, lastUsedMs: number, more: Partial<ImageUse> = {}): ImageUse => ({
  id,
  names: [id],
  digests: [],
  sizeBytes: 10,
  isUsed: false,
  firstSeenMs: 0,
  lastUsedMs,
  ...more,
});
const policy = { highShare: 0.85, lowShare: 0.8, minAgeMs: 1_000, maxAgeMs: 0 };
const ids = (
  images: readonly ImageUse[],
  available: number,
  over: Partial<typeof policy> & { removesUnnamed?: true } = {},
) =>
  imagesToRemove(images, { available, capacity: 100 }, { ...policy, ...over }, 10_000).remove.map(
    ({ id }) => id,
  );

test('above the high threshold, image GC removes only as many images as needed, least recently used first', () => {
  const images = [
    image('used', 0, { isUsed: true }),
    image('pinned', 0, { isPinned: true }),
    image('young', 0, { firstSeenMs: 9_500 }),
    image('b', 200),
    image('a', 100),
  ];
  assert.deepEqual(ids(images, 20), []);
  assert.deepEqual(ids(images, 14), ['a']);
  assert.deepEqual(ids(images, 5), ['a', 'b']);
  assert.deepEqual(ids(images, 5, { highShare: 1 }), []);
  assert.deepEqual(ids(images, 90, { maxAgeMs: 9_850 }), ['a']);
});

test('in a lab, image GC removes unused images that have neither a name nor a digest', () => {
  const images = [
    image('named', 0, { names: ['web:1'] }),
    image('replaced', 0, { names: [] }),
    image('running', 0, { names: [], isUsed: true }),
    image('recent', 9_500, { names: [] }),
    image('pulled', 0, { names: [], digests: ['web@sha256:ab'] }),
  ];
  assert.deepEqual(ids(images, 90, { highShare: 1, removesUnnamed: true }), ['replaced']);
  assert.deepEqual(ids(images, 90), []);
});

test("container GC removes dead containers above the limit, and removes a container's latest instance last", () => {
  const run = (name: string, attempt: number, finishedAtMs: number): ContainerRecord => ({
    id: `${name}${attempt}`,
    pod: { name: 'p', namespace: 'd', uid: 'u' },
    name,
    attempt,
    sandboxId: 's',
    hash: '',
    state: 'exited',
    image: '',
    imageId: '',
    tty: false,
    createdAtMs: 0,
    finishedAtMs,
  });
  const runs = [run('a', 0, 5), run('a', 1, 6), run('b', 0, 1)];
  assert.deepEqual(
    deadContainersToRemove(runs, 2).map(({ id }) => id),
    ['a0'],
  );
  assert.deepEqual(
    deadContainersToRemove(runs, 1).map(({ id }) => id),
    ['a0', 'b0'],
  );
  assert.deepEqual(deadContainersToRemove(runs, 5), []);
});
