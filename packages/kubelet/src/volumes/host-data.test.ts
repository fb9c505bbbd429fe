import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, readFile, stat, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { hostPathKind, VOLUME_USERS } from '@kubelab/api/node-data';
import type { PodObject } from '../core/types.ts';
import { namesIn } from '../files.ts';
import { HostData, isOnRoot } from './host-data.ts';

const MOUNTS = `2 1 8:1 /volumes/a /var/lib/my\\040data rw - ext4 /dev/sda1 rw
1 0 0:50 / / rw - overlay overlay rw
3 1 8:1 /volumes/b /mnt rw - ext4 /dev/sda1 rw
5 1 0:52 / /etc rw - overlay kubelab-node rw
7 1 0:53 /lab/data/node-1/files/root/srv /srv rw - nfs4 server rw
6 5 8:1 /kubernetes /etc/kubernetes rw - ext4 /dev/sda1 rw
`;

test('a path is on the root file system unless a volume contains it', () => {
  for (const path of ['/', '/opt/x', '/mnt2', '/etc/app', '/srv/x']) assert.ok(isOnRoot(MOUNTS, path), path);
  for (const path of ['/mnt', '/mnt/data', '/var/lib/my data/x', '/etc/kubernetes/x'])
    assert.ok(!isOnRoot(MOUNTS, path), path);
});

test('a path is recorded when a pod first reads it and when one can first write to it, unless it is part of the node', async () => {
  await using folder = await mkdtempDisposable('/tmp/host-data-');
  const [root, path] = [join(folder.path, 'kubelet'), join(folder.path, 'data')];
  const hostData = new HostData(root, false);
  const use = (uid: string, used: string, readOnly = false, annotations = {}) => {
    const spec = { containers: [{ volumeMounts: [{ name: 'v', readOnly }] }] };
    return hostData.use({ metadata: { uid, annotations }, spec } as unknown as PodObject, 'v', used);
  };
  const records = async () => {
    const names = await namesIn(join(root, 'host-paths'));
    return Promise.all(
      names.map(async (name) => JSON.parse(await readFile(join(root, 'host-paths', name), 'utf8'))),
    );
  };
  await mkdir(path);
  await writeFile(join(path, 'older'), '');

  for (const own of ['/', '/etc', '/usr/bin', '/proc/self', '/dev/null']) await use('agent', own);
  await use('etcd', path, false, { 'kubelab.dev/member': 'etcd-1' });
  assert.deepEqual(await records(), []);
  await use('reader', path, true);
  assert.deepEqual(await records(), [{ path, before: ['.'], isReadOnly: true }]);

  await use('writer', path);
  await writeFile(join(path, 'newer'), '');
  await use('writer', path);
  assert.deepEqual(await records(), [{ path, before: ['older'] }]);
  assert.deepEqual(await namesIn(join(root, 'pods')), ['etcd', 'reader', 'writer']);
  assert.match(await readFile(join(root, 'pods/etcd', VOLUME_USERS, 'v'), 'utf8'), /"isControlPlane":true/);
});

test("the list of the image's files decides whether a system path holds data", async () => {
  // This folder and file exist on every machine. Each case claims that they come from the image, or do not.
  const recorded = async (imageFiles: string[], path: string, readOnly: boolean) => {
    await using folder = await mkdtempDisposable('/tmp/host-data-');
    const image = join(folder.path, 'image');
    await mkdir(join(image, '/etc/ssl'), { recursive: true });
    for (const file of imageFiles) await writeFile(image + file, '');

    const spec = { containers: [{ volumeMounts: [{ name: 'v', readOnly }] }] };
    const pod = { metadata: { uid: 'a' }, spec } as unknown as PodObject;
    await new HostData(folder.path, false, image).use(pod, 'v', path);
    const [name] = await namesIn(join(folder.path, 'host-paths'));
    if (name === undefined) return 'nothing';
    return (await readFile(join(folder.path, 'host-paths', name), 'utf8')).includes('hasSystemFiles')
      ? 'part'
      : 'all';
  };

  assert.equal(await recorded([], '/etc/passwd', true), 'all');
  assert.equal(await recorded(['/etc/passwd'], '/etc/passwd', false), 'nothing');
  assert.equal(await recorded([], '/etc/ssl', true), 'all');
  assert.equal(await recorded(['/etc/ssl/a'], '/etc/ssl', true), 'nothing');
  assert.equal(await recorded(['/etc/ssl/a'], '/etc/ssl', false), 'part');
});

test("an application's cache and spool folders are data, but the package manager's are not", () => {
  const paths = ['/var/cache/shop', '/var/spool/mail', '/var/cache', '/var/cache/apt/archives'];
  assert.deepEqual(paths.map(hostPathKind), ['data', 'data', 'node', 'node']);
});

test('a restarted kubelet writes nothing for a volume that is already in use', async () => {
  await using folder = await mkdtempDisposable('/tmp/host-data-');
  const pod = { metadata: { uid: 'a' } } as PodObject;
  const file = join(folder.path, 'pods/a', VOLUME_USERS, 'v');
  await new HostData(folder.path, false).use(pod, 'v', undefined);
  await utimes(file, 0, 0);

  await new HostData(folder.path, false).use(pod, 'v', undefined);
  assert.equal((await stat(file)).mtimeMs, 0);
});
