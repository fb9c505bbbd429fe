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
