import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmod, mkdir, mkdtemp, readdir, readFile, readlink, rm, symlink, writeFile } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { changedVolumes, restoreFiles, saveFiles } from './claim-files.ts';
import { takeTurn } from './lock.ts';
import { requireSaveName, SaveFolder } from './save-folder.ts';

async function newFolder(t: TestContext): Promise<SaveFolder> {
  const images = await mkdtemp(join(tmpdir(), 'kubelab-saves-'));
  t.after(() => rm(images, { recursive: true }));
  await mkdir(join(images, 'saves'));
  return new SaveFolder(images);
}

const facts = (value: string) => ({
  name: 'one',
  revision: 5,
  nodes: { 'node-1': {} },
  objects: new Map([['/registry/a', { value }]]),
});
const noFiles = () => Promise.resolve({});

test('SAVE-1 a save that fails leaves the earlier one of its name, and one that succeeds leaves nothing of it', async (t) => {
  const folder = await newFolder(t);
  await folder.write(facts('YQ=='), noFiles);
  await assert.rejects(
    folder.write(facts('Yg=='), () => Promise.reject(new Error('the disk is full'))),
    /full/,
  );
  assert.deepEqual(await folder.objectsOf(await folder.read('one')), facts('YQ==').objects);
  const { data } = await folder.write(facts('Yw=='), noFiles);
  assert.deepEqual(await folder.objectsOf(await folder.read('one')), facts('Yw==').objects);
  assert.deepEqual(await readdir(folder.path), [data, 'one.json']);
});

test('a save of a newer format, one that is damaged, and one that names other folders are refused', async (t) => {
  const folder = await newFolder(t);
  const save = await folder.write(facts('YQ=='), noFiles);
  const readAs = async (text: string) => {
    await writeFile(join(folder.path, 'one.json'), text);
    return folder.read('one');
  };
  await assert.rejects(
    readAs(JSON.stringify({ ...save, version: 2 })),
    /has version 2 of the format: a newer kubelab reads it/,
  );
  const changes = [
    { data: '../..' },
    { nodes: { '../etcd-1': {} } },
    { nodes: {} },
    { volumes: null },
    { revision: '5' },
  ];
  const whole = JSON.stringify(save);
  const cutOff = Array.from(whole, (_, length) => whole.slice(0, length));
  for (const text of [
    ...cutOff,
    'null',
    '7',
    ...changes.map((change) => JSON.stringify({ ...save, ...change })),
  ])
    await assert.rejects(readAs(text), /the save "one" is damaged/, text);
  const file = join(folder.dataOf(save), 'objects.json.gz');
  await writeFile(file, (await readFile(file)).subarray(0, -3));
  await assert.rejects(folder.objectsOf(save), /the save "one" is damaged/);
});

test('a name is no path, flag or markup, and the number of saves has a limit', async (t) => {
  for (const name of [
    '',
    '..',
    '.lock',
    'a/b',
    '-a',
    'A',
    'a b',
    'a\n',
    '<b>',
    'ä',
    'a'.repeat(64),
    'first-ready',
  ])
    assert.throws(() => requireSaveName(name), /is no name for a save|the lab's own save/, name);
  requireSaveName('1.before_the-upgrade');
  const folder = await newFolder(t);
  for (let count = 0; count < 100; count++) await writeFile(join(folder.path, `${count}.json`), '');
  await assert.rejects(folder.write(facts(''), noFiles), /at most 100 saves/);
});

test('RESET-3 a second turn begins when the first has ended, and at once if its process is dead', async (t) => {
  const { path } = await newFolder(t);
  await writeFile(join(path, '.lock'), `${spawnSync('true').pid} ${hostname()}`);
  const first = await takeTurn(path, () => assert.fail('it waits for a dead process'));
  let endingOfFirst: PromiseLike<void> | undefined;
  const second = await takeTurn(path, () => void (endingOfFirst = first[Symbol.asyncDispose]()));
  assert.ok(endingOfFirst !== undefined, 'the second has waited');
  await second[Symbol.asyncDispose]();
});

test('volumes that differ are put back or removed, and others are left alone', {
  skip: process.platform !== 'linux',
}, async (t) => {
  const { path: archives } = await newFolder(t);
  const place = { name: 'node-1', path: join(archives, "a node's volumes"), via: [] };
  const at = (path: string) => join(place.path, path);
  for (const volume of ['pvc-1', 'pvc-2', 'pvc-3', 'pvc-4']) {
    await mkdir(at(volume), { recursive: true });
    await writeFile(at(`${volume}/two\nlines`), 'one');
  }
  await symlink('/nowhere', at('pvc-1/link'));
  const saved = await saveFiles([place], archives);
  await writeFile(at('pvc-1/two\nlines'), 'two');
  await chmod(at('pvc-2/two\nlines'), 0o400);
  await rm(at('pvc-3'), { recursive: true });
  await mkdir(at('pvc-5'));
  const changed = await changedVolumes([place], saved);
  assert.deepEqual(
    changed.flatMap(({ handles }) => handles),
    ['pvc-1', 'pvc-2', 'pvc-3', 'pvc-5'],
  );
  for (const each of changed) await restoreFiles(each, archives);
  assert.deepEqual(await changedVolumes([place], saved), []);
  assert.deepEqual(await readdir(place.path), ['pvc-1', 'pvc-2', 'pvc-3', 'pvc-4']);
  assert.deepEqual(
    [await readFile(at('pvc-1/two\nlines'), 'utf8'), await readlink(at('pvc-1/link'))],
    ['one', '/nowhere'],
  );
});
