import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ConfigMap, Node, PersistentVolume, PersistentVolumeClaim, type Pod, Secret } from '@kubelab/api';
import { REMOVE_FOLDERS } from '@kubelab/api/node-data';
import { FakeKubeClient } from '@kubelab/client/testing';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import type { ContainerSpec } from '../core/types.ts';
import { fieldContext } from '../machine/node-facts.ts';
import { ObjectStore } from '../objects/object-store.ts';
import { TokenManager } from '../objects/token-manager.ts';
import { HostData, isOnRoot } from './host-data.ts';
import { hostPathGuard } from './host-path.ts';
import { LabVolumes } from './lab-volumes.ts';
import { fakePrograms } from './testing/fake-programs.ts';
import { VolumeManager } from './volume-manager.ts';

type Source = Omit<NonNullable<Pod['spec']['volumes']>[number], 'name'>;

const isRoot = process.getuid?.() === 0;
const asRoot = { skip: !isRoot && 'only root can change the owner of files' };
const [USER, GROUP] = isRoot ? [999, 7] : [process.getuid?.() ?? 0, process.getgid?.() ?? 0];
const META = { uid: 'u1', resourceVersion: '1', creationTimestamp: '' };
const SECRET = { secret: { secretName: 's' } };
const LABELS = { downwardAPI: { items: [{ path: 'a', fieldRef: { fieldPath: 'metadata.labels' } }] } };
const TOKEN = { projected: { sources: [{ serviceAccountToken: { path: 'a' } }] } };
const LAB_VOLUME = { csi: { driver: 'node.storage.kubelab.dev', volumeHandle: 'pvc-1' } };

function testNode(t: TestContext) {
  const rootDir = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'volume-manager-')));
  t.after(() => fs.rmSync(rootDir, { recursive: true }));
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock });
  client.seed(Secret, { metadata: { name: 's', namespace: 'ns' }, data: { a: btoa('old'), b: '' } });
  const expirationTimestamp = new Date(clock.now() + 3_600_000).toISOString();
  client.createSubresource = async <R>() => ({ status: { token: 'token', expirationTimestamp } }) as R;
  const reasons: string[] = [];
  const newKubelet = (skipsFiles = false, hasOwnMounts = false, isRootTemporary = false) => {
    const objects = new ObjectStore(client, clock);
    return new VolumeManager({
      rootDir,
      client,
      clock,
      skipsFiles,
      hasOwnMounts,
      hostData: isRootTemporary ? new HostData(rootDir, true) : undefined,
      event: (_pod, _type, reason) => void reasons.push(reason),
      node: () => ({ metadata: { ...META, name: 'n' }, spec: {} }),
      guard: hostPathGuard([]),
      labVolumes: new LabVolumes({ nodeDir: join(rootDir, 'volumes') }),
      sources: {
        objects,
        tokens: new TokenManager(client, clock),
        fields: (pod) => fieldContext({ hostIps: [], allocatable: {} }, pod, []),
      },
      forgetObjects: () => objects.clear(),
      openImage: () => assert.fail('no image volume'),
    });
  };
  const claim = (name: string, spec: PersistentVolume['spec'], annotations = {}): Source => {
    client.seed(PersistentVolume, { metadata: { name, annotations }, spec });
    client.seed(PersistentVolumeClaim, {
      metadata: { name, namespace: 'ns' },
      spec: { volumeName: name },
      status: { phase: 'Bound' },
    });
    return { persistentVolumeClaim: { claimName: name } };
  };
  const folder = (path: string) => {
    fs.mkdirSync(join(rootDir, path), { recursive: true });
    return join(rootDir, path);
  };
  return { client, clock, volumes: newKubelet(), newKubelet, claim, folder, reasons };
}

