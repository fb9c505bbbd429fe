import assert from 'node:assert/strict';
import { join, relative } from 'node:path';
import { test } from 'node:test';
import { engineUnavailable } from '../support/engine.ts';
import { TestLab } from '../support/lab.ts';
import { WAIT_MS } from '../support/light-containers.ts';

const noEngine = await engineUnavailable();

test('pods, volumes, saves and backups work in a relative, long KUBELAB_HOME with unusual characters', {
  skip: process.getuid?.() === 0 ? noEngine : 'needs root for network namespaces',
  timeout: 900_000,
}, async (t) => {
  const lab = new TestLab('home');
  const home = join(lab.home, `it's "my" Büro 家 $x #1 50% [a]*=&;`, 'a'.repeat(200), 'b'.repeat(200));
  const options = { env: { KUBELAB_HOME: relative('.', home) }, timeoutMs: WAIT_MS };
  const kubelab = (...words: string[]) => lab.ok(words, options);
  t.after(() => kubelab('down'));
  t.after(() => lab.remove());
  await kubelab('up', '--light', '--driver=netns', '--nodes=1');
  assert.match(await kubelab('demo'), /The demo is running/);
  assert.match(await kubelab('save', 'demo'), /1 volume/);
  await kubelab('backup', join(lab.home, 'backup'));
  assert.match(await kubelab('reset'), /1 volume differed/);
  assert.match(await kubelab('reset', 'demo'), /1 volume differed/);
});
