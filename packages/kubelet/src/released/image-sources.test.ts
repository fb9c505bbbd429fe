import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { fromReleasedSource } from './image-sources.ts';

test('an image cache with the methods of version 0.6.0 still serves its files', async () => {
  const downloads: string[] = [];
  const { cache } = fromReleasedSource({
    name: 'old',
    lookUp: () => Promise.resolve(undefined),
    archive: () => Promise.resolve(Readable.from([])),
    cache: {
      resolve: () => Promise.resolve(undefined),
      download: (image: string, digest: string) => Promise.resolve(void downloads.push(`${image}@${digest}`)),
      open: () => Promise.resolve({ code: 200, headers: {}, body: Readable.from([]) }),
    },
  });
  assert.ok(cache);
  assert.deepEqual(await cache.resolve('private'), {});

  const options = { isOffline: false, silenceMs: 1000, onProgress: () => undefined };
  using download = await cache.download('nginx', 'sha256:1', options);
  assert.deepEqual(downloads, ['nginx@sha256:1']);
  assert.equal((await download.open('blobs', 'sha256:2')).code, 200);
});
