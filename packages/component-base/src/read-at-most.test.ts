import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { readAtMost } from './read-at-most.ts';

test('readAtMost reads a stream that fits the limit, and destroys a stream that exceeds it', async () => {
  const stream = () => Readable.from(['ab', 'cd', 'ef'].map((text) => Buffer.from(text)));
  assert.equal((await readAtMost(stream(), 6))?.toString(), 'abcdef');
  assert.equal(await readAtMost(stream(), 5), undefined);
  const long = stream();
  assert.equal(await readAtMost(long, 1), undefined);
  assert.ok(long.destroyed);
});
