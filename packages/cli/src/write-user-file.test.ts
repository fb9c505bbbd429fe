import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { lstat, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, suite, test } from 'node:test';
import { changeKubeconfig, savedText } from './kubeconfig/merge-kubeconfig.ts';
import { writeUserFile } from './write-user-file.ts';

suite('writing to a path that the user has chosen', () => {
  let [folder, path] = ['', ''];
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelab-test-'));
    path = join(folder, 'chosen');
  });
  afterEach(() => rm(folder, { recursive: true }));

  test('writeUserFile keeps a symbolic link and writes to its target, even if the target does not exist yet', async () => {
    await symlink('real', path);
    for (const text of ['first', 'second']) {
      await writeUserFile(path, text);
      assert.ok((await lstat(path)).isSymbolicLink());
      assert.equal(await readFile(join(folder, 'real'), 'utf8'), text);
    }
  });

  test('a kubeconfig that is a pipe is written to, and never read', async () => {
    execFileSync('mkfifo', [path]);
    assert.equal(await savedText(path), '');
    const [text] = await Promise.all([readFile(path, 'utf8'), changeKubeconfig(path, (old) => `${old}new`)]);
    assert.equal(text, 'new');
    assert.ok((await lstat(path)).isFIFO());
    assert.deepEqual(await readdir(folder), ['chosen']);
  });

  // Only root on Linux can create a null device or a bind mount.
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return;

  test('a kubeconfig that is a null device is not replaced', async (t) => {
    const isUsable = spawnSync('sh', ['-c', 'mknod "$0" c 1 3 && : > "$0"', path]).status === 0;
    if (!isUsable) return t.diagnostic('devices are not permitted in the temporary folder');
    await changeKubeconfig(path, () => 'key');
    assert.ok((await lstat(path)).isCharacterDevice());
    assert.deepEqual(await readdir(folder), ['chosen']);
  });

  test('a bind-mounted kubeconfig is changed in place', async (t) => {
    const source = join(folder, 'source');
    await Promise.all([writeFile(source, 'old', { mode: 0o644 }), writeFile(path, '')]);
    if (spawnSync('mount', ['--bind', source, path]).status !== 0)
      return t.diagnostic('mount is not permitted');
    await changeKubeconfig(path, (old) => `${old} new`).finally(() => execFileSync('umount', [path]));
    assert.equal(await readFile(source, 'utf8'), 'old new');
    assert.equal((await lstat(source)).mode & 0o007, 0);
  });
});
