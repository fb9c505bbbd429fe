// needs: engine
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { execute, installedKubectls, must, ROOT, TestLab } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

// A pod has a volume that the node cannot mount.
expectWarnings(FAILING_PODS);

/** Tests block volumes, disk images and CSI volumes, on both drivers that run containers. */
const kubectl = [...installedKubectls(['1.33', '1.32', '1.31', '1.30']).values()][0];
const busybox = findBusybox();
const DRIVER = 'folders.example.org';
const WAIT_MS = 120_000;

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'needs root for network namespaces';
  if (kubectl === undefined) return 'no kubectl is installed';
  return busybox === undefined ? 'no static busybox is installed' : false;
}

/** A script for a node that has kubelab's sources in `root`. */
const startDriver = (root: string) => `
import { startFolderDriver } from ${JSON.stringify(join(root, 'packages/kubelet/src/optional/csi/testing/folder-driver.ts'))};
const kubeletDir = '/var/lib/kubelet';
const place = { name: '${DRIVER}', kubeletDir, dataDir: kubeletDir + '/folders' };
await startFolderDriver({ ...place, nodeId: 'node-1', mounts: true });`;

const disk = (name: string, mode: string) => `
apiVersion: v1
kind: PersistentVolume
metadata: {name: ${name}}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  volumeMode: ${mode}
  storageClassName: folders
  csi: {driver: ${DRIVER}, volumeHandle: ${name}}
---
${claim(name, mode, 'folders')}`;

const claim = (name: string, mode: string, storageClass: string, size = '1Gi') => `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: ${name}}
spec:
  accessModes: [ReadWriteOnce]
  volumeMode: ${mode}
  storageClassName: ${storageClass}
  resources: {requests: {storage: ${size}}}
---`;

const pod = (name: string, use: string, source = `persistentVolumeClaim: {claimName: ${name}}`) => `
apiVersion: v1
kind: Pod
metadata: {name: ${name}}
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - {name: c, image: '${TEST_IMAGE}', ${use}}
  volumes: [{name: v, ${source}}]
---`;
const AS_FOLDER = 'volumeMounts: [{name: v, mountPath: /data}]';
const AS_DEVICE = 'volumeDevices: [{name: v, devicePath: /dev/disk}]';

const IMAGE_FILE = '/var/disk.img';
const LOCAL_IMAGE = `
apiVersion: v1
kind: PersistentVolume
metadata: {name: image}
spec:
  capacity: {storage: 16Mi}
  accessModes: [ReadWriteOnce]
  storageClassName: local
  local: {path: ${IMAGE_FILE}}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: Exists}]}]}
---`;

