/** Checks that add-ons find a node's volumes, processes and runtime where a kubeadm node has them. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { installedKubectls, TestLab } from '../support/lab.ts';
import type { Pod } from '../support/objects.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

const [kubectl] = installedKubectls(['1.33', '1.32', '1.31', '1.30']).values();
const busybox = findBusybox();
const WAIT_MS = 180_000;
const SLOW = { timeoutMs: 600_000 };

export const toolsUnavailable =
  (kubectl === undefined && 'no kubectl is installed') ||
  (busybox === undefined && 'no static busybox is installed');

const VOLUMES = {
  scratch: { emptyDir: {} },
  memory: { emptyDir: { medium: 'Memory' } },
  settings: { configMap: { name: 'settings' } },
  login: { secret: { secretName: 'login' } },
  facts: { downwardAPI: { items: [{ path: 'a', fieldRef: { fieldPath: 'metadata.name' } }] } },
  token: { projected: { sources: [{ serviceAccountToken: { path: 'a' } }] } },
  local: { persistentVolumeClaim: { claimName: 'local' } },
  host: { hostPath: { path: '/mnt/disk' } },
};

/** The mode and medium of each of these volumes on a node with Kubernetes 1.34 and containerd. */
const UPSTREAM = [
  'kubernetes.io~configmap/settings 777 disk',
  'kubernetes.io~downward-api/facts 1777 tmpfs',
  'kubernetes.io~empty-dir/memory 1777 tmpfs',
  'kubernetes.io~empty-dir/scratch 777 disk',
  'kubernetes.io~local-volume/disk 755 disk',
  'kubernetes.io~projected/token 1777 tmpfs',
  'kubernetes.io~secret/login 1777 tmpfs',
];

const RUNTIMES = {
  docker: { socket: '/var/run/docker.sock', folder: '/var/lib/docker', state: 'image' },
  containerd: {
    socket: '/run/containerd/containerd.sock',
    folder: '/var/lib/containerd',
    state: 'io.containerd.metadata.v1.bolt',
  },
};

const object = (kind: string, name: string, fields: object) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name },
  ...fields,
});

const claim = (name: string, storageClassName: string) =>
  object('PersistentVolumeClaim', name, {
    spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });

