import assert from 'node:assert/strict';
import { access, mkdtemp, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { runCommand } from '../machine/commands.ts';
import { LocalDevices } from './local-devices.ts';

const hasLoops = await access('/dev/loop-control').then(
  () => process.getuid?.() === 0,
  () => false,
);

test('an empty device is formatted once and shared by its pods, and an existing file system is kept', {
  skip: !hasLoops && 'this machine gives no loop devices',
}, async () => {
  const root = await mkdtemp(join(tmpdir(), 'local-'));
  const path = join(root, 'disk.img');
  const devices = new LocalDevices(root);
  const source = { path, isReadOnly: false, mountOptions: ['noatime'] };
  const attached = async () => (await runCommand('losetup', ['-n', '-O', 'NAME', '-j', path])).trim();
  try {
    await writeFile(path, '');
    await truncate(path, 16 * 1024 ** 2);
    await assert.rejects(devices.setUp('a', 'data', { ...source, isReadOnly: true }), /has no file system/);
    const [one, other] = await Promise.all([
      devices.setUp('a', 'data', { ...source, fsType: '' }),
      devices.setUp('b', 'data', source),
    ]);
    await writeFile(join(one, 'file'), 'kept');
    assert.equal(await readFile(join(other, 'file'), 'utf8'), 'kept');
    await devices.tearDown('a');
    await devices.tearDown('b');
    assert.equal(await attached(), '');
    const again = await devices.setUp('c', 'data', { ...source, fsType: 'ext4', isReadOnly: true });
    assert.equal(await readFile(join(again, 'file'), 'utf8'), 'kept');
    await assert.rejects(writeFile(join(again, 'new'), ''), { code: 'EROFS' });
  } finally {
    for (const uid of ['a', 'b', 'c']) await devices.tearDown(uid);
    await rm(root, { recursive: true, force: true });
  }
});
