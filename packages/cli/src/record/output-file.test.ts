import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseSize, requireOutputFile } from './output-file.ts';

test('--max-size accepts Kubernetes quantities and common file size units such as MB', () => {
  for (const text of [
    '2M',
    '2MB',
    '2 MB',
    '2mb',
    '2m',
    '2000k',
    '2000KB',
    '2000000',
    '2000000B',
    '2e6',
    '0.002GB',
  ])
    assert.equal(parseSize(text), 2_000_000, text);
  for (const text of ['2Mi', '2MiB', '2048kib']) assert.equal(parseSize(text), 2 * 2 ** 20, text);
  for (const text of ['', '3', '1GB', '-2MB', 'MB', '1.2.3MB'])
    assert.throws(() => parseSize(text), /--max-size/);
});

test('an output path is rejected if it is a directory, is "start" or "stop", or has a file as its parent', async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'kubelab-output-'));
  t.after(() => rm(home, { recursive: true }));
  await writeFile(join(home, 'mine'), 'mine');
  for (const file of [home, `${home}/new/`, `${home}/new/.`])
    await assert.rejects(requireOutputFile(file), /is a directory/);
  for (const word of ['start', 'stop'])
    await assert.rejects(requireOutputFile(word), /nothing to start or stop/);
  await assert.rejects(requireOutputFile(join(home, 'mine')), /is not a recording/);
  await assert.rejects(requireOutputFile(join(home, 'mine/run.html')), /cannot write to the directory/);
  await requireOutputFile(join(home, 'start'));
  assert.deepEqual(await readdir(home), ['mine']);
});