function podWith(...sources: Source[]): Pod {
  const volumes = sources.map((source, index) => ({ name: `v${index}`, ...source }));
  const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}` }));
  return {
    metadata: { ...META, name: 'p', namespace: 'ns' },
    spec: {
      volumes,
      containers: [{ name: 'c', volumeMounts }],
      securityContext: { runAsUser: USER, fsGroup: GROUP },
    },
  };
}

/** Does what the start of a container does. */
async function start(volumes: VolumeManager, pod: Pod, change: Partial<ContainerSpec> = {}) {
  const container = { name: 'c', ...pod.spec.containers[0], ...change };
  const mounts = await volumes.mounts(pod, container, await volumes.setUp(pod), (text) => text);
  const paths = mounts.map(({ hostPath }) => hostPath);
  return { mounts, paths, path: paths[0] ?? '', log: volumes.terminationLog(pod, container, 0) };
}

const read = (folder: string) => fs.readFileSync(join(folder, 'a'), 'utf8');

function access(path: string): number[] {
  const { mode, uid, gid } = fs.lstatSync(path);
  return [mode & 0o7777, uid, gid];
}

function makePrivate(folder: string): void {
  fs.writeFileSync(join(folder, 'a'), 'data', { mode: 0o600 });
  fs.chownSync(folder, USER, GROUP);
  fs.chmodSync(folder, 0o700);
}

function assertPrivate(folder: string): void {
  assert.deepEqual(access(folder), [0o700, USER, GROUP], folder);
  assert.deepEqual([read(folder), access(join(folder, 'a'))[0]], ['data', 0o600]);
}

test("an emptyDir gets its mode, and an fsGroup adds the group's access", asRoot, async (t) => {
  const modesWith = async (securityContext: Pod['spec']['securityContext']) => {
    const pod = podWith(...[0, 0o705, 0o1777, undefined].map((mode) => ({ emptyDir: { mode } })));
    const { paths } = await start(testNode(t).volumes, { ...pod, spec: { ...pod.spec, securityContext } });
    return paths.map((path) => access(path)[0]);
  };
  assert.deepEqual(await modesWith({}), [0, 0o705, 0o1777, 0o777]);
  assert.deepEqual(await modesWith({ fsGroup: GROUP }), [0o2770, 0o2775, 0o3777, 0o2777]);
});

test("a file belongs to its user, or else to the volume's defaultUser", asRoot, async (t) => {
  const items = [
    { key: 'a', path: 'a', user: 0, mode: 0o400 },
    { key: 'b', path: 'b' },
  ];
  const labels = LABELS.downwardAPI.items;
  const tokens = [{ serviceAccountToken: { path: 'a', user: 12 } }, { serviceAccountToken: { path: 'b' } }];
  const pod = podWith(
    { secret: { secretName: 's', defaultUser: 11, items } },
    { secret: { secretName: 's', defaultUser: 11 } },
    { downwardAPI: { items: [...labels, ...labels.map((item) => ({ ...item, path: 'b', user: 12 }))] } },
    { projected: { defaultUser: 11, sources: tokens } },
  );
  const filesWith = async (securityContext: Pod['spec']['securityContext']) => {
    const { paths } = await start(testNode(t).volumes, { ...pod, spec: { ...pod.spec, securityContext } });
    const described = (file: string) =>
      access(file)
        .map((number, i) => number.toString(i === 0 ? 8 : 10))
        .join(':');
    return paths.map((path) => ['a', 'b'].map((name) => described(join(path, '..data', name))).join(' '));
  };
  assert.deepEqual(await filesWith({}), [
    '400:0:0 644:11:0',
    '644:11:0 644:11:0',
    '644:0:0 644:12:0',
    '600:12:0 600:11:0',
  ]);
  assert.deepEqual(await filesWith({ runAsUser: USER, fsGroup: GROUP }), [
    '440:0:7 644:11:7',
    '644:11:7 644:11:7',
    '644:0:7 644:12:7',
    '640:12:7 640:11:7',
  ]);
});

test('VOL-4 owners and modes survive a refresh, and restarts of the container and the kubelet', async (t) => {
  const { volumes, newKubelet, claim, folder } = testNode(t);
  const pod = podWith(
    { emptyDir: {} },
    claim('lab', LAB_VOLUME),
    claim('local', { local: { path: folder('disk') } }),
  );
  const { paths } = await start(volumes, pod);
  paths.forEach(makePrivate);
  for (const kubelet of [volumes, newKubelet()]) {
    await kubelet.refresh(pod);
    assert.deepEqual((await start(kubelet, pod)).paths, paths);
    paths.forEach(assertPrivate);
  }
});

test('VOL-4 the volumes of an earlier release keep their place, data, owners and modes', async (t) => {
  const { volumes, claim, folder } = testNode(t);
  folder('pods/u1/containers/c/0');
  const paths = [folder('pods/u1/volumes/kubernetes.io~empty-dir/v0'), folder('volumes/pvc-1')];
  const labels = folder('pods/u1/volumes/kubernetes.io~downward-api/v2');
  paths.forEach(makePrivate);
  const pod = podWith({ emptyDir: {} }, claim('lab', LAB_VOLUME), LABELS);
  pod.metadata.labels = { x: 'y' };
  await volumes.refresh(pod);
  assert.equal(read(labels), 'x="y"');
  assert.deepEqual((await start(volumes, pod)).paths, [...paths, labels]);
  paths.forEach(assertPrivate);
});

test("a new pod's fsGroup adds permissions to a claim, and keeps its owner", async (t) => {
  const { volumes, claim, folder } = testNode(t);
  const [lab, disk] = [folder('volumes/pvc-1'), folder('disk')];
  makePrivate(lab);
  fs.writeFileSync(join(disk, 'a'), '', { mode: 0o400 });
  await start(volumes, podWith(claim('lab', LAB_VOLUME), claim('local', { local: { path: disk } })));
  assert.deepEqual(access(lab), [0o2770, USER, GROUP]);
  assert.equal(access(join(disk, 'a'))[0], 0o660);
});

test('a claim that is listed twice is set up for writing if one of its volumes is writable', async (t) => {
  const { volumes, claim, folder } = testNode(t);
  const writable = claim('local', { local: { path: folder('disk') } });
  const readOnly = { persistentVolumeClaim: { claimName: 'local', readOnly: true } };
  const modeAfter = async (...sources: Source[]) => {
    makePrivate(folder('disk'));
    const { mounts } = await start(volumes, podWith(...sources));
    await volumes.tearDown(META.uid);
    return [access(folder('disk'))[0], ...mounts.slice(0, 2).map((mount) => mount.readOnly)];
  };

  assert.deepEqual(await modeAfter(readOnly, writable), [0o2770, true, false]);
  assert.deepEqual(await modeAfter(readOnly, readOnly), [0o700, true, true]);
});

test('a container restarts with the old files after its Secret is deleted', async (t) => {
  const { client, clock, volumes, newKubelet } = testNode(t);
  const pod = podWith(SECRET);
  await start(volumes, pod);
  await client.delete(Secret, { namespace: 'ns', name: 's' });
  await clock.advance(2_000);
  for (const kubelet of [volumes, newKubelet()]) {
    assert.equal(read((await start(kubelet, pod)).path), 'old');
    await assert.rejects(kubelet.refresh(pod), { name: 'VolumeError', message: /secret "s" not found/ });
  }
});

test('an annotation updates a volume at once, and its mount points and sub-paths stay', async (t) => {
  const { client, volumes } = testNode(t);
  const pod = podWith(SECRET, { emptyDir: {} });
  const volumeMounts = [
    { name: 'v0', mountPath: 'conf/' },
    { name: 'v1', mountPath: '/conf/inner' },
    { name: 'v0', mountPath: '/other', subPath: 'absent' },
  ];
  const { path, mounts } = await start(volumes, pod, { volumeMounts });
  assert.equal(mounts[0]?.containerPath, '/conf');
  await volumes.refresh(pod);
  client.mutate(Secret, 'ns/s', (secret) => {
    secret.data = { a: btoa('new') };
  });
  pod.metadata.annotations = { x: 'y' };
  await volumes.refresh(pod);
  assert.equal(read(path), 'new');
  assert.deepEqual(fs.readdirSync(path).toSorted(), ['..data', '..data-2', 'a', 'absent', 'inner']);
});

test('a hollow node makes no requests for prepared volumes', async (t) => {
  const { client, clock, newKubelet, claim } = testNode(t);
  const [volumes, pod] = [newKubelet(true), podWith(SECRET, claim('lab', LAB_VOLUME))];
  await volumes.setUp(pod);
  await clock.advance(60_000);
  client.intercept(() => assert.fail('unexpected request'));
  await volumes.refresh(pod);
  assert.equal((await volumes.setUp(pod)).size, 2);
});

test("volumes with API data get the fsGroup, and the pod's user owns the token's link", asRoot, async (t) => {
  const configMap = { name: 'none', optional: true };
  const { path, paths } = await start(testNode(t).volumes, podWith(TOKEN, SECRET, LABELS, { configMap }));
  assert.deepEqual(
    paths.map(access),
    [0o3777, 0o3777, 0o3777, 0o2777].map((mode) => [mode, 0, GROUP]),
  );
  assert.deepEqual(access(join(path, 'a')), [0o777, USER, GROUP]);
});

test('a failed renewal is an error only once the token has expired', async (t) => {
  const { client, clock, volumes } = testNode(t);
  await start(volumes, podWith(TOKEN));
  client.createSubresource = () => Promise.reject(new Error('unreachable'));
  await clock.advance(55 * 60_000);
  await volumes.refresh(podWith(TOKEN));
  await clock.advance(10 * 60_000);
  await assert.rejects(volumes.refresh(podWith(TOKEN)), /unreachable/);
});

test('a finished pod loses its volumes, and keeps the end of its termination message', async (t) => {
  const { volumes } = testNode(t);
  const pod = podWith(SECRET, { emptyDir: {} });
  const { paths, log } = await start(volumes, pod, { terminationMessagePath: 'message' });
  assert.equal(log.containerPath, '/message');
  fs.writeFileSync(log.hostPath, `start${'x'.repeat(4096)}`);
  await Promise.all([volumes.refresh(pod), volumes.release('u1')]);
  await volumes.refresh(pod);
  assert.deepEqual(
    paths.filter((path) => fs.existsSync(path)),
    [],
  );
  assert.equal(await volumes.terminationMessage('u1', 'c', 0), 'x'.repeat(4096));
});

test("an item's path may begin with ./", async (t) => {
  const secret = { secretName: 's', items: [{ key: 'a', path: './/a' }] };
  assert.equal(read((await start(testNode(t).volumes, podWith({ secret }))).path), 'old');
});

test('a deleted hostPath is recreated when a container restarts', async (t) => {
  const { volumes, folder } = testNode(t);
  const pod = podWith({ hostPath: { path: folder('host') } });
  fs.rmdirSync((await start(volumes, pod)).path);
  assert.ok(fs.existsSync((await start(volumes, pod)).path));
});

test("a PersistentVolume's group annotation gives the pod a supplemental group", async (t) => {
  const { volumes, claim, folder } = testNode(t);
  const spec = { local: { path: folder('disk') } };
  const pod = podWith(claim('pv', spec, { 'pv.beta.kubernetes.io/gid': '1234' }));
  await start(volumes, pod);
  assert.deepEqual(volumes.groups(pod), ['1234']);
});

test('the claim of a mounted local volume grows with it, but that of a hostPath volume does not', async (t) => {
  const { volumes, claim, client, folder, reasons } = testNode(t);
  const path = folder('disk');
  const pod = podWith(claim('local', { local: { path } }), claim('host', { hostPath: { path } }));
  await start(volumes, pod);
  for (const name of ['local', 'host'])
    client.mutate(PersistentVolume, name, ({ spec }) => void (spec.capacity = { storage: '2Gi' }));
  await volumes.refresh(pod);
  await volumes.refresh(pod);
  const size = (name: string) => client.find(PersistentVolumeClaim, `ns/${name}`)?.status?.capacity?.storage;
  assert.deepEqual([size('local'), size('host')], ['2Gi', undefined]);
  assert.deepEqual(reasons, ['FileSystemResizeSuccessful']);
});

test('volumes that cannot be used are reported as in Kubernetes', async (t) => {
  const { volumes, claim, folder } = testNode(t);
  const nodeSelectorTerms = [{ matchExpressions: [{ key: 'elsewhere', operator: 'Exists' as const }] }];
  claim('p-v0', LAB_VOLUME);
  const cases: [Source, RegExp][] = [
    [{ emptyDir: { medium: 'memory' } }, /unknown storage medium "memory"/],
    [{ hostPath: { path: import.meta.filename, type: 'DirectoryOrCreate' } }, /is not a directory/],
    [{ secret: { secretName: 's', items: [{ key: 'x', path: 'x' }] } }, /non-existent secret key: x/],
    [{ persistentVolumeClaim: { claimName: 'x' } }, /^Unable to attach .* error processing PVC ns\/x/],
    [{ ephemeral: { volumeClaimTemplate: { spec: {} } } }, /pod is not owner/],
    [
      claim('far', { ...LAB_VOLUME, nodeAffinity: { required: { nodeSelectorTerms } } }),
      /^MountVolume.NodeAffinity/,
    ],
    [
      claim('lost', { local: { path: join(folder('disk'), 'x') } }),
      /^MountVolume.NewMounter .* does not exist/,
    ],
  ];
  for (const [source, message] of cases) await assert.rejects(volumes.setUp(podWith(source)), { message });
});

test('a hostPath file that is missing at a restart is not replaced by a directory', async (t) => {
  const { volumes, folder } = testNode(t);
  const path = join(folder('host'), 'settings');
  fs.writeFileSync(path, '');
  const pod = podWith({ hostPath: { path, type: 'File' } });
  const paths = await volumes.setUp(pod);
  fs.rmSync(path);
  await assert.rejects(
    volumes.mounts(pod, pod.spec.containers[0] ?? assert.fail(), paths, String),
    /is not a file/,
  );
  assert.equal(fs.existsSync(path), false);
});

test('MOUNT-1 a teardown waits for a claim that is still being set up', async (t) => {
  const { volumes, claim, client } = testNode(t);
  const read = Promise.withResolvers<never>();
  t.mock.method(client, 'get', () => read.promise);
  const setUp = assert.rejects(volumes.setUp(podWith(claim('data', LAB_VOLUME))));
  const tearDown = volumes.tearDown(META.uid);
  // Two whole teardowns of other pods give the first one enough time to finish.
  const others = volumes.tearDown('u2').then(() => volumes.tearDown('u3'));
  assert.equal(await Promise.race([tearDown, others.then(() => 'waiting')]), 'waiting');
  read.reject(new Error('unreachable'));
  await Promise.all([setUp, tearDown]);
});

test('a block volume cannot be mounted as a folder, nor a file system used as a device', async (t) => {
  const { volumes, claim } = testNode(t);
  const asFolder = podWith(claim('block', { ...LAB_VOLUME, volumeMode: 'Block' }));
  asFolder.spec.containers.push({ name: 'other' });
  await assert.rejects(volumes.setUp(asFolder), /has volumeMode Block, but is specified in volumeMounts/);

  const asDevice = podWith(claim('files', LAB_VOLUME));
  asDevice.spec.containers.push({ name: 'other', volumeDevices: [{ name: 'v0', devicePath: '/dev/data' }] });
  await assert.rejects(
    volumes.setUp(asDevice),
    /has volumeMode Filesystem, but is specified in volumeDevices/,
  );
});

test("a local volume's disk is formatted only if it is blank, and never for a read-only mount", async (t) => {
  const losetup = '[ $1 != --find ] || echo /dev/loop9999';
  for (const [blkid, readOnly, want] of [
    ['echo TYPE=xfs', false, ['mount']],
    ['exit 2', false, ['mkfs.ext4', 'mount']],
    ['exit 2', true, []],
    ['exit 4', false, []],
  ] as const) {
    await t.test(`blkid: ${blkid}, readOnly: ${readOnly}`, async (step) => {
      const commands = fakePrograms(step, { losetup, blkid, mknod: '', mount: '', 'mkfs.ext4': '' });
      const { volumes, claim, folder } = testNode(step);
      const path = join(folder('disks'), 'disk.img');
      fs.writeFileSync(path, '');
      claim('disk', { local: { path } });

      const setUp = volumes.setUp(podWith({ persistentVolumeClaim: { claimName: 'disk', readOnly } }));
      await (want.length === 0 ? assert.rejects(setUp, /cannot be (formatted|mounted)/) : setUp);
      assert.deepEqual(
        commands().flatMap((line) => /^(mkfs\S+|mount)/.exec(line)?.[0] ?? []),
        want,
      );
    });
  }
});

test('a Secret and a memory-backed emptyDir get a tmpfs, with the size limit', async (t) => {
  const commands = fakePrograms(t, { mount: '' });
  const { newKubelet } = testNode(t);
  await start(
    newKubelet(false, true),
    podWith(SECRET, { emptyDir: { medium: 'Memory', sizeLimit: '1Ki' } }, { emptyDir: {} }),
  );
  assert.deepEqual(
    commands()
      .map((line) => line.replace(/ \/.*\//, ' '))
      .toSorted(),
    ['mount -t tmpfs -o size=1024 tmpfs v1', 'mount -t tmpfs tmpfs v0'],
  );
});

test('a Secret is not written if its pod is released while the tmpfs is being mounted', async (t) => {
  const commands = fakePrograms(t, { mount: 'sleep 0.1' });
  const { newKubelet } = testNode(t);
  const volumes = newKubelet(false, true);
  const setUp = volumes.setUp(podWith(SECRET));
  await eventually('the mount has begun', () => commands().length > 0, 10_000, 5);
  const released = volumes.release(META.uid);

  const folder = (await setUp).get('v0') ?? '';
  assert.equal(fs.existsSync(join(folder, 'a')), false);
  await released;
});

test('a read-only mount is recursive only if the pod asks for it, and a read-only NFS share stays read-only', async (t) => {
  const { volumes } = testNode(t);
  const pod = podWith({ nfs: { server: 'files.example', path: '/', readOnly: true } });
  const modes = [undefined, 'Disabled', 'IfPossible', 'Enabled'];
  const volumeMounts = modes.map((mode) => ({ name: 'v0', mountPath: `/${mode}`, recursiveReadOnly: mode }));

  const { mounts, path } = await start(volumes, pod, { volumeMounts });
  assert.match(path, /kubernetes\.io~nfs/);
  assert.deepEqual(
    mounts.map(({ recursiveReadOnly }) => recursiveReadOnly),
    [undefined, undefined, 'IfPossible', 'Enabled'],
  );
  assert.ok(mounts.every(({ readOnly }) => readOnly));
});

test('a hostPath PersistentVolume keeps its type when a container starts, so a file is not replaced by a folder', async (t) => {
  const { volumes, claim, folder } = testNode(t);
  const path = join(folder('host'), 'file');
  const pod = podWith(claim('file', { hostPath: { path, type: 'FileOrCreate' } }));
  assert.ok(fs.statSync((await start(volumes, pod)).path).isFile());
});

test('a missing key of a ConfigMap blocks the pod, unless the volume is optional', async (t) => {
  const { client, newKubelet } = testNode(t);
  client.seed(ConfigMap, { metadata: { name: 'c', namespace: 'ns' }, data: {} });
  const pod = (optional?: boolean) =>
    podWith({ configMap: { name: 'c', items: [{ key: 'a', path: 'a' }], optional } });
  await assert.rejects(newKubelet().setUp(pod()), /non-existent config key/);
  await newKubelet().setUp(pod(true));
});

test(
  'with OnRootMismatch, the files of a volume get the fsGroup only if its root does not have it',
  asRoot,
  async (t) => {
    for (const [rootMode, fileMode] of [
      [0o2770, 0o600],
      [0o2700, 0o660],
    ] as const) {
      const { volumes, claim, folder } = testNode(t);
      const path = folder('disk');
      makePrivate(path);
      fs.chmodSync(path, rootMode);
      const pod = podWith(claim('local', { local: { path } }));
      pod.spec.securityContext = { fsGroup: GROUP, fsGroupChangePolicy: 'OnRootMismatch' };

      await volumes.setUp(pod);
      assert.equal(access(join(path, 'a'))[0], fileMode);
    }
  },
);

test("a deleted volume's folder is removed once, so a restored volume with that name keeps its data", async (t) => {
  const { client, volumes, folder } = testNode(t);
  const [deleted, other] = [folder('volumes/pvc-1'), folder('volumes/pvc-2')];
  client.seed(Node, { metadata: { name: 'n', annotations: { [REMOVE_FOLDERS]: 'node/pvc-1' } }, spec: {} });
  const clean = () => volumes.removeFolders(client.find(Node, 'n') ?? assert.fail());

  await clean();
  assert.deepEqual([deleted, other].map(fs.existsSync), [false, true]);
  folder('volumes/pvc-1');
  await clean();
  assert.ok(fs.existsSync(deleted));
});

const canKeep =
  process.platform === 'linux' &&
  isOnRoot(fs.readFileSync('/proc/self/mountinfo', 'utf8'), fs.realpathSync(tmpdir()));
const onRoot = { skip: !canKeep && 'needs Linux, with the temporary folder on the root file system' };

test(
  'a local volume is moved off a temporary root before its view or its loop device is created',
  onRoot,
  async (t) => {
    const commands = fakePrograms(t, {
      mount: '',
      sync: '',
      losetup: 'echo /dev/loop9',
      blkid: 'echo TYPE=ext4',
    });
    const { newKubelet, claim, folder } = testNode(t);
    const image = join(folder('images'), 'disk.img');
    fs.writeFileSync(image, '');
    const volumes = newKubelet(false, true, true);

    for (const [name, path] of Object.entries({ folder: folder('disk'), image })) {
      const pod = podWith(claim(name, { local: { path }, mountOptions: ['noexec'] }));
      await volumes.setUp({ ...pod, metadata: { ...pod.metadata, uid: name } });
      const uses = commands().filter((line) => line.split(' ').includes(path));
      assert.match(uses[0] ?? '', /^mount --rbind .*host-files/);
      assert.ok(uses.length > 1);
    }
  },
);

test(
  'a path that cannot be moved off a temporary root only blocks the volumes that overlap it',
  onRoot,
  async (t) => {
    const { newKubelet, claim, folder } = testNode(t);
    const freed = join(folder('marks'), 'freed');
    const copy = `[ -e ${freed} ] || { echo 'No space left' >&2; exit 1; }; mkdir -p "$5/$4"`;
    fakePrograms(t, { mount: '', bash: copy });
    const volumes = newKubelet(false, true, true);
    const setUp = (uid: string, source: Source) =>
      volumes.setUp({ ...podWith(source), metadata: { ...META, name: 'p', namespace: 'ns', uid } });
    const at = (path: string) => ({ hostPath: { path: folder(path) } });

    for (const path of ['app/large', 'app/large/inner', 'app'])
      await assert.rejects(setUp(path.replaceAll('/', '-'), at(path)), /No space left/);
    await setUp('claim', claim('lab', LAB_VOLUME));
    await setUp('node', { hostPath: { path: '/etc' } });

    fs.writeFileSync(freed, '');
    await setUp('app-large', at('app/large'));
  },
);
