import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, rmdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { temporaryLabFolder } from './user-folders.ts';

test('a temporary lab is created under the home folder if the container engine may run in a VM', async () => {
  await using home = await mkdtempDisposable(join(tmpdir(), 'kubelab-home-'));
  const parentOn = async (platform: NodeJS.Platform, TMPDIR: string) => {
    Object.assign(process.env, { HOME: home.path, XDG_CACHE_HOME: '', TMPDIR });
    const folder = await temporaryLabFolder('kubelab-', platform);
    await rmdir(folder);
    return dirname(folder);
  };
  const cache = join(home.path, '.cache/kubelab');
  assert.equal(await parentOn('darwin', '/var/folders/ab/cd/T/'), cache);
  assert.equal(await parentOn('linux', '/tmp'), '/tmp');
  await mkdir(join(home.path, '.docker/desktop'), { recursive: true });
  assert.equal(await parentOn('linux', '/tmp'), cache);
  assert.equal(await parentOn('linux', cache), cache);
});
