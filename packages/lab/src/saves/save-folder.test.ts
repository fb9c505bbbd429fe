import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { cpSync, rmSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, realpath, rename, rm, writeFile } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { eachDiskFault } from '@kubelab/component-base/testing';
import { copyData } from './copy-data.ts';
import { takeTurn } from '../lock.ts';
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
const noFiles = () => Promise.resolve({ volumes: {} });

test('SAVE-1 a failed save keeps the previous save of that name, and a successful one replaces it completely', async (t) => {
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

test('no failed file system call loses a save while another is replaced', async (t) => {
  const folder = new SaveFolder(await realpath(join((await newFolder(t)).path, '..')));
  const valueIn = async (name: string) =>
    (await folder.objectsOf(await folder.read(name))).get('/registry/a')?.value;
  await folder.write({ ...facts('kept'), name: 'kept' }, noFiles);
  await folder.write(facts('old'), noFiles);
  cpSync(folder.path, `${folder.path}.copy`, { recursive: true });
  const summary = await eachDiskFault({
    root: folder.path,
    prepare() {
      rmSync(folder.path, { recursive: true });
      cpSync(`${folder.path}.copy`, folder.path, { recursive: true });
    },
    run: () => folder.write(facts('new'), noFiles),
    async check({ ended }) {
      assert.equal(await valueIn('kept'), 'kept');
      assert.match((await valueIn('one')) ?? '', ended === 'done' ? /new/ : /old|new/);
    },
  });
  t.diagnostic(summary);
});

test('rejects a save that has a newer format, is damaged, or refers to other folders', async (t) => {
  const folder = await newFolder(t);
  const save = await folder.write(facts('YQ=='), noFiles);
  const readAs = async (text: string) => {
    await writeFile(join(folder.path, 'one.json'), text);
    return folder.read('one');
  };
  await assert.rejects(
    readAs(JSON.stringify({ ...save, version: 4 })),
    /has format version 4, which needs a newer kubelab/,
  );
  const changes = [
    { data: '../..' },
    { nodes: { '../etcd-1': {} } },
    { nodes: {} },
    { volumes: null },
    { volumes: { '../node-1': {} } },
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

test('rejects names that look like paths, flags or markup, and limits the number of saves', async (t) => {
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
    assert.throws(() => requireSaveName(name), /invalid save name|is reserved/, name);
  requireSaveName('1.before_the-upgrade');
  const folder = await newFolder(t);
  for (let count = 0; count < 100; count++) await writeFile(join(folder.path, `${count}.json`), '');
  await assert.rejects(folder.write(facts(''), noFiles), /at most 100 saves/);
  await folder.write({ ...facts(''), name: 'before-reset', isUndo: true }, noFiles);
});

test('RESET-3 the lock on the saves folder is acquired after its holder releases it or exits', async (t) => {
  const { path } = await newFolder(t);
  await writeFile(join(path, '.lock'), `${spawnSync('true').pid} ${hostname()}`);
  const first = await takeTurn(path, () => assert.fail('it waits for a dead process'));
  let endingOfFirst: PromiseLike<void> | undefined;
  const second = await takeTurn(path, () => void (endingOfFirst = first[Symbol.asyncDispose]()));
  assert.ok(endingOfFirst !== undefined, 'the second has waited');
  await second[Symbol.asyncDispose]();
});

test('RESET-3 a save that has lost the lock fails, and leaves the files and the lock of the new holder', async (t) => {
  const folder = await newFolder(t);
  const [lock, others] = [join(folder.path, '.lock'), randomUUID()];
  {
    await using _turn = await takeTurn(folder.path);
    const saving = folder.write(facts('YQ=='), async (own) => {
      await writeFile(lock, '7 another-container');
      await rename(own, join(folder.path, others));
      return { volumes: {} };
    });
    await assert.rejects(saving, /suspended for too long, and another save or reset has run/);
  }
  assert.deepEqual((await readdir(folder.path)).toSorted(), ['.lock', others]);
});

test('the data of a save with a corrupt JSON file is kept when other saves are written or deleted', async (t) => {
  const folder = await newFolder(t);
  const { data } = await folder.write(facts('YQ=='), noFiles);
  await writeFile(join(folder.path, 'one.json'), '{');
  await folder.write({ ...facts('YQ=='), name: 'two' }, noFiles);
  await folder.write({ ...facts('Yg=='), name: 'two' }, noFiles);
  await folder.delete('two');
  assert.deepEqual(await readdir(folder.path), [data, 'one.json']);
  await folder.delete('one');
  assert.deepEqual(await readdir(folder.path), []);
});

test('a truncated, changed or missing volume archive is detected, even in a save without checksums', {
  skip: process.platform !== 'linux' && 'needs Linux',
}, async (t) => {
  const folder = await newFolder(t);
  const place = { name: 'node-1', path: join(folder.path, '../volumes'), via: [] };
  for (const volume of ['pvc-1', 'pvc-2']) {
    await mkdir(join(place.path, volume), { recursive: true });
    await writeFile(join(place.path, volume, 'rows'), 'precious');
  }
  const save = await folder.write(facts('YQ=='), (into) => copyData([place], [], into));
  const { checksums: _, ...older } = save;
  const file = join(folder.dataOf(save), 'node-1.tar');
  const whole = await readFile(file);
  const rejects = async (one: typeof save, content: Buffer | string) => {
    await writeFile(file, content);
    await assert.rejects(folder.objectsOf(one), /the save "one" is damaged/, `${content.length} bytes`);
  };
  for (const one of [save, older]) {
    await writeFile(file, whole);
    assert.deepEqual(await folder.objectsOf(one), facts('YQ==').objects);
    for (let length = 0; length < whole.length; length += 256) await rejects(one, whole.subarray(0, length));
    await rejects(one, Buffer.from(whole).fill(0, whole.indexOf('pvc-2') & ~511));
    await rejects(one, Buffer.from(whole).fill('x', 0, 10));
    await rm(file);
    await assert.rejects(folder.objectsOf(one), /is damaged: node-1.tar/);
  }
  const at = whole.indexOf('precious');
  await rejects(save, Buffer.from(whole).fill('x', at, at + 1));
});
