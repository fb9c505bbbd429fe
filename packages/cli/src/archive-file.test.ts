import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readArchive } from '@kubelab/lab/images';
import { withArchiveFile } from './archive-file.ts';

test('an archive from a pipe is read through a temporary file, but errors name the pipe', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-test-'));
  const pipe = join(folder.path, 'pipe');
  execFileSync('mkfifo', [pipe]);
  const piped = async <T>(use: (file: string) => Promise<T>) =>
    (await Promise.all([withArchiveFile(pipe, use), writeFile(pipe, 'bytes')]))[0];
  const [copy, ...texts] = await piped(async (file) => [
    file,
    await readFile(file, 'utf8'),
    await readFile(file, 'utf8'),
  ]);
  assert.deepEqual([texts, existsSync(copy)], [['bytes', 'bytes'], false]);
  await assert.rejects(
    piped((file) => readArchive(file, folder.path)),
    ({ message }: Error) => message.startsWith(`${pipe} `),
  );
});

test('a regular archive file is used without a copy, and a device such as /dev/zero is rejected', async () => {
  assert.equal(await withArchiveFile(import.meta.filename, async (file) => file), import.meta.filename);
  await assert.rejects(withArchiveFile('/dev/zero', readFile), /is a device, not an archive/);
});
