import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { errorMessage, expecting, ifMissing } from './errors.ts';
import { pathExists } from './path-exists.ts';

const { dirname, filename } = import.meta;

test('only the expected error codes are discarded', async () => {
  assert.equal(await readFile(`${filename}.missing`).catch(ifMissing), undefined);
  await assert.rejects(readFile(dirname).catch(ifMissing), { code: 'EISDIR' });
  assert.equal(await readFile(dirname).catch(expecting('ENOENT', 'EISDIR')), undefined);
  assert.throws(() => ifMissing(new TypeError('ENOENT')), TypeError);
});

test('pathExists throws if it cannot find out', () => {
  assert.deepEqual([filename, `${filename}.missing`, `${filename}/below`].map(pathExists), [
    true,
    false,
    false,
  ]);
  assert.throws(() => pathExists('x'.repeat(5000)), { code: 'ENAMETOOLONG' });
});

test('the message names both causes if a block and its cleanup fail', () => {
  const both = new SuppressedError(new Error('the cleanup failed'), new Error('the copy failed'));
  assert.equal(errorMessage(both), 'the copy failed; also, the cleanup failed');
});
