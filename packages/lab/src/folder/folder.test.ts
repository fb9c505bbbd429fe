import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { LabFolder } from './folder.ts';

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

test('concurrent changes of the state are all kept, and an unfinished write does not block removal', async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'kubelab-folder-'));
  t.after(() => rm(home, { recursive: true }));
  const folder = new LabFolder('lab', home);
  await mkdir(folder.path);
  await writeFile(join(folder.path, 'lab.json'), '{"version":1,"plan":{},"down":[]}');
  const names = ['a', 'b', 'c'];
  await Promise.all(
    names.map((name) => folder.update((state) => ({ ...state, down: [...state.down, name] }))),
  );
  assert.deepEqual((await folder.read())?.down.toSorted(), names);
  for (const draft of ['lab.json.new', `processes.json.${crypto.randomUUID()}.new`, 'notes.json.new'])
    await writeFile(join(folder.path, draft), '');
  assert.deepEqual(await folder.remove(), ['notes.json.new']);
});
