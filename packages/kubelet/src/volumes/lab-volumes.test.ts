import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { LabVolumes } from './lab-volumes.ts';

const node = { driver: 'node.storage.kubelab.dev', volumeHandle: 'pvc-1a' };
const shared = { driver: 'shared.storage.kubelab.dev', volumeHandle: 'pvc-2b' };

test("a lab volume's folder is created on first use, keeps its contents when reused, and is deleted by remove()", async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'lab-volumes-'));
  t.after(() => rm(root, { recursive: true }));
  const volumes = new LabVolumes({ nodeDir: join(root, 'node'), sharedDir: join(root, 'shared') });
  const folder = (await volumes.setUp(node)) ?? '';
  assert.equal((await stat(folder)).mode & 0o777, 0o777);
  await writeFile(join(folder, 'data'), 'kept');
  assert.equal(await volumes.setUp(node), folder);
  assert.equal(await readFile(join(folder, 'data'), 'utf8'), 'kept');
  const other = (await volumes.setUp(shared)) ?? '';
  assert.equal(await volumes.setUp({ driver: 'nfs.example.com', volumeHandle: 'x' }), undefined);

  assert.equal(await volumes.remove('node/pvc-1a,shared/pvc-2b,other/x'), 'other/x');
  assert.deepEqual([existsSync(folder), existsSync(other)], [false, false]);
});

test("LABVOL-2 a new volume is stored in the host's folder if that is mounted, and is never deleted there", {
  skip: !existsSync('/dev/shm'),
}, async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'lab-volumes-'));
  const volume = { ...node, volumeHandle: `pvc-${crypto.randomUUID()}` };
  const onHost = `/dev/shm/${volume.volumeHandle}_shop_db`;
  t.after(() => Promise.all([root, onHost].map((path) => rm(path, { recursive: true }))));
  const use = { claim: { namespace: 'shop', name: 'db' } };
  const [unmounted, mounted] = [root, '/dev/shm'].map(
    (hostDir) => new LabVolumes({ nodeDir: root, hostDir }),
  );

  assert.equal(await unmounted?.setUp(node, use), join(root, 'pvc-1a'));
  assert.equal(await mounted?.setUp(node, use), join(root, 'pvc-1a'));
  assert.equal(await mounted?.setUp(volume, use), onHost);
  assert.equal(await mounted?.setUp(volume, { claim: { namespace: 'shop', name: 'later' } }), onHost);

  assert.equal(await mounted?.remove(`node/${volume.volumeHandle}`), '');
  assert.ok(existsSync(onHost));
});

test('LABVOL-1 a volumeHandle that uses ".." to escape the volumes folder is neither set up nor deleted', async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'lab-volumes-'));
  t.after(() => rm(root, { recursive: true }));
  const volumes = new LabVolumes({ nodeDir: join(root, 'node') });
  await writeFile(join(root, 'precious'), '');
  await assert.rejects(
    volumes.setUp({ ...node, volumeHandle: '../precious' }),
    /does not belong to a lab volume/,
  );
  assert.equal(await volumes.remove('node/../precious,node/..'), 'node/../precious,node/..');
  assert.ok(existsSync(join(root, 'precious')));
  await assert.rejects(volumes.setUp(shared), /has no shared folder/);
});
