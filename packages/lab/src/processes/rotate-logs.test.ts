import assert from 'node:assert/strict';
import { mkdtempDisposable, open, readdir, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { rotateLogs } from './rotate-logs.ts';

test('an open log is rotated to one older file of whole lines, and its writer continues', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-logs-'));
  const path = join(folder.path, 'a.log');
  await using log = await open(path, 'a');
  for (const text of ['one\ntwo\nthree\n', 'four\nfive\nsix\n', 'seven\n']) {
    await log.write(text);
    rotateLogs(folder.path, 12);
  }
  assert.deepEqual(await readdir(folder.path), ['a.log', 'a.log.1']);
  assert.equal(await readFile(`${path}.1`, 'utf8'), 'five\nsix\n');
  assert.equal(await readFile(path, 'utf8'), 'seven\n');
});
