import assert from 'node:assert/strict';
import { access, mkdtemp, open, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { runCommand } from '../machine/commands.ts';
import { BlockDevices, growFile } from './block-devices.ts';

const MIB = 1024 ** 2;
const hasLoops = await access('/dev/loop-control').then(
  () => process.getuid?.() === 0,
  () => false,
);

test('BLOCK-1 pods share one loop device per file, which grows with the file and is detached when no pod uses it', {
  skip: !hasLoops && 'this machine gives no loop devices',
}, async () => {
  const folder = await mkdtemp(join(tmpdir(), 'block-'));
  const file = join(folder, 'disk.img');
  const devices = new BlockDevices(folder);
  const attached = async () => (await runCommand('losetup', ['-n', '-O', 'NAME', '-j', file])).trim();
  try {
    await growFile(file, 4 * MIB);
    const path = await devices.open('a', 'data', file);
    assert.equal((await stat(path)).isBlockDevice(), true);
    assert.equal(await devices.open('b', 'data', file), path);
    await growFile(file, 8 * MIB);
    assert.equal((await runCommand('blockdev', ['--getsize64', path])).trim(), String(8 * MIB));
    const device = await open(path, 'r+');
    await device.write('kept');
    await device.sync();
    await device.close();
    await devices.close('a');
    assert.equal(await attached(), path);
    await devices.close('b');
    assert.equal(await attached(), '');
    const content = await open(file);
    assert.equal((await content.read(Buffer.alloc(4), 0, 4)).buffer.toString(), 'kept');
    await content.close();
  } finally {
    await devices.close('a');
    await devices.close('b');
    await rm(folder, { recursive: true, force: true });
  }
});
