import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, readFile, realpath, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { after, before, beforeEach, describe, test } from 'node:test';
import { ConfigMap, errors, PersistentVolume, PersistentVolumeClaim, type Pod, Secret } from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import { FakeClock } from '@kubelab/component-base/testing';
import { pack } from 'tar-stream';
import { fieldContext } from '../machine/node-facts.ts';
import { ObjectStore } from '../objects/object-store.ts';
import { TokenManager } from '../objects/token-manager.ts';
import { hostPathGuard } from './host-path.ts';
import { VolumeManager } from './volume-manager.ts';

let folder: string;
before(async () => {
  folder = await realpath(await mkdtemp(join(tmpdir(), 'kubelet-volumes-')));
});
after(() => rm(folder, { recursive: true, force: true }));

describe('a pod’s volumes', () => {
  let client: FakeKubeClient;
  let clock: FakeClock;
  let volumes: VolumeManager;
  const facts = {
    hostIps: ['192.0.2.1'],
    allocatable: { cpu: 4000, memory: 2 ** 30 },
  };
  let tokenCount: number;

  beforeEach(async () => {
    clock = new FakeClock();
    client = new FakeKubeClient({ clock });
    tokenCount = 0;
    client.createSubresource = async <R>() => {
      const expiry = new Date(clock.now() + 3_600_000).toISOString();
      return { status: { token: `token-${++tokenCount}`, expirationTimestamp: expiry } } as R;
    };
    const objects = new ObjectStore(client, clock);
    const sources = {
      objects,
      tokens: new TokenManager(client, clock),
      fields: (pod: Parameters<typeof fieldContext>[1]) => fieldContext(facts, pod, ['10.0.0.2']),
    };
    const openImage = async () => {
      const tar = pack();
      tar.entry({ name: 'etc/motd' }, 'hello');
      tar.finalize();
      return Readable.from(tar);
    };
    const rootDir = await mkdtemp(join(folder, 'root-'));
    volumes = new VolumeManager({
      rootDir,
      client,
      guard: hostPathGuard([rootDir]),
      sources,
      clock,
      event: () => undefined,
      forgetObjects: () => objects.clear(),
      openImage,
    });
  });

  const pod = (spec: Partial<Pod['spec']>): Pod => ({
    metadata: {
      name: 'p',
      namespace: 'default',
      uid: 'u1',
      resourceVersion: '1',
      creationTimestamp: '',
      labels: { a: 'b' },
    },
    spec: {
      containers: [
        { name: 'web', volumeMounts: spec.volumes?.map(({ name }) => ({ name, mountPath: name })) ?? [] },
      ],
      serviceAccountName: 'default',
      ...spec,
    },
  });

  test('a volume is set up only once a container uses it', async () => {
    const unused = pod({
      containers: [{ name: 'web' }],
      volumes: [{ name: 'v', secret: { secretName: 'no' } }],
    });
    assert.deepEqual(await volumes.setUp(unused), new Map());
    unused.spec.ephemeralContainers = [{ name: 'debug', volumeMounts: [{ name: 'v', mountPath: '/v' }] }];
    await assert.rejects(volumes.setUp(unused), /secret "no" not found/);
  });

  test('a projected volume combines a token, a ConfigMap and pod fields', async () => {
    client.seed(ConfigMap, {
      metadata: { name: 'kube-root-ca.crt', namespace: 'default' },
      data: { 'ca.crt': 'CA' },
    });
    const wanted = pod({
      volumes: [
        {
          name: 'kube-api-access',
          projected: {
            sources: [
              { serviceAccountToken: { path: 'token', expirationSeconds: 3607 } },
              { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
              {
                downwardAPI: {
                  items: [{ path: 'namespace', fieldRef: { fieldPath: 'metadata.namespace' } }],
                },
              },
            ],
          },
        },
      ],
    });
    const path = (await volumes.setUp(wanted)).get('kube-api-access') ?? '';
    const read = async () =>
      Object.fromEntries(
        await Promise.all(
          ['token', 'ca.crt', 'namespace'].map(async (name) => [
            name,
            await readFile(join(path, name), 'utf8'),
          ]),
        ),
      ) as Record<string, string>;
    assert.deepEqual(await read(), { token: 'token-1', 'ca.crt': 'CA', namespace: 'default' });
    await clock.advance(10 * 60_000);
    await volumes.refresh(wanted);
    assert.equal((await read())['token'], 'token-1');
    await clock.advance(45 * 60_000); // past 80% of the token's lifetime
    await volumes.refresh(wanted);
    assert.equal((await read())['token'], 'token-2');
  });

  test('a changed ConfigMap reaches the volume; binary data and secrets are decoded', async () => {
    client.seed(ConfigMap, {
      metadata: { name: 'c', namespace: 'default' },
      data: { a: 'one' },
      binaryData: { b: Buffer.from([1, 2]).toString('base64') },
    });
    client.seed(Secret, {
      metadata: { name: 's', namespace: 'default' },
      data: { key: Buffer.from('hush').toString('base64') },
    });
    const wanted = pod({
      volumes: [
        { name: 'c', configMap: { name: 'c' } },
        { name: 's', secret: { secretName: 's', items: [{ key: 'key', path: 'deep/word', mode: 0o400 }] } },
      ],
    });
    const paths = await volumes.setUp(wanted);
    assert.deepEqual([...(await readFile(join(paths.get('c') ?? '', 'b')))], [1, 2]);
    assert.equal(await readFile(join(paths.get('s') ?? '', 'deep/word'), 'utf8'), 'hush');
    client.mutate(ConfigMap, 'default/c', (object) => {
      object.data = { a: 'two' };
    });
    await clock.advance(2_000);
    await volumes.refresh(wanted);
    assert.equal(await readFile(join(paths.get('c') ?? '', 'a'), 'utf8'), 'two');
  });

  test('reading a volume\'s ConfigMap is retried after a 403 "no relationship found" from the node authorizer', async () => {
    client.seed(ConfigMap, { metadata: { name: 'c', namespace: 'default' }, data: { a: 'one' } });
    let refusals = 2;
    client.intercept(({ verb }) =>
      verb === 'get' && refusals-- > 0
        ? errors.forbidden(ConfigMap, 'c', 'no relationship found')
        : undefined,
    );
    const setUp = volumes.setUp(pod({ volumes: [{ name: 'c', configMap: { name: 'c' } }] }));
    await clock.advance(300);
    assert.equal(await readFile(join((await setUp).get('c') ?? '', 'a'), 'utf8'), 'one');
  });

  test('a missing object is reported with its volume, and an optional one gives an empty volume', async () => {
    const missing = pod({ volumes: [{ name: 'v', configMap: { name: 'no' } }] });
    await assert.rejects(volumes.setUp(missing), {
      message: 'MountVolume.SetUp failed for volume "v" : configmap "no" not found',
    });
    const optional = pod({ volumes: [{ name: 'v', configMap: { name: 'no', optional: true } }] });
    const path = (await volumes.setUp(optional)).get('v') ?? '';
    assert.ok((await stat(path)).isDirectory());
  });

  test("an emptyDir with medium Memory is a plain folder if the node shares the host's mount namespace", async () => {
    const wanted = pod({ volumes: [{ name: 'v', emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } }] });
    const path = (await volumes.setUp(wanted)).get('v') ?? '';
    assert.ok((await stat(path)).isDirectory());
    assert.equal((await stat(path)).dev, (await stat(folder)).dev);
  });

  const asRoot = { skip: process.getuid?.() !== 0 && 'only root can change the owner of files' };

  test(
    "the token file is readable only by the pod's user and fsGroup, if they are known",
    asRoot,
    async () => {
      const other = { initContainers: [{ name: 'other', securityContext: { runAsUser: 5 } }] };
      const cases: [Partial<Pod['spec']>, number[]][] = [
        [{}, [0o644, 0, 0]],
        [{ securityContext: { runAsUser: 1000 } }, [0o600, 1000, 0]],
        [{ securityContext: { fsGroup: 2000 } }, [0o640, 0, 2000]],
        [{ securityContext: { runAsUser: 1000, fsGroup: 2000 } }, [0o640, 1000, 2000]],
        [{ securityContext: { runAsUser: 1000 }, ...other }, [0o644, 0, 0]],
      ];
      for (const [index, [spec, expected]] of cases.entries()) {
        const volume = {
          name: `v${index}`,
          projected: { sources: [{ serviceAccountToken: { path: 'token' } }] },
        };
        const paths = await volumes.setUp(pod({ ...spec, volumes: [volume] }));
        const { mode, uid, gid } = await stat(join(paths.get(volume.name) ?? '', 'token'));
        assert.deepEqual([mode & 0o777, uid, gid], expected);
      }
    },
  );

  test('new folders of a sub-path get the mode and the group of the volume', asRoot, async () => {
    const wanted = pod({
      securityContext: { fsGroup: 123 },
      volumes: [{ name: 'v', emptyDir: { medium: 'Memory' } }],
    });
    const paths = await volumes.setUp(wanted);
    const volumeMounts = [{ name: 'v', mountPath: '/m', subPath: 'a/b' }];
    await volumes.mounts(wanted, { name: 'web', volumeMounts }, paths, (text) => text);
    for (const path of ['a', 'a/b']) {
      const { mode, gid } = await stat(join(paths.get('v') ?? '', path));
      assert.deepEqual([mode & 0o7777, gid], [0o3777, 123]);
    }
  });

  test('VOL-2 a sub-path cannot escape its volume, even through symlinks', async () => {
    const wanted = pod({ volumes: [{ name: 'v', emptyDir: {} }] });
    const paths = await volumes.setUp(wanted);
    const volume = paths.get('v') ?? '';
    await symlink('/etc', join(volume, 'out'));
    const mounts = (subPath: string) =>
      volumes.mounts(
        wanted,
        { name: 'web', volumeMounts: [{ name: 'v', mountPath: '/m', subPath }] },
        paths,
        (text) => text,
      );
    assert.equal((await mounts('made/here'))[0]?.hostPath, join(volume, 'made/here'));
    for (const subPath of ['out', 'out/passwd', '../x', '/etc']) {
      await assert.rejects(mounts(subPath), /must stay within/, subPath);
    }
  });

  test("a local PersistentVolume gets the pod's fsGroup, and a readOnly claim is mounted read-only", async () => {
    const disk = join(folder, 'disk');
    await mkdir(disk);
    await writeFile(join(disk, 'old'), '', { mode: 0o600 });
    client.seed(PersistentVolume, {
      metadata: { name: 'pv' },
      spec: { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'], local: { path: disk } },
    });
    client.seed(PersistentVolumeClaim, {
      metadata: { name: 'data', namespace: 'default' },
      spec: { accessModes: ['ReadWriteOnce'], resources: {}, volumeName: 'pv' },
      status: { phase: 'Bound' },
    });
    // Only root can chown a file to a group that it does not belong to.
    const fsGroup = process.getuid?.() === 0 ? 4321 : (process.getgid?.() ?? 0);
    const wanted = pod({
      securityContext: { fsGroup },
      volumes: [
        { name: 'rw', persistentVolumeClaim: { claimName: 'data' } },
        { name: 'ro', persistentVolumeClaim: { claimName: 'data', readOnly: true } },
      ],
    });
    const paths = await volumes.setUp(wanted);
    const volumeMounts = [
      { name: 'rw', mountPath: '/rw' },
      { name: 'ro', mountPath: '/ro' },
    ];
    const mounts = await volumes.mounts(wanted, { name: 'web', volumeMounts }, paths, (text) => text);
    assert.deepEqual(
      mounts.map(({ hostPath, readOnly }) => [hostPath, readOnly]),
      [
        [disk, false],
        [disk, true],
      ],
    );
    const file = await stat(join(disk, 'old'));
    assert.deepEqual([file.gid, file.mode & 0o777], [fsGroup, 0o660]);
    assert.equal((await stat(disk)).mode & 0o2070, 0o2070);
  });

  test('HOSTPATH-1 mounting the root folder hides the node’s protected paths', async () => {
    const wanted = pod({ volumes: [{ name: 'host', hostPath: { path: folder } }] });
    const paths = await volumes.setUp(wanted);
    const container = { name: 'web', volumeMounts: [{ name: 'host', mountPath: '/host' }] };
    const [mount, ...covers] = await volumes.mounts(wanted, container, paths, (text) => text);
    assert.equal(mount?.hostPath, folder);
    assert.equal(covers.length, 1);
    assert.match(covers[0]?.containerPath ?? '', /^\/host\/root-/);
    assert.deepEqual(await readdir(covers[0]?.hostPath ?? ''), []);
  });

  test('HOSTPATH-1 a log collector gets an empty folder for Docker’s logs, but no other folder of the engine', async () => {
    const mounting = (name: string, path: string) => pod({ volumes: [{ name, hostPath: { path } }] });
    const wanted = mounting('logs', '/var/lib/docker/containers/');
    const container = { name: 'web', volumeMounts: [{ name: 'logs', mountPath: '/logs' }] };
    const [mount] = await volumes.mounts(wanted, container, await volumes.setUp(wanted), (text) => text);
    assert.ok(mount !== undefined && mount.hostPath.startsWith(folder));
    assert.deepEqual(await readdir(mount.hostPath), []);
    await assert.rejects(volumes.setUp(mounting('all', '/var/lib/docker/containers/..')), /is not allowed/);
  });

  test('an image volume holds the files of its image, read-only', async () => {
    const wanted = pod({ volumes: [{ name: 'files', image: { reference: 'files:1' } }] });
    const paths = await volumes.setUp(wanted);
    await volumes.setUp(wanted); // a second call must not unpack it again
    assert.equal(await readFile(join(paths.get('files') ?? '', 'etc/motd'), 'utf8'), 'hello');
    const container = {
      name: 'web',
      volumeMounts: [{ name: 'files', mountPath: '/files', readOnly: false }],
    };
    const [mount] = await volumes.mounts(wanted, container, paths, (text) => text);
    assert.equal(mount?.readOnly, true);
  });

  test("teardown removes the pod's folder but not the contents of hostPath volumes", async () => {
    const host = join(folder, 'host-data');
    await mkdir(host);
    await writeFile(join(host, 'keep'), '');
    await volumes.setUp(
      pod({
        volumes: [
          { name: 'h', hostPath: { path: host } },
          { name: 'e', emptyDir: {} },
        ],
      }),
    );
    assert.deepEqual(await volumes.podUids(), ['u1']);
    await volumes.tearDown('u1');
    assert.deepEqual(await volumes.podUids(), []);
    assert.deepEqual(await readdir(host), ['keep']);
  });
});
