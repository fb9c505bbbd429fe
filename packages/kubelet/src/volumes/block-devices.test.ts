import assert from 'node:assert/strict';
import { access, mkdtemp, open, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { runCommand } from '../machine/commands.ts';
import { BlockDevices, growFile } from './block-devices.ts';
import { fakePrograms } from './testing/fake-programs.ts';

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

test('BLOCK-1 a loop device stays attached until the last pod that uses it is gone', async (t) => {
  const losetup = `case $1 in
    --find) echo /dev/loop9999 ;;
    --noheadings) [ ! -e $0.on ] || echo /dev/loop9999 ;;
    --detach) rm $0.on ;;
    /dev/*) touch $0.on ;;
  esac`;
  const commands = fakePrograms(t, { losetup, mknod: '' });
  const changes = () => commands().filter((line) => /^losetup (\/dev|--detach|--set)/.test(line));
  const folder = await mkdtemp(join(tmpdir(), 'block-'));
  t.after(() => rm(folder, { recursive: true }));
  const [file, devices] = [join(folder, 'disk.img'), new BlockDevices(folder)];

  await growFile(file, MIB);
  for (const uid of ['a', 'b']) await devices.open(uid, 'data', file);
  for (const bytes of [2 * MIB, MIB]) await growFile(file, bytes);
  await devices.close('a');
  assert.deepEqual(
    changes().map((line) => line.split(' ')[1]),
    ['/dev/loop9999', '--set-capacity'],
  );

  await devices.close('b');
  assert.equal(changes().at(-1), 'losetup --detach /dev/loop9999');
  assert.equal((await stat(file)).size, 2 * MIB, 'a volume never shrinks');
});
