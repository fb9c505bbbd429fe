import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { release, tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readEngine } from '@kubelab/lab/plan';
import { onlyPrograms } from '@kubelab/lab/testing';
import { MODULES } from './core/facts.ts';
import { engineKernel, missingModules, ownKernel } from './kernel.ts';
import { answers, GIB, MAC } from './testing/machines.ts';

test("ownKernel reads the host's resources and limits, even if the given folder does not exist yet", {
  skip: process.platform !== 'linux' && 'needs Linux',
}, async () => {
  const kernel = await ownKernel(join(tmpdir(), 'not yet', 'there'), release());
  assert.equal(kernel.memoryBytes, totalmem());
  assert.match(kernel.cgroupVersion ?? '', /^[12]$/);
  assert.ok((kernel.diskFreeBytes ?? 0) > 0);
  assert.ok((kernel.inotifyWatches ?? 0) > 0);
});

test("if no image is available, a VM's memory and cgroup settings are taken from docker info", async (t) => {
  onlyPrograms(t, { docker: '[ "$1" = images ]' });
  const engine = readEngine(answers({ MemTotal: 2 * GIB, MemoryLimit: false }), MAC);
  assert.equal(engine.state, 'running');
  assert.deepEqual(await engineKernel(engine), {
    cgroupVersion: '2',
    controllers: ['cpu', 'pids'],
    memoryBytes: 2 * GIB,
  });
});

test('missingModules checks built-in and installed modules, and returns undefined if the module lists are absent', async (t) => {
  const folder = onlyPrograms(t, {});
  assert.equal(await missingModules(folder), undefined);
  const installed = MODULES.filter((name) => name !== 'overlay' && name !== 'veth');
  writeFileSync(join(folder, 'modules.builtin'), 'kernel/fs/overlayfs/overlay.ko\n');
  writeFileSync(
    join(folder, 'modules.dep'),
    installed.map((name) => `kernel/net/${name}.ko.zst:\n`).join(''),
  );
  assert.deepEqual(await missingModules(folder), ['veth']);
});