function volumeTests(driverName: 'netns' | 'docker') {
  const isContainer = driverName === 'docker';
  const lab = new TestLab(`storage-${driverName}`);
  lab.kubectlPath = kubectl ?? 'kubectl';
  let stopEngine = () => Promise.resolve();
  after(async () => {
    await lab.remove();
    await stopEngine();
  });

  const apply = (manifest: string) => lab.kubectlOk(['apply', '-f', '-'], { input: manifest });
  const isReady = (...names: string[]) =>
    lab.kubectlOk(
      ['wait', '--for=condition=Ready', ...names.map((name) => `pod/${name}`), `--timeout=${WAIT_MS}ms`],
      { timeoutMs: WAIT_MS + 10_000 },
    );
  const sizeIn = async (name: string) =>
    Number(await lab.kubectlOk(['exec', name, '--', 'blockdev', '--getsize64', '/dev/disk']));

  before(async () => {
    if (isContainer) stopEngine = await startEngine();
    await lab.ok(['up', '--light', '--timings', 'kubernetes', '--driver', driverName], {
      timeoutMs: 900_000,
    });
    const archive = join(lab.home, 'web.tar');
    await writeTestImage(archive, busybox ?? '');
    await lab.ok(['load', archive], { timeoutMs: 300_000 });
  });

  test('a claim of the lab’s storage class provides a block device that can be expanded', async () => {
    await apply(claim('raw', 'Block', 'standard', '8Mi') + pod('raw', AS_DEVICE));
    await isReady('raw');
    assert.equal(await sizeIn('raw'), 8 * 1024 ** 2);
    const patch = '{"spec":{"resources":{"requests":{"storage":"16Mi"}}}}';
    await lab.kubectlOk(['patch', 'pvc', 'raw', '-p', patch]);
    await eventually(
      'the device has grown',
      async () => (await sizeIn('raw')) === 16 * 1024 ** 2,
      WAIT_MS,
      5000,
    );
    // Deleting the pod and the claim detaches the loop device, which belongs to the machine.
    await lab.kubectlOk(['delete', 'pod/raw', 'pvc/raw'], { timeoutMs: WAIT_MS });
  });

  test('a CSI driver provides block devices, expands mounted volumes and reports their usage', async () => {
    // The image has the libraries that the driver needs, but not the sources.
    const copy = 'cd "$0" && tar -c packages | ./kubelab shell node-1 --name "$1" -- tar -x -C /kubelab';
    if (isContainer)
      must(copy, await execute('sh', ['-c', copy, ROOT, lab.name], { env: { KUBELAB_HOME: lab.home } }));
    const driver = spawn(
      join(ROOT, 'kubelab'),
      [
        'shell',
        'node-1',
        '--name',
        lab.name,
        '--',
        isContainer ? 'node' : process.execPath,
        '--input-type=module',
        '-e',
        startDriver(isContainer ? '/kubelab' : ROOT),
      ],
      { cwd: ROOT, env: { ...process.env, KUBELAB_HOME: lab.home }, stdio: 'ignore' },
    );
    try {
      await apply(`
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: ${DRIVER}}
spec: {attachRequired: false}`);
      await eventually(
        'the node has the driver',
        async () => {
          const { stdout } = await lab.kubectl(['get', 'csinode', 'node-1', '-o', 'name']);
          return stdout !== '';
        },
        WAIT_MS,
      );
      const mounted = pod('files', AS_FOLDER);
      await apply(disk('files', 'Filesystem') + mounted + disk('device', 'Block') + pod('device', AS_DEVICE));
      await isReady('files', 'device');
      assert.ok((await sizeIn('device')) > 0);
      // Do what the driver's resizer would do after it has expanded the disk.
      await lab.kubectlOk(['patch', 'pv', 'files', '-p', '{"spec":{"capacity":{"storage":"2Gi"}}}']);
      const hasNewSize = '--for=jsonpath={.status.capacity.storage}=2Gi';
      await lab.kubectlOk(['wait', hasNewSize, 'pvc/files', `--timeout=${WAIT_MS}ms`], {
        timeoutMs: WAIT_MS + 10_000,
      });
      await eventually(
        'the kubelet reports the new size',
        async () => {
          const text = await lab.kubectlOk(['get', '--raw', '/api/v1/nodes/node-1/proxy/metrics']);
          const name =
            'kubelet_volume_stats_capacity_bytes{namespace="default",persistentvolumeclaim="files"}';
          return text.includes(`${name} ${2 * 1024 ** 3}`);
        },
        WAIT_MS,
        1000,
      );
      await lab.kubectlOk(['delete', 'pod', 'files', 'device']);
    } finally {
      driver.kill();
    }
  });

  test('a disk image is formatted and mounted, and the built-in classes provide folders', async () => {
    await lab.ok(['shell', 'node-1', '--', 'truncate', '--size=16M', IMAGE_FILE]);
    const classes = { image: 'local', folder: 'standard', common: 'shared' };
    const names = Object.keys(classes);
    const manifests = Object.entries(classes).map(
      ([name, storageClass]) => claim(name, 'Filesystem', storageClass, '16Mi') + pod(name, AS_FOLDER),
    );
    await apply(LOCAL_IMAGE + manifests.join(''));
    await isReady(...names);
    const inPod = (name: string, script: string) => lab.kubectlOk(['exec', name, '--', 'sh', '-c', script]);
    assert.match(await inPod('image', 'grep " /data " /proc/mounts'), /^\/dev\/loop\d+ \/data ext4/);
    for (const name of names) assert.equal(await inPod(name, 'echo ok >/data/f; cat /data/f'), 'ok\n');

    const paths = await lab.kubectlOk([
      'get',
      'pv',
      '-o=jsonpath={range .items[*]}{.spec.claimRef.name} {.spec.csi.volumeAttributes.path};{end}',
    ]);
    for (const name of ['folder', 'common']) {
      const path = new RegExp(`${name} ([^;]+);`).exec(paths)?.[1];
      assert.equal(await lab.ok(['shell', 'node-1', '--', 'cat', `${path}/f`]), 'ok\n');
    }
    await lab.kubectlOk(['delete', 'pods,pvc', ...names], { timeoutMs: WAIT_MS });
  });

  test('kubectl works in a shell on a node, and its kubeconfig is deleted afterwards', async () => {
    const script = 'kubectl get nodes -o name && echo "$KUBECONFIG"';
    const [node, file = ''] = (await lab.ok(['shell', 'node-1', '--', 'sh', '-c', script])).split('\n');
    assert.equal(node, 'node/node-1');
    assert.match(file, /^\//);
    await lab.ok(['shell', 'node-1', '--', 'test', '!', '-e', file]);
  });

  if (isContainer)
    test('a pod with an NFS volume is told that the node lacks mount.nfs', async () => {
      await apply(pod('nfs', AS_FOLDER, 'nfs: {server: 127.0.0.1, path: /}'));
      const events = () => lab.kubectlOk(['get', 'events', '--field-selector=involvedObject.name=nfs']);
      await eventually(
        'the mount fails',
        async () => (await events()).includes('has no mount.nfs'),
        WAIT_MS,
        1000,
      );
    });
}

// The tests run concurrently, because most wait for the kubelet's volume refresh, which happens once a
// minute.
suite('volumes with the netns driver', { skip: unavailable(), concurrency: true }, () =>
  volumeTests('netns'),
);

// Such a node has none of the machine's device files.
suite(
  'volumes with the docker driver',
  { skip: unavailable() || (await reserveEngine()), concurrency: true },
  () => volumeTests('docker'),
);
