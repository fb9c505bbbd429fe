import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { writeState } from './files.ts';

test('concurrent writeState calls all succeed and the last one wins, even after a failed call', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-files-'));
  t.after(() => rm(folder, { recursive: true }));
  const path = join(folder, 'node', 'state');
  await writeFile(join(folder, 'node'), 'a file in place of the folder');
  await assert.rejects(writeState(path, 'early'), { code: 'EEXIST' });
  await rm(join(folder, 'node'));
  await Promise.all(['a long first text', 'a second', 'last'].map((text) => writeState(path, text)));
  assert.equal(await readFile(path, 'utf8'), 'last');
  assert.deepEqual(await readdir(join(folder, 'node')), ['state']);
});
