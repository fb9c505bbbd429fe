import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { addReferencePlugins } from './cni-folders.ts';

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
