import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, readdir, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { hostedBy } from './core/control-plane-pods.ts';
import { digestOf, nodeConfigFolder, placePodFiles } from './drivers/static-pods.ts';
import { LabFolder } from './folder/folder.ts';
import { readSharedPlan } from './folder/shared-state.ts';
import { migrateFiles } from './migrate-files.ts';
import { MIGRATIONS } from './migrations/index.ts';
import { testPlan } from './testing/plans.ts';

async function write(path: string, text: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, text);
}

/** Stores a lab with static pods as 0.2.0 did, and reads it. */
async function oldLab(home: string, driver: 'netns' | 'docker' = 'netns') {
  const folder = new LabFolder('lab', home);
  const { layout: _, ...stored } = testPlan({ driver, controlPlanePods: true });
  await write(join(folder.path, 'lab.json'), JSON.stringify({ version: 1, down: [], plan: stored }));
  return { folder, plan: (await folder.read())?.plan ?? assert.fail() };
}

for (const driver of ['docker', 'netns'] as const)
  test(`MIGRATE-1: the JSON manifests of a ${driver} lab are replaced, and an edited one is kept`, async (t) => {
    const told = t.mock.method(process.stderr, 'write', () => true);
    await using home = await mkdtempDisposable(join(tmpdir(), 'kubelab-migrate-'));
    process.env.KUBECACHEDIR = home.path;
    const lab = await oldLab(home.path, driver);
    const { folder, plan } = lab;
    const etc = (file: string) => join(nodeConfigFolder(lab, 'node-1'), file);
    const record = (name: string) => join(folder.data('node-1'), `generated/manifests/${name}.json.sha256`);
    assert.equal(plan.layout, 'kubeadm');

    await write(etc('manifests/etcd.json'), 'old');
    await write(join(folder.config('etcd-1'), 'manifest.json'), 'old');
    await write(etc('manifests/kube-apiserver.json'), 'old');
    await write(etc('manifests/kube-scheduler.json'), 'edited');
    await write(etc('kube-controller-manager.json'), 'old');
    for (const name of ['kube-apiserver', 'kube-scheduler', 'kube-controller-manager'])
      await write(record(name), `${digestOf('old')}\n`);

    for (let run = 0; run < 2; run++) {
      await folder.update((state) => ({ ...state, migrations: 0 }));
      await migrateFiles(lab);
      assert.equal((await folder.read())?.migrations, MIGRATIONS.length);

      for (const member of hostedBy(plan, 'node-1')) await placePodFiles(lab, member, { manifest: 'new' });
      const files = await readdir(etc('manifests'));
      const texts = files.map(async (name) => [name, await readFile(etc(`manifests/${name}`), 'utf8')]);
      assert.deepEqual(Object.fromEntries(await Promise.all(texts)), {
        'etcd.yaml': 'new',
        'kube-apiserver.yaml': 'new',
        'kube-controller-manager.yaml': 'new',
        'kube-scheduler.yaml': driver === 'docker' ? 'edited' : 'new',
      });
      const aside = driver === 'docker' ? [] : ['kube-scheduler.edited.json'];
      assert.deepEqual(await readdir(etc('')), [...aside, 'manifests']);
      for (const file of aside) assert.equal(await readFile(etc(file), 'utf8'), 'edited');
      assert.equal(told.mock.callCount(), 1);
    }
  });

test('a stopped static pod of an earlier release stays marked, and the control service gets the plan', async () => {
  await using home = await mkdtempDisposable(join(tmpdir(), 'kubelab-migrate-'));
  const lab = await oldLab(home.path, 'docker');
  await write(join(lab.folder.config('scheduler-1'), 'stopped'), '');

  await migrateFiles(lab);
  assert.equal(await readFile(lab.folder.stopMark('scheduler-1'), 'utf8'), '');
  assert.deepEqual((await readSharedPlan(lab.folder.images))?.members, lab.plan.members);
});

test('the empty mount points that a netns node left on the host are removed', async () => {
  await using home = await mkdtempDisposable(join(tmpdir(), 'kubelab-migrate-'));
  const lab = await oldLab(home.path);
  const host = (path: string) => join(home.path, 'host', path);
  await mkdir(host('empty/inner'), { recursive: true });
  await write(host('used/file'), '');
  const list = `${host('empty')}\t${host('empty/inner')}\n${host('used')}\t${host('used')}\n`;
  await write(join(lab.folder.data('node-1'), 'made-folders'), list);

  await migrateFiles(lab);
  assert.deepEqual(await readdir(host('')), ['used']);
});
