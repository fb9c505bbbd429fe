import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { LabPlan, MemberPlan } from '../core/plan.ts';
import { LabFolder } from '../folder/folder.ts';
import { manifestToPlace, moveManifestAway, nodeConfigFolder, writeManifest } from './static-pods.ts';

test("a member's manifest is updated unless the user has edited it, and is updated again after it is deleted", async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'kubelab-test-'));
  t.after(() => rm(home, { recursive: true }));
  const told = t.mock.method(process.stderr, 'write', () => true);
  const member = { name: 'etcd-1', kind: 'etcd', index: 1, host: 'node-1' } as MemberPlan;
  const lab = { folder: new LabFolder('lab', home), plan: { members: [member] } as unknown as LabPlan };
  const path = join(nodeConfigFolder(lab, 'node-1'), 'manifests/etcd.json');
  const start = async (from: string) => {
    await writeManifest(lab, member, await manifestToPlace(lab, member, { from }));
    return (JSON.parse(await readFile(path, 'utf8')) as { from: string }).from;
  };
  assert.deepEqual([await start('lab'), await start('newer lab')], ['lab', 'newer lab']);
  await writeFile(path, '{"from": "user"}');
  assert.equal(await start('newer lab'), 'user');
  await moveManifestAway(lab, member);
  assert.equal(told.mock.callCount(), 0);
  assert.equal(await start('newest lab'), 'user');
  assert.match(String(told.mock.calls[0]?.arguments[0]), /etcd-1 has a modified manifest/);
  await rm(path);
  assert.equal(await start('newest lab'), 'newest lab');
});
