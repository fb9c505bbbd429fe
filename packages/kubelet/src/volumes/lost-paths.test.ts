import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { PodObject } from '../core/types.ts';
import { cniPathWarner, lostPathWarner, userPathWarner } from './lost-paths.ts';

const MOUNTS = `2 1 8:1 /volumes/a /var/lib/my\\040data rw - ext4 /dev/sda1 rw
1 0 0:50 / / rw - overlay overlay rw
3 1 8:1 /volumes/b /mnt rw - ext4 /dev/sda1 rw
4 1 0:51 / /run rw - tmpfs tmpfs rw
5 1 0:52 / /etc rw - overlay kubelab-node rw
6 5 8:1 /kubernetes /etc/kubernetes rw - ext4 /dev/sda1 rw
`;

async function warnings(path: string, container: object, source: object = {}): Promise<string[]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'lost-paths-'));
  await writeFile(join(folder.path, 'mounts'), MOUNTS);
  const events: string[] = [];
  const warn = lostPathWarner(
    (_pod, ...words) => void events.push(words.join(' ')),
    'which is lost',
    join(folder.path, 'mounts'),
  );
  await warn({ spec: { containers: [container] } } as unknown as PodObject, { name: 'v', ...source }, path);
  return events;
}

const mounts = (mount: object = {}) => ({ volumeMounts: [{ name: 'v', ...mount }] });

test('only paths on the root file system cause a warning', async () => {
  for (const path of ['/', '/opt/x', '/mnt2', '/etc/app'])
    assert.deepEqual(await warnings(path, mounts()), [
      `Warning HostPathNotKept Volume "v" writes to ${path}, which is lost`,
    ]);
  for (const path of ['/mnt', '/mnt/data', '/run/x', '/var/lib/my data/x', '/etc/kubernetes/x'])
    assert.deepEqual(await warnings(path, mounts()), [], path);
});

test('only a volume that a container can write to causes a warning', async () => {
  assert.deepEqual(await warnings('/opt', mounts({ readOnly: true })), []);
  assert.deepEqual(await warnings('/opt', mounts({ name: 'other' })), []);
  assert.deepEqual(await warnings('/opt', mounts(), { persistentVolumeClaim: { readOnly: true } }), []);
  assert.equal((await warnings('/opt/disk', { volumeDevices: [{ name: 'v' }] })).length, 1);
});

test("only an empty folder at the path of a user's files causes a hint about mounts", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'lost-paths-'));
  const eventsOf = async (path: string, folders?: RegExp) => {
    const events: string[] = [];
    const warn = userPathWarner((_pod, ...words) => void events.push(words.join(' ')), folders);
    await warn({} as PodObject, { name: 'v' }, path);
    return events.join();
  };

  assert.match(await eventsOf(folder.path, /lost-paths-/), /^Warning HostPathEmpty .* "mounts"/);
  assert.equal(await eventsOf(folder.path), '');
  await writeFile(join(folder.path, 'file'), '');
  for (const path of [folder.path, join(folder.path, 'file')])
    assert.equal(await eventsOf(path, /lost-paths-/), '');
});

test('a pod that can write to a CNI folder is told to use containerd', async () => {
  const eventsOf = async (path: string, mount?: object) => {
    const events: string[] = [];
    const warn = cniPathWarner((_pod, ...words) => void events.push(words.join(' ')));
    await warn({ spec: { containers: [mounts(mount)] } } as unknown as PodObject, { name: 'v' }, path);
    return events.join();
  };

  for (const path of ['/etc/cni', '/etc/cni/net.d', '/opt/cni/bin'])
    assert.match(await eventsOf(path), /^Warning CNIPluginIgnored .* --runtime containerd$/);
  for (const path of ['/', '/etc', '/opt/cni2']) assert.equal(await eventsOf(path), '');
  assert.equal(await eventsOf('/etc/cni/net.d', { readOnly: true }), '');
});
