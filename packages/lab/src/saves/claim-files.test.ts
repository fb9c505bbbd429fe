import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmod, mkdir, mkdtemp, readdir, readFile, readlink, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext } from 'node:test';
import { longTest, test } from '@kubelab/component-base/testing';
import type { Place } from '../drivers/volume-archive.ts';
import { VolumeRestore } from './claim-files.ts';
import { copyData } from './copy-data.ts';

const skip = process.platform !== 'linux' && 'needs Linux';
const saveFiles = async (places: Place[], folder: string) => (await copyData(places, [], folder)).volumes;
const FILE = 'two\nlines';

/** Creates and saves four volumes, then changes two, removes one and adds a fifth. */
async function changedPlace(t: TestContext) {
  const root = await mkdtemp(join(tmpdir(), 'kubelab-volumes-'));
  t.after(() => rm(root, { recursive: true }));
  const place = { name: 'node-1', path: join(root, "a node's volumes"), via: [] };
  const at = (...path: string[]) => join(place.path, ...path);
  for (const volume of ['pvc-1', 'pvc-2', 'pvc-3', 'pvc-4']) {
    await mkdir(at(volume), { recursive: true });
    await writeFile(at(volume, FILE), 'one');
  }
  await symlink('/nowhere', at('pvc-1/link'));
  const saved = await saveFiles([place], root);
  await writeFile(at('pvc-1', FILE), 'two');
  await writeFile(at('pvc-1/later'), '');
  await chmod(at('pvc-2', FILE), 0o400);
  await rm(at('pvc-3'), { recursive: true });
  await mkdir(at('pvc-5'));
  const restore = async (via: readonly string[] = []) => {
    await using files = new VolumeRestore(saved, root);
    const changed = await files.stage([{ ...place, via }]);
    // Like a real reset, save the current state between `stage` and `swap`, so that the reset can be undone.
    await saveFiles([place], await mkdtemp(join(root, 'undo-')));
    await files.swap(changed);
    return changed.flatMap(({ handles }) => handles);
  };
  return { root, place, at, saved, restore };
}

test('volumes that differ from the save are restored or removed, and unchanged volumes are left alone', {
  skip,
}, async (t) => {
  const { at, restore } = await changedPlace(t);
  assert.deepEqual(await restore(), ['pvc-1', 'pvc-2', 'pvc-3', 'pvc-5']);
  assert.deepEqual(await readdir(at()), ['pvc-1', 'pvc-2', 'pvc-3', 'pvc-4']);
  assert.deepEqual(await restore(), []);
  assert.deepEqual(
    [await readFile(at('pvc-1', FILE), 'utf8'), await readlink(at('pvc-1/link'))],
    ['one', '/nowhere'],
  );
});

test('RESET-4 an archive that cannot be unpacked changes no volume and leaves no files', {
  skip,
}, async (t) => {
  const { root, at, restore } = await changedPlace(t);
  const archive = join(root, 'node-1.tar');
  await writeFile(archive, (await readFile(archive)).subarray(0, 3000));
  await assert.rejects(restore(), /volume data \(node-1\): tar/);
  assert.deepEqual(await readdir(at()), ['pvc-1', 'pvc-2', 'pvc-4', 'pvc-5']);
  assert.equal(await readFile(at('pvc-1', FILE), 'utf8'), 'two');
});

test('RESET-4 the current volume is kept if its staged replacement is missing', { skip }, async (t) => {
  const { root, place, at, saved } = await changedPlace(t);
  const files = new VolumeRestore(saved, root);
  const changed = await files.stage([place]);
  await files[Symbol.asyncDispose]();
  await assert.rejects(files.swap(changed), /No such file/);
  assert.equal(await readFile(at('pvc-1', FILE), 'utf8'), 'two');
});

longTest(
  'RESET-4 if a reset is killed at any rename, every volume stays intact and the next reset completes',
  {
    skip,
  },
  async (t) => {
    const mv = spawnSync('sh', ['-c', 'command -v mv'], { encoding: 'utf8' }).stdout.trim();
    let killCount = 0;
    for (let isKilled = true; isKilled; killCount++) {
      const { root, place, at, saved, restore } = await changedPlace(t);
      // A fake `mv` that does not support `--exchange`, and kills the calling script after `killCount`
      // renames.
      const script = `#!/bin/sh
      [ "$1" = --exchange ] && exit 1
      echo >>"$0.calls"; [ "$(wc -l <"$0.calls")" -gt ${killCount} ] && kill -9 $PPID && exit
      exec ${mv} "$@"`;
      await writeFile(join(root, 'mv'), script, { mode: 0o755 });
      const files = new VolumeRestore(saved, root);
      const changed = await files.stage([{ ...place, via: ['env', `PATH=${root}:${process.env.PATH}`] }]);
      isKilled = await files.swap(changed).then(
        () => false,
        () => true,
      );
      await saveFiles([place], await mkdtemp(join(root, 'next-')));
      const state = `${await readFile(at('pvc-1', FILE), 'utf8')} ${(await readdir(at('pvc-1'))).length}`;
      assert.match(state, /^(one 2|two 3)$/, `after ${killCount} renames`);
      await restore();
      assert.deepEqual([await restore(), await readdir(at())], [[], ['pvc-1', 'pvc-2', 'pvc-3', 'pvc-4']]);
    }
    assert.equal(killCount, 7);
  },
);
