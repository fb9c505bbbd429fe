import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { addReferencePlugins, hasMountIn } from './cni-folders.ts';

test("reference plugins are copied if installed, and never replace the user's", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-test-'));
  t.after(() => rm(folder, { recursive: true }));
  const [installed, own] = [join(folder, 'installed'), join(folder, 'own')];
  await mkdir(installed);
  await addReferencePlugins(own, [installed]);
  assert.deepEqual(await readdir(own), ['loopback']);

  await writeFile(join(own, 'portmap'), 'own');
  for (const name of ['bridge', 'portmap', 'dhcp']) await writeFile(join(installed, name), 'installed');
  await addReferencePlugins(own, [join(folder, 'missing'), installed]);
  assert.deepEqual(await readdir(own), ['bridge', 'loopback', 'portmap']);
  assert.equal(await readFile(join(own, 'portmap'), 'utf8'), 'own');
});

test('detects that the user has mounted a CNI folder or a file in it', () => {
  const mounted = (path: string) =>
    hasMountIn(`20 1 8:1 / / rw - ext4 /dev/a rw\n21 20 8:1 /x ${path} rw - ext4 /dev/a rw\n`, '/opt/cni');
  const paths = ['/opt/cni', '/opt/cni/bin', '/opt/cni/bin/bridge', '/opt', '/opt/cni2'];
  assert.deepEqual(paths.map(mounted), [true, true, true, false, false]);
});
