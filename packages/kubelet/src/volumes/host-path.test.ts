import assert from 'node:assert/strict';
import { mkdir, mkdtemp, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { contains, hostPathGuard, setUpHostPath } from './host-path.ts';

let folder: string;
before(async () => {
  folder = await realpath(await mkdtemp(join(tmpdir(), 'kubelet-volumes-')));
});
after(() => rm(folder, { recursive: true, force: true }));

test('HOSTPATH-1 a hostPath volume cannot expose a protected path through "..", a symlink or a parent folder', async () => {
  const own = join(folder, 'own');
  await mkdir(join(own, 'deep'), { recursive: true });
  await mkdir(join(folder, 'free'));
  await symlink(own, join(folder, 'free', 'link'));
  const guard = hostPathGuard([own]);
  const refused = [
    own,
    join(own, 'deep'),
    join(own, 'not-yet'),
    join(folder, 'free', '..', 'own'),
    join(folder, 'free', 'link'),
    join(folder, 'free', 'link', 'deep'),
    '/run/docker.sock',
    '/var/run/docker.sock',
    '/var/lib/docker/volumes',
  ];
  for (const path of refused) await assert.rejects(guard.resolve(path), /is not allowed/, path);
  assert.equal(await guard.resolve(join(folder, 'free')), join(folder, 'free'));
  assert.equal(await guard.resolve(folder), folder);
  assert.deepEqual(await guard.hiddenBelow(folder), [own]);
  assert.ok((await guard.hiddenBelow('/')).includes(own));
  assert.deepEqual(await guard.hiddenBelow(join(folder, 'free')), []);
  // a name that only shares the prefix
  assert.equal(await guard.resolve(join(folder, 'owner')), join(folder, 'owner'));
});

test("HOSTPATH-1 a node's private runtime can be mounted, but the folder of the host's podman cannot", async () => {
  await symlink('/var/lib', join(folder, 'lib'));
  const [shared, own] = [hostPathGuard([]), hostPathGuard([], true)];
  for (const path of ['/run/containerd', '/var/run/docker.sock', join(folder, 'lib/docker')]) {
    await assert.rejects(shared.resolve(path), /is not allowed/, path);
    await assert.doesNotReject(own.resolve(path), path);
  }
  for (const guard of [shared, own])
    await assert.rejects(guard.resolve(join(folder, 'lib/containers')), /is not allowed/);
  assert.deepEqual(
    ['/', '/run', '/var/lib/docker/image', '/mnt'].map((path) => own.reachesRuntime(path)),
    [true, true, true, false],
  );
});

test('a hostPath is validated or created according to its type, such as File or DirectoryOrCreate', async () => {
  const guard = hostPathGuard([]);
  const file = join(folder, 'file');
  const made = join(folder, 'made/deep');
  await writeFile(file, '');
  const setUp = (path: string, type: string) => setUpHostPath({ path, type }, guard);
  assert.equal(await setUp(file, 'File'), file);
  await assert.rejects(setUp(file, 'Directory'), /is not a directory/);
  await assert.rejects(setUp(join(folder, 'none'), 'File'), /is not a file/);
  assert.equal(await setUp(made, 'DirectoryOrCreate'), made);
  assert.equal(await setUp(join(folder, 'new-file'), 'FileOrCreate'), join(folder, 'new-file'));
  await assert.rejects(setUp(file, 'Socket'), /socket file/);
});

test('contains() treats /a/..b as inside /a, but not /a/../b', () => {
  assert.equal(contains('/a', '/a/..b'), true);
  assert.equal(contains('/a', '/a/../b'), false);
  assert.equal(contains('/a/b', '/a/bc'), false);
});
