import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { mountShare, NfsVolumes } from './nfs-volumes.ts';

test("MOUNT-1 files in an NFS mount's folder are never removed, and a missing mount tool is reported", async () => {
  const root = await mkdtemp(join(tmpdir(), 'nfs-'));
  const path = process.env.PATH;
  try {
    const volumes = new NfsVolumes(root, mountShare);
    process.env.PATH = root;
    const share = { server: 'files.example', path: '/srv' };
    await assert.rejects(
      volumes.setUp('u', 'data', share, []),
      /files\.example:\/srv.*no mount\.nfs.*nfs-common/,
    );
    const folder = join(root, 'pods/u/volumes/kubernetes.io~nfs/data');
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, 'file'), 'kept');
    await assert.rejects(volumes.tearDown('u'), { code: 'ENOTEMPTY' });
    assert.equal(await readFile(join(folder, 'file'), 'utf8'), 'kept');
    await rm(join(folder, 'file'));
    await volumes.tearDown('u');
    await assert.rejects(readFile(folder), { code: 'ENOENT' });
  } finally {
    process.env.PATH = path;
    await rm(root, { recursive: true, force: true });
  }
});

test('a node without its own mount namespace gives a pod an empty folder instead of the NFS share', async () => {
  const root = await mkdtemp(join(tmpdir(), 'nfs-'));
  try {
    const volumes = new NfsVolumes(root, undefined);
    const folder = await volumes.setUp('u', 'data', { server: 'files.example', path: '/srv' }, []);
    assert.deepEqual(await readdir(folder), []);
    await volumes.tearDown('u');
    await assert.rejects(readdir(folder), { code: 'ENOENT' });
  } finally {
    await rm(root, { recursive: true, force: true });
  }
});
