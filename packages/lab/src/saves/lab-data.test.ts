import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { suite, test, type TestContext } from 'node:test';
import type { KubeObject } from '@kubelab/api';
import { type HostPathRecord, MANIFESTS } from '@kubelab/api/node-data';
import type { NodeFiles, Place } from '../drivers/volume-archive.ts';
import { copyData, DATA_VERSION, requireCopyable } from './copy-data.ts';
import { type DeclaredPath, declaredPaths } from './core/data-folders.ts';
import { listData, userFoldersOf } from './lab-data.ts';
import { DataRestore, type VersionedCopy } from './restore-data.ts';

const object = (kind: string, spec: object, name = 'one') =>
  ({ kind, metadata: { name, uid: name, namespace: 'default' }, spec }) as unknown as KubeObject;
const podSpec = (path: string, readOnly = false) => ({
  containers: [{ volumeMounts: [{ name: 'v', readOnly }] }],
  volumes: [{ name: 'v', hostPath: { path } }],
});

/**
 * A node whose root file system is a folder. `mounts` are the host's, and `points` are other file systems.
 */
async function fakeNode(
  t: TestContext,
  { mounts = [] as string[], points = [] as string[], type = 'tmpfs' } = {},
) {
  const home = await mkdtemp(join(tmpdir(), 'kubelab-data-'));
  t.after(() => rm(home, { recursive: true }));
  const [root, kubelet] = [join(home, "a node's root"), join(home, 'kubelet')];
  const imageTree = join(home, 'image');
  mkdirSync(imageTree);
  const mountInfo = points.map((point) => `1 1 0:1 / ${point} rw - ${type} source rw`).join('\n');
  const place: Place = {
    name: 'node-1',
    path: join(kubelet, 'volumes'),
    via: [],
    node: {
      manifests: root + MANIFESTS,
      ownManifests: ['etcd.yaml'],
      hasContainers: true,
      open: async () => ({
        via: [],
        hostMounts: mounts,
        mountInfo,
        imageTree,
        locate: (rest) => ({ root, rest }),
      }),
    },
  };
  const put = (file: string, text: string) => {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  };

  return {
    home,
    root,
    place,
    write(files: Record<string, string>) {
      for (const [path, text] of Object.entries(files)) put(root + path, text);
    },
    /** Writes files that come from the node's image. */
    install(files: Record<string, string>) {
      this.write(files);
      for (const path of Object.keys(files)) put(imageTree + path, '');
    },
    /** Writes a file in the node's data folder. */
    store: (path: string, text: string) => put(join(home, path), text),
    stored: (path: string) => readFileSync(join(home, path), 'utf8'),
    record(path: string, more: Partial<HostPathRecord> = {}) {
      const name = `${createHash('sha256').update(path).digest('hex')}.json`;
      put(join(kubelet, 'host-paths', name), `${JSON.stringify({ path, before: [], ...more })}\n`);
    },
    files: () =>
      Object.fromEntries(
        readdirSync(root, { recursive: true, withFileTypes: true })
          .filter((entry) => entry.isFile())
          .map(({ parentPath, name }) => join(parentPath, name))
          .map((file) => [file.slice(root.length), readFileSync(file, 'utf8')]),
      ),
    async save(objects: KubeObject[] = [], others: DeclaredPath[] = []) {
      const folder = await mkdtemp(join(home, 'save-'));
      const copy: VersionedCopy = {
        ...(await copyData([place], objects, folder, others)),
        version: DATA_VERSION,
      };
      return { folder, copy };
    },
    async reset({ folder, copy }: { folder: string; copy: VersionedCopy }) {
      await using files = new DataRestore(copy, folder, []);
      const changes = await files.stage([place]);
      await files.swap(changes);
      return { changed: changes.folders.map(({ folder: { path } }) => path).toSorted(), left: changes.left };
    },
  };
}

