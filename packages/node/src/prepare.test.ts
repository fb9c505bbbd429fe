import assert from 'node:assert/strict';
import { lstat, mkdtempDisposable, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { LabFolder } from '@kubelab/lab';
import { adminKubeconfig, ensurePki } from '@kubelab/lab/folder';
import { testPlan } from '@kubelab/lab/testing';
import { copyAdminKubeconfig } from './prepare.ts';

test("root's kubeconfig is a copy of admin.conf that keeps its edits and gets renewed certificates", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-test-'));
  const [admin, own] = [join(folder.path, 'admin.conf'), join(folder.path, '.kube/config')];
  const lab = {
    folder: new LabFolder('lab', folder.path),
    plan: testPlan({ nodes: 1, etcd: 1, apiservers: 1 }),
  };
  const issue = async (daysAgo: number) => {
    await ensurePki(lab, Date.now() - daysAgo * 86_400_000);
    await writeFile(admin, await adminKubeconfig(lab));
    return readFile(admin, 'utf8');
  };
  const copied = () => copyAdminKubeconfig(admin, own).then(() => readFile(own, 'utf8'));
  const edit = (text: string) => text.replace('"current-context"', '"preferences": {}, $&');

  const first = await issue(400);
  assert.equal(await copied(), first);
  assert.equal((await lstat(own)).mode, 0o100_600);

  await writeFile(own, edit(first));
  const renewed = await issue(0);
  assert.notEqual(renewed, first);
  assert.equal(await copied(), edit(renewed));

  await rm(own);
  await assert.rejects(copied(), { code: 'ENOENT' });

  // Version 0.6.0 created this link.
  await symlink(admin, own);
  assert.equal(await copied(), renewed);
  assert.equal((await lstat(own)).mode, 0o100_600);
});
