/** Disk faults in the commands that work on a running lab. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { ImageStore } from '@kubelab/lab/images';
import { writeEmptyImage } from '../../packages/lab/src/images/empty-image.ts';
import {
  assertWork,
  createLab,
  folder,
  kubelab,
  saves,
  setWork,
  snapshot,
  testCommand,
  userFile,
  workIn,
} from './machine.ts';

await writeEmptyImage(userFile('images'), 'app:1', '/new-code');
const NEW_IMAGE = await archiveIn(userFile('images'), 'app:1');

async function assertNoUnusedData(): Promise<void> {
  const folders = readdirSync(saves.path, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  assert.equal(folders.length, (await saves.names()).length);
}

testCommand('save', ['save', 'other', '--yes'], async () => {
  await createLab();
  await kubelab(['save', 'other']);
  await setWork('new');
  return {
    prepare: snapshot(saves.path),
    kept: async () => assert.match(`${await workIn('kept')} ${await workIn('other')}`, /^kept (kept|new)$/),
    async done() {
      assert.equal(await workIn('other'), 'new');
      await assertNoUnusedData();
    },
  };
});

const DELETE = ['saves', '--delete', 'other'];
testCommand('saves --delete', DELETE, async () => {
  await createLab();
  await kubelab(['save', 'other']);
  return {
    prepare: snapshot(saves.path),
    kept: async () => assert.equal(await workIn('kept'), 'kept'),
    repeat: () => kubelab(DELETE, /no save "other"/),
    async done() {
      assert.deepEqual(await saves.names(), ['first-ready', 'kept']);
      await assertNoUnusedData();
    },
  };
});

testCommand('reset', ['reset', 'kept'], async () => {
  await createLab();
  await setWork('older');
  await kubelab(['reset', 'kept']);
  const putBack = snapshot(saves.path);
  return {
    prepare: () => setWork('new').then(putBack),
    async kept() {
      assert.equal(await workIn('kept'), 'kept');
      if ((await workIn('before-reset')) !== 'new') await assertWork('new');
    },
    done: () => assertWork('kept'),
  };
});

const FILE = userFile('lab.backup');
testCommand('backup', ['backup', FILE], async () => {
  await createLab();
  await setWork('new');
  const hasVolume = () => gunzipSync(readFileSync(FILE)).includes('work: new');
  const entries = () => execFileSync('tar', ['-tzf', FILE], { encoding: 'utf8' }).split('\n').toSorted();
  const removeFile = () => rmSync(FILE, { force: true });
  removeFile();
  await kubelab(['backup', FILE]);
  const complete = entries();
  assert.ok(hasVolume());
  const putBack = snapshot(folder.images);
  return {
    prepare() {
      removeFile();
      putBack();
    },
    async kept() {
      assert.equal(await workIn('kept'), 'kept');
      if (existsSync(FILE)) assert.deepEqual(entries(), complete);
    },
    repeat: () => kubelab(['backup', FILE], /already exists/),
    done: () => assert.ok(hasVolume()),
  };
});

async function archiveIn(images: string, name: string): Promise<string> {
  const store = new ImageStore(images);
  return store.path((await store.find(name)) ?? assert.fail(`${name} is missing`));
}

testCommand('load', ['load', NEW_IMAGE], async () => {
  await createLab();
  for (const name of ['kept:1', 'app:1']) await writeEmptyImage(folder.images, name, '/old-code');
  const code = async (name: string) =>
    /(old|new)-code/.exec(readFileSync(await archiveIn(folder.images, name), 'latin1'))?.[1];
  return {
    prepare: snapshot(folder.images),
    kept: async () => assert.match(`${await code('kept:1')} ${await code('app:1')}`, /^old (old|new)$/),
    done: async () => assert.equal(await code('app:1'), 'new'),
  };
});
