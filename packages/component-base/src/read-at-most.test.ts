import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { readAtMost } from './read-at-most.ts';

test('a stream is read completely up to the limit, and abandoned beyond it', async () => {
  const stream = () => Readable.from(['ab', 'cd', 'ef'].map((text) => Buffer.from(text)));
  assert.equal((await readAtMost(stream(), 6))?.toString(), 'abcdef');
  assert.equal(await readAtMost(stream(), 5), undefined);
  const long = stream();
  assert.equal(await readAtMost(long, 1), undefined);
  assert.ok(long.destroyed);
});
