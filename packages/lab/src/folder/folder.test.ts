import assert from 'node:assert/strict';
import { copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { testPlan } from '../testing/plans.ts';
import { LabFolder, labHome } from './folder.ts';

test('reports an invalid state file as damaged', async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'kubelab-folder-'));
  t.after(() => rm(home, { recursive: true }));
  const folder = new LabFolder('lab', home);
  await mkdir(folder.path);
  for (const text of ['', 'null', '[]', '1', '{"version":1']) {
    await writeFile(join(folder.path, 'lab.json'), text);
    await assert.rejects(folder.read(), /lab\.json is damaged/, text);
    assert.equal(await folder.isLab(), false, text);
  }
});

test('the error for a damaged state file says how to keep the data, and what deletes it', async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'kubelab-folder-'));
  t.after(() => rm(home, { recursive: true }));
  const folder = new LabFolder('lab', home);
  const state = { version: 1, plan: testPlan(), down: [] } as const;
  await folder.create(state);
  await writeFile(join(folder.path, 'lab.json'), '{');

  await assert.rejects(
    folder.read(),
    /replace the file with its copy, lab\.copy\.json.*down --name lab" deletes them/,
  );
  await copyFile(join(folder.path, 'lab.copy.json'), join(folder.path, 'lab.json'));
  assert.equal((await folder.read())?.plan.name, state.plan.name);
});

test('concurrent changes of the state are all kept, and an unfinished write does not block removal', async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'kubelab-folder-'));
  t.after(() => rm(home, { recursive: true }));
  const folder = new LabFolder('lab', home);
  await mkdir(folder.path);
  await writeFile(
    join(folder.path, 'lab.json'),
    '{"version":1,"plan":{"driver":"docker","members":[]},"down":[]}',
  );
  const names = ['a', 'b', 'c'];
  await Promise.all(
    names.map((name) => folder.update((state) => ({ ...state, down: [...state.down, name] }))),
  );
  assert.deepEqual((await folder.read())?.down.toSorted(), names);
  for (const draft of ['lab.json.new', `processes.json.${crypto.randomUUID()}.new`, 'notes.json.new'])
    await writeFile(join(folder.path, draft), '');
  assert.deepEqual(await folder.remove(), ['notes.json.new']);
});

test('KUBELAB_HOME is made absolute, and an empty one means the default', () => {
  assert.equal(labHome({ KUBELAB_HOME: 'labs' }), join(process.cwd(), 'labs'));
  assert.equal(labHome({ KUBELAB_HOME: '' }), labHome({}));
});

test('a home that cannot work is rejected with the reason', async () => {
  const check = (home: string) => new LabFolder('one', join(tmpdir(), home)).requireOwn();
  const homes = {
    comma: 'a,b',
    colon: 'a:b',
    backslash: 'a\\b',
    control: 'a\nb',
    '512 bytes': 'é/'.repeat(171),
  };
  for (const [reason, home] of Object.entries(homes)) await assert.rejects(check(home), new RegExp(reason));
  await check(`it's "é" $HOME`);
});
