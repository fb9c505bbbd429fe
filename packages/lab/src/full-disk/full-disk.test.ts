import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempDisposableSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { must } from '@kubelab/component-base';
import { openFolder } from '../open.ts';
import { LabFolder } from '../folder/folder.ts';
import { testPlan } from '../testing/plans.ts';
import { freePods, podsOn } from './free-pods.ts';
import { nodeFilesOf } from './node-script.ts';
import { diskUsers, largestFile } from './usage.ts';

const skip = process.platform !== 'linux' && 'nodes with files need Linux';
const [FILLER, OTHER] = ['11111111-1111-1111-1111-111111111111', '22222222-2222-2222-2222-222222222222'];
const emptyDirOf = (uid: string) => `data/node-1/kubelet/pods/${uid}/volumes/kubernetes.io~empty-dir/scratch`;
const LOG = `data/node-1/log/pods/shop_filler_${FILLER}/app/0.log`;
const DATABASE = 'data/node-1/kubelet/volumes/pvc-1/my data';

/** A lab that is not running, with files of these sizes in hundreds of kilobytes. */
async function stoppedLab(t: TestContext) {
  const home = mkdtempDisposableSync(join(tmpdir(), 'kubelab-disk-'));
  t.after(() => home.remove());
  const folder = new LabFolder('lab', home.path);
  await folder.create({ version: 1, plan: testPlan(), down: [] });
  const at = (path: string) => join(folder.path, path);

  for (const [path, size] of Object.entries({
    [`${emptyDirOf(FILLER)}/deep/file`]: 9,
    [DATABASE]: 7,
    'images/saves/mine/objects': 5,
    [`${emptyDirOf(OTHER)}/file`]: 3,
    [LOG]: 1,
    [`data/node-1/log/pods/shop_other_${OTHER}/app/0.log`]: 0,
    'data/node-1/log/pods/kube-system_static_0123456789abcdef0123456789abcdef/app/0.log': 0,
  })) {
    mkdirSync(dirname(at(path)), { recursive: true });
    writeFileSync(at(path), randomBytes(size * 100_000));
  }
  return { lab: await openFolder(folder), at };
}

test('the users of a disk are listed by size, with the pods that own them', { skip }, async (t) => {
  const { lab, at } = await stoppedLab(t);

  const users = await diskUsers(lab, { folder: lab.folder.path, unit: 'bytes', total: 0 }, [
    at('images/saves/mine'),
  ]);

  assert.deepEqual(
    users.slice(0, 5).map(({ kind, pod }) => `${kind} ${pod?.name ?? ''}`.trim()),
    ['emptyDir filler', 'volume', 'save', 'emptyDir other', 'logs filler'],
  );
  assert.equal(await largestFile(must(users[1])), at(DATABASE));
});

test('freeing a pod empties its own files, and none that it links to', { skip }, async (t) => {
  const { lab, at } = await stoppedLab(t);
  symlinkSync(at(DATABASE), at(`${emptyDirOf(FILLER)}/file-link`));
  symlinkSync(dirname(at(DATABASE)), at(`${emptyDirOf(FILLER)}/folder-link`));
  const node = must((await nodeFilesOf(lab))[0]);

  await using _stopped = await freePods(node, [FILLER]);

  assert.deepEqual(readdirSync(at(emptyDirOf(FILLER))), []);
  assert.deepEqual(
    [LOG, DATABASE, `${emptyDirOf(OTHER)}/file`].map((path) => statSync(at(path)).size),
    [0, 700_000, 300_000],
  );
  assert.deepEqual(
    (await podsOn(node)).map(({ name }) => name),
    ['filler', 'other'],
  );
});