/** A pod that mounts each volume at `/v/<name>`. */
function pod(name: string, sources: Record<string, object>, script = '', mount = {}) {
  const volumes = Object.entries(sources).map(([name, source]) => ({ name, ...source }));
  const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/v/${name}`, ...mount }));
  const command = ['sh', '-c', `${script}\nexec sleep 3600`];
  const containers = [{ name: 'c', image: TEST_IMAGE, command, volumeMounts }];
  const spec = { automountServiceAccountToken: false, terminationGracePeriodSeconds: 1, volumes, containers };
  return object('Pod', name, { spec });
}

const hostPaths = (paths: Record<string, string>) =>
  Object.fromEntries(Object.entries(paths).map(([name, path]) => [name, { hostPath: { path } }]));

const ANY_NODE = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] };

const OBJECTS = [
  object('ConfigMap', 'settings', { data: { a: 'one' } }),
  object('Secret', 'login', { stringData: { a: 'two' } }),
  object('PersistentVolume', 'disk', {
    spec: {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'manual',
      local: { path: '/mnt/disk' },
      nodeAffinity: { required: { nodeSelectorTerms: [ANY_NODE] } },
    },
  }),
  claim('local', 'manual'),
  claim('rows', 'standard'),
  pod('app', VOLUMES, 'for v in scratch memory local; do echo $v > /v/$v/a; done'),
  pod('db', { rows: { persistentVolumeClaim: { claimName: 'rows' } } }, 'echo row >> /v/rows/a'),
];

export function testLayout(driver: string, runtime: keyof typeof RUNTIMES): void {
  const lab = new TestLab(`lay-${driver[0]}${runtime[0]}`);
  lab.kubectlPath = kubectl ?? 'kubectl';

  const onNode = async (script: string) =>
    (await lab.ok(['shell', 'node-1', '--', 'sh', '-c', script])).trim();
  const inPod = async (name: string, script: string) =>
    (await lab.kubectlOk(['exec', name, '--', 'sh', '-c', script])).trim();
  const uidOf = (name: string) => lab.kubectlOk(['get', 'pod', name, '-o', 'jsonpath={.metadata.uid}']);
  const create = (...items: object[]) =>
    lab.kubectlOk(['create', '-f', '-'], {
      input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    });
  const ready = (...names: string[]) =>
    lab.kubectlOk(['wait', '--for=condition=Ready', `--timeout=${WAIT_MS}ms`, 'pod', ...names], SLOW);

  before(async () => {
    const small = ['--nodes=1', '--etcd=1', '--apiservers=1', '--timings=kubernetes'];
    await lab.ok(['up', '--driver', driver, '--runtime', runtime, ...small], SLOW);
    await writeTestImage(join(lab.home, 'web.tar'), busybox ?? '');
    await lab.ok(['load', join(lab.home, 'web.tar')], SLOW);
    await onNode('mkdir -p -m 755 /mnt/disk; ln -s /var/lib/docker /mnt/link');

    // The agent starts first, so it only sees the other pods' volumes if their mounts propagate.
    const propagation = { mountPropagation: 'HostToContainer' };
    await create(pod('agent', hostPaths({ pods: '/var/lib/kubelet/pods' }), '', propagation));
    await ready('agent');
    await create(...OBJECTS);
    await ready('app', 'db');
  });
  after(() => lab.remove());

  async function checkVolumes(rows: string): Promise<void> {
    const list = `cd /v/pods/${await uidOf('app')}/volumes && for v in */*; do
      medium=disk; [ "$(stat -f -c %T $v)" != tmpfs ] || medium=tmpfs
      test -s $v/a && echo $v $(stat -c %a $v) $medium; done`;
    assert.deepEqual((await inPod('agent', list)).split('\n'), UPSTREAM);

    const volume = await lab.kubectlOk(['get', 'pvc', 'rows', '-o', 'jsonpath={.spec.volumeName}']);
    const file = `/v/pods/${await uidOf('db')}/volumes/kubernetes.io~csi/${volume}/mount/a`;
    assert.equal(await inPod('agent', `cat ${file}`), rows);
  }

  test("a backup agent finds each pod's volumes under upstream's names", async () => {
    await eventually('the volumes', () => checkVolumes('row').then(() => true), WAIT_MS, 1000);

    const onThisNode = ['get', 'pods', '-A', '--field-selector=spec.nodeName=node-1'];
    const folders = (await inPod('agent', 'ls /v/pods')).split('\n');
    for (const { metadata } of (await lab.json<{ items: Pod[] }>(onThisNode)).items) {
      const id = metadata.annotations?.['kubernetes.io/config.mirror'] ?? metadata.uid;
      assert.ok(folders.includes(id), `${metadata.name} has no folder`);
    }
  });

  test("the first pod that mounts a container's log file can read it", async () => {
    await create(pod('writer', {}, 'echo hello'));
    await ready('writer');
    const id = await lab.kubectlOk(['get', 'pod', 'writer', '-o', 'jsonpath={..containerID}']);
    const path = `/var/log/containers/writer_default_c-${id.split('//')[1]}.log`;

    await create(pod('reader', { log: { hostPath: { path, type: 'FileOrCreate' } } }));
    await ready('reader');
    await eventually('the log line', () => inPod('reader', 'grep hello /v/log'), WAIT_MS, 1000);
    await lab.kubectlOk(['delete', 'pod', 'writer', 'reader'], SLOW);
  });

  test("the node's processes have the names of their programs", async () => {
    const names = (await onNode('cat /proc/[0-9]*/comm || true')).split('\n');
    assert.ok(names.includes('kubelet') && !names.includes('node-MainThread'), names.join());
  });

  test("HOSTPATH-1 a pod can mount its node's runtime, and no path leads to the host's engine", async () => {
    const { socket, folder, state } = RUNTIMES[runtime];
    const paths = {
      socket,
      folder,
      run: '/var/run',
      root: '/',
      link: '/mnt/link',
      docker: '/var/lib/docker',
    };
    await create(pod('monitor', hostPaths({ ...paths, init: '/proc/1/root/var/lib/docker' })));
    await ready('monitor');

    const identity = (path: string) => `stat -L -c %d:%i ${path}`;
    const sockets = `/v/socket /v/run/${socket.replace(/.*run\//, '')}`;
    assert.equal(await inPod('monitor', identity(sockets)), await onNode(identity(`${socket} ${socket}`)));
    await inPod('monitor', `test -S /v/socket && test -d /v/folder/${state}`);

    // On `netns`, the node's own folder covers the host's.
    const data = driver === 'netns' ? join(lab.folder, 'data/node-1') : '/var/lib/kubelab';
    const own = await onNode(identity(`${data}/docker`));
    for (const path of ['/v/docker', '/v/link', '/v/init', '/v/root/var/lib/docker'])
      assert.equal(await inPod('monitor', identity(path)), own, path);
    if (runtime !== 'docker') await inPod('monitor', 'test ! -e /v/run/docker.sock');
    await lab.kubectlOk(['delete', 'pod', 'monitor'], SLOW);
  });

  test('the volumes are back after the node is killed and started', async () => {
    await lab.ok(['kill', 'node-1']);
    await lab.ok(['start', 'node-1'], SLOW);
    await eventually('the volumes', () => checkVolumes('row\nrow').then(() => true), WAIT_MS, 1000);
  });

  test('a deleted pod leaves no folder or mount behind, and its claims keep their data', async () => {
    const uids = [await uidOf('app'), await uidOf('db')];
    await lab.kubectlOk(['delete', 'pod', 'app', 'db'], SLOW);

    const isGone = async () => {
      const left = await onNode('ls /var/lib/kubelet/pods; cat /proc/self/mountinfo');
      return uids.every((uid) => !left.includes(uid));
    };
    await eventually('the folders are removed', isGone, WAIT_MS, 1000);
    assert.equal(await onNode('cat /mnt/disk/a /var/lib/kubelab-volumes/node/*/a'), 'local\nrow\nrow');
  });
}
