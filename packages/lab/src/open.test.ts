import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openLab } from './open.ts';

test('the error for a missing lab says how to create one, or how to select an existing one', async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'kubelab-open-'));
  t.after(() => rm(home, { recursive: true }));
  process.env['KUBELAB_HOME'] = home;
  await assert.rejects(openLab('dev'), { message: 'no lab "dev"', hint: 'run "kubelab up" to create one' });

  await mkdir(join(home, 'kind-dev'));
  await writeFile(join(home, 'kind-dev', 'lab.json'), '{}');
  await assert.rejects(openLab('dev'), { hint: 'existing labs: kind-dev. Select one with --name' });
});