suite("a lab's data", { skip: process.platform !== 'linux' && 'needs Linux' }, () => {
  test('a reset restores folders, single files and manifests, and a second one changes nothing', async (t) => {
    const node = await fakeNode(t);
    const odd = '/data/[a] *\n"b';
    const saved = {
      [`${odd}/x/y`]: '1',
      '/srv/db.sqlite': '2',
      [`${MANIFESTS}/web.yaml`]: '3',
      '/same/a': '4',
    };
    node.write(saved);
    for (const path of [odd, '/srv/db.sqlite', '/same']) node.record(path);
    const save = await node.save();
    const { ino } = statSync(`${node.root}/srv/db.sqlite`);

    rmSync(node.root + odd, { recursive: true });
    node.write({ '/srv/db.sqlite': 'damaged', [`${MANIFESTS}/later.yaml`]: '' });
    assert.deepEqual(await node.reset(save), { changed: [odd, MANIFESTS, '/srv/db.sqlite'], left: [] });
    assert.deepEqual(node.files(), saved);
    assert.equal(statSync(`${node.root}/srv/db.sqlite`).ino, ino);
    assert.deepEqual((await node.reset(save)).changed, []);
  });

  test("DATA-1 neither the node's state, nor the host's mounts, nor other file systems are read or changed", async (t) => {
    const node = await fakeNode(t, { mounts: ['/opt/app/h[o]st/', '/shop'], points: ['/opt/nfs'] });
    const others = [
      '/etc/passwd',
      '/opt/cni/bin/a',
      '/opt/app/h[o]st/a',
      '/opt/nfs/a',
      '/shop/db/a',
      `${MANIFESTS}/etcd.yaml`,
    ];
    const all = (text: string) => Object.fromEntries(others.map((path) => [path, text]));
    node.write({ ...all('first'), '/opt/app/a': 'saved', [`${MANIFESTS}/web.yaml`]: 'saved' });
    for (const path of ['/opt', '/shop/db']) node.record(path);
    const save = await node.save(
      ['/', '/etc', '/etc/passwd'].map((path) => object('Pod', { ...podSpec(path), nodeName: 'node-1' })),
    );

    node.write({ ...all('second'), '/opt/app/a': 'damaged', [`${MANIFESTS}/web.yaml`]: 'damaged' });
    await node.reset(save);
    assert.deepEqual(node.files(), {
      ...all('second'),
      '/opt/app/a': 'saved',
      [`${MANIFESTS}/web.yaml`]: 'saved',
    });
    for (const { archive } of save.copy.folders ?? [])
      assert.doesNotMatch(readFileSync(join(save.folder, archive), 'latin1'), /first/);
  });

  test('DATA-1 a network share at or above a volume is neither read nor changed', async (t) => {
    const node = await fakeNode(t, { points: ['/mnt/a', '/mnt/b', '/etc/kubernetes'], type: 'nfs4' });
    const shared = (text: string) => ({ '/mnt/a/file': text, '/mnt/b/pv/file': text });
    const manifest = `${MANIFESTS}/web.yaml`;
    node.write({ ...shared('first'), [manifest]: 'saved' });
    node.record('/mnt/a');
    const save = await node.save([object('PersistentVolume', { local: { path: '/mnt/b/pv' } })]);

    node.write({ ...shared('second'), [manifest]: 'damaged' });
    await node.reset(save);
    assert.deepEqual(node.files(), { ...shared('second'), [manifest]: 'saved' });
  });

  test('DATA-1 a mount of the host is left alone if its path leads through a symbolic link', async (t) => {
    const node = await fakeNode(t);
    // As on Fedora Silverblue, where /mnt is a link to /var/mnt. The kubelet records the real path.
    const real = `${realpathSync(node.home)}/var/mnt/shop`;
    mkdirSync(real, { recursive: true });
    symlinkSync('var/mnt', `${node.home}/mnt`);
    Object.assign(node.place.node ?? {}, {
      open: async (): Promise<NodeFiles> => ({
        via: [],
        hostMounts: [`${node.home}/mnt/shop`],
        mountInfo: `1 1 0:1 / ${real} rw - ext4 /dev/sda rw`,
        locate: (rest) => ({ root: '', rest }),
      }),
    });
    const save = await node.save();

    node.record(real);
    writeFileSync(`${real}/work`, 'mine');
    assert.deepEqual(await node.reset(save), { changed: [], left: [] });
    assert.equal(readFileSync(`${real}/work`, 'utf8'), 'mine');
    assert.deepEqual((await node.save()).copy.folders, []);
  });

  test('a folder that was first used after the save loses only what came after the first pod', async (t) => {
    const node = await fakeNode(t);
    node.write({ '/data/inner/a': 'saved', '/mnt/prepared': 'mine', '/srv/mine.conf': 'mine' });
    node.record('/data/inner');
    const save = await node.save();
    const before = node.files();

    node.record('/data', { before: ['inner'] });
    node.record('/mnt', { before: ['prepared'] });
    node.record('/srv/mine.conf', { before: ['.'] });
    node.write({ '/data/inner/a': 'damaged', '/data/b/c': 'later', '/mnt/d': 'later' });
    assert.deepEqual(await node.reset(save), {
      changed: ['/data', '/data/inner', '/mnt'],
      left: ['node-1:/mnt', 'node-1:/srv/mine.conf'],
    });
    assert.deepEqual(node.files(), before);
    assert.deepEqual((await node.reset(save)).changed, []);
  });

  test('files that a pod wrote through an outer volume are not kept for an inner one', async (t) => {
    const node = await fakeNode(t);
    const save = await node.save();

    node.record('/mnt');
    node.write({ '/mnt/disks/one/a': 'later' });
    node.record('/mnt/disks/one', { before: ['a'] });
    assert.deepEqual(await node.reset(save), { changed: ['/mnt'], left: [] });
    assert.deepEqual(node.files(), {});
  });

  for (const copy of [{ version: 1 }, { version: 2, folders: [] }] as const)
    test(`a save of format version ${copy.version} leaves the folders that it lacks, and names them`, async (t) => {
      const node = await fakeNode(t);
      const files = { '/data/a': 'kept', [`${MANIFESTS}/web.yaml`]: 'kept' };
      node.write(files);
      node.record('/data');
      assert.deepEqual(await node.reset({ folder: node.home, copy: { ...copy, volumes: {} } }), {
        changed: [],
        left: ['node-1:/data', `node-1:${MANIFESTS}`],
      });
      assert.deepEqual(node.files(), files);
    });

  test("DATA-1 in a folder of the operating system, only the user's entries are restored", async (t) => {
    const node = await fakeNode(t);
    node.install({ '/usr/local/bin/node': 'old', '/usr/local/bin/lib/a': 'old', '/etc/passwd': 'old' });
    node.write({ '/usr/local/bin/tool': 'saved', '/usr/local/bin/kubectl': 'old', '/etc/shop/a': 'saved' });
    node.record('/usr/local/bin', { hasSystemFiles: true });
    const volumes = ['/etc/shop', '/etc/passwd'].map((path) =>
      object('PersistentVolume', { local: { path } }),
    );
    const save = await node.save(volumes);

    const image = {
      '/usr/local/bin/node': 'new',
      '/usr/local/bin/lib/a': 'new',
      '/usr/local/bin/npm': 'new',
    };
    const others = { '/usr/local/bin/kubectl': 'new', '/etc/passwd': 'new' };
    node.install(image);
    node.write({ ...others, '/usr/local/bin/tool': '', '/usr/local/bin/later': '', '/etc/shop/a': '' });
    await node.reset(save);
    assert.deepEqual(node.files(), {
      ...image,
      ...others,
      '/usr/local/bin/tool': 'saved',
      '/etc/shop/a': 'saved',
    });
    assert.deepEqual((await node.reset(save)).changed, []);
  });

  test("DATA-1 volumes in /var/log and at Docker Desktop's path are data, but logs and host mounts are not", async (t) => {
    const mounts: string[] = [];
    const node = await fakeNode(t, { mounts });
    // The docker driver puts a mount at /var/log/shop/host into the node's data folder.
    mounts.push(join(node.home, 'log/shop/host'));
    const user = { uid: 'api', path: '/var/log/api', isControlPlane: true };
    node.store('kubelet/pods/api/lasting-volumes/audit', `${JSON.stringify(user)}\n`);
    for (const path of ['/var/log/shop', '/var/log/api', '/run/desktop/mnt/host/c']) node.record(path);
    const files = ['log/shop/a', 'desktop/c/a', 'log/shop/host/a', 'log/api/a', 'log/pods/a'];

    for (const file of files) node.store(file, 'saved');
    const save = await node.save([object('Pod', { ...podSpec('/var/log/pods'), nodeName: 'node-1' })]);
    for (const file of files) node.store(file, 'later');
    await node.reset(save);
    assert.deepEqual(files.map(node.stored), ['saved', 'saved', 'later', 'later', 'later']);
  });

  test("DATA-1 a control-plane pod's folder is left alone, even if the reset stops that pod", async (t) => {
    const node = await fakeNode(t);
    node.write({ '/data/a': 'saved' });
    node.record('/data');
    const { copy, folder } = await node.save();

    const note = 'kubelet/pods/api/lasting-volumes/audit';
    node.store(note, `${JSON.stringify({ uid: 'api', path: '/data/audit', isControlPlane: true })}\n`);
    node.write({ '/data/a': 'damaged', '/data/audit/log': 'kept' });
    await using files = new DataRestore(copy, folder, []);
    await files.stage([node.place]);
    node.store(note, '');
    await files.swap(await files.stage([node.place]));
    assert.deepEqual(node.files(), { '/data/a': 'saved', '/data/audit/log': 'kept' });
  });

  test("a node's usual folders count if the user added files, and restoring them deletes nothing", async (t) => {
    const [node, next] = [await fakeNode(t), await fakeNode(t)];
    const paths = async (of: typeof node, others = userFoldersOf('node-1')) =>
      (await listData([of.place], others))[0]?.paths;
    node.install({ '/root/.bashrc': 'edited', '/home/node/.profile': '' });
    node.write({ '/root/.bash_history': '', '/root/.kube/cache/a': '' });
    assert.deepEqual(await paths(node), []);

    node.write({ '/root/.ssh/key': 'mine', '/mnt/prepared/a': 'mine', '/mnt/pv/a': 'of a pod' });
    node.record('/mnt/pv');
    assert.deepEqual(await paths(node), ['/mnt/pv', '/mnt', '/root']);

    next.write({ '/root/other': 'kept' });
    await next.reset(await node.save([], userFoldersOf('node-1')));
    assert.deepEqual(next.files(), { ...node.files(), '/root/other': 'kept' });
    assert.deepEqual(await paths(next, []), ['/mnt/pv']);
  });

  test('an archive of an earlier version that tar cannot unpack is rejected before anything is deleted', async (t) => {
    const node = await fakeNode(t);
    node.write({ '/data/a': 'saved' });
    node.record('/data');
    const { folder, copy } = await node.save();
    const rename = `--transform=s,a$,${'long/'.repeat(900)}a,`;
    execFileSync('tar', [
      '--format=posix',
      rename,
      '-C',
      `${node.root}/data`,
      '-cf',
      `${folder}/folder_1.tar`,
      '.',
    ]);

    node.write({ '/data/a': 'present' });
    await assert.rejects(
      node.reset({ folder, copy: { ...copy, version: 2 } }),
      /the copy of node-1:\/data was rejected: the name "\.\/long\/.* is longer than 4095 bytes/,
    );
    assert.deepEqual(node.files(), { '/data/a': 'present' });
  });

  test('a reset is rejected before it changes anything if a saved path now leads elsewhere', async (t) => {
    const mounts: string[] = [];
    const node = await fakeNode(t, { mounts });
    node.write({ '/data/a/file': 'saved', '/elsewhere/a/file': 'other' });
    node.record('/data/a');
    const save = await node.save();

    rmSync(`${node.root}/data`, { recursive: true });
    symlinkSync(`${node.root}/elsewhere`, `${node.root}/data`);
    await assert.rejects(node.reset(save), /node-1:\/data\/a is now behind a symbolic link/);
    rmSync(`${node.root}/data`);
    node.write({ '/data': 'a file' });
    await assert.rejects(node.reset(save), /is now below a file/);
    mounts.push('/data');
    await assert.rejects(node.reset(save), /is now a mount of the host/);
    assert.equal(readFileSync(`${node.root}/elsewhere/a/file`, 'utf8'), 'other');
  });

  test('data is found without a record if an object names it, and is recorded where it is restored', async (t) => {
    const [node, other] = [await fakeNode(t), await fakeNode(t)];
    node.write({ '/pv/a': '1', '/idle/a': '2', '/read/a': '3', '/far/a': '4' });
    const save = await node.save([
      object('PersistentVolume', { local: { path: '/pv/' } }),
      object('Deployment', { replicas: 0, template: { spec: podSpec('/idle') } }),
      object('Pod', { ...podSpec('/read', true), nodeName: 'node-1' }),
      object('Pod', { ...podSpec('/far'), nodeName: 'node-2' }),
    ]);

    await other.reset(save);
    assert.deepEqual(other.files(), { '/pv/a': '1', '/idle/a': '2', '/read/a': '3' });
    assert.deepEqual(await listData([other.place], declaredPaths([])), [
      { place: 'node-1', handles: [], paths: ['/idle', '/pv', '/read'] },
    ]);
  });

  test('files that no pod has written survive a reset to a later save and then to an earlier one', async (t) => {
    const node = await fakeNode(t);
    const prepared = { '/pv/a': 'mine', '/pv/b/c': 'mine', '/srv/one.conf': 'mine' };
    node.write(prepared);
    const earlier = await node.save();
    const later = await node.save(
      ['/pv', '/srv/one.conf'].map((path) => object('PersistentVolume', { local: { path } })),
    );

    rmSync(`${node.root}/pv/a`);
    node.write({ '/srv/one.conf': 'damaged' });
    await node.reset(later);
    node.write({ '/pv/of-a-pod': 'later' });
    assert.deepEqual((await node.reset(earlier)).left, ['node-1:/pv', 'node-1:/srv/one.conf']);
    assert.deepEqual(node.files(), prepared);
  });

  test("kept files are read from the kubelet's folder", async (t) => {
    const node = await fakeNode(t, { points: ['/pv'] });
    const file = join(node.home, 'kubelet/host-files/pv/x/a');
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, 'saved');
    node.record('/pv', { isKept: true });
    node.record('/pv/x');
    const save = await node.save();

    writeFileSync(file, 'damaged');
    assert.deepEqual((await node.reset(save)).changed, ['/pv']);
    assert.equal(readFileSync(file, 'utf8'), 'saved');
  });

  test('DATA-2 a copy fails if files keep changing, and succeeds if they changed once', async (t) => {
    const node = await fakeNode(t);
    const volume = join(node.place.path, 'pvc-1');
    mkdirSync(volume, { recursive: true });
    // This prefix writes to the volume whenever tar runs, until it has done so `$1` times.
    const writer = (count: number) => [
      'sh',
      '-c',
      `case $3 in tar) [ "$(cat "$0/log" 2>/dev/null | wc -l)" -ge ${count} ] || echo >>"$0/log" ;; esac; exec "$@"`,
      volume,
    ];
    const copy = async (count: number) =>
      copyData([{ ...node.place, via: writer(count) }], [], await mkdtemp(join(node.home, 'save-')));

    assert.deepEqual(Object.keys((await copy(1)).volumes['node-1'] ?? {}), ['pvc-1']);
    await assert.rejects(copy(100), /cannot make a consistent copy.* the volume pvc-1/);
  });

  test("volumes on devices, in the node's state and of local CSI drivers cannot be copied", async (t) => {
    const node = await fakeNode(t);
    const on = (name: string) => ({
      required: {
        nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [name] }] }],
      },
    });
    const check = (spec: object) =>
      requireCopyable(
        [node.place],
        [object('Node', {}, 'node-1'), object('PersistentVolume', { claimRef: {}, ...spec })],
        'it',
      );

    for (const spec of [
      { local: { path: '/dev/loop3' } },
      { hostPath: { path: '/var/log' } },
      { hostPath: { path: '/run/shop' } },
      { csi: { driver: 'lvm.example.com' }, nodeAffinity: on('node-1') },
    ])
      assert.throws(() => check(spec), /cannot copy the data of these volumes: one \(/);
    for (const spec of [
      { hostPath: { path: '/etc/shop' } },
      { hostPath: { path: '/var/log/webapp' } },
      { nfs: { server: 'files' } },
      { local: { path: '/dev/loop3' }, nodeAffinity: on('joined') },
      { csi: { driver: 'node.storage.kubelab.dev' }, nodeAffinity: on('node-1') },
    ])
      check(spec);
  });
});
