/** netns labs on containerd 2, which `scripts/install-containerd.sh` installs. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import type { Node, Pod } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { tryNode } from '@kubelab/lab/netns';
import { bundleMembers } from '@kubelab/lab/processes';
import { execute, must, ownName, ROOT, TestLab } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { findBusybox } from '../support/test-image.ts';

// One pod lacks the credentials for its image.
expectWarnings(FAILING_PODS);

const PROGRAMS = join(ROOT, '.cache/containerd/bin');
const env = { PATH: `${PROGRAMS}:${process.env.PATH}` };
const KUBELAB = join(ROOT, 'kubelab');
const SUPPORT = join(ROOT, 'tests/support');
const REGISTRY = [process.execPath, join(SUPPORT, 'loopback-registry.ts')];
const [PUBLIC, PRIVATE] = ['127.0.0.1:5001/web:gzip', '127.0.0.1:5002/web:zstd'];
const SMALL = ['--driver=netns', '--nodes=1', '--etcd=1', '--apiservers=1', '--timings=kubernetes'];
/** The registry runs on the node, which sees its program only through this mount. */
const WITH_SUPPORT = {
  apiVersion: 'kind.x-k8s.io/v1alpha4',
  kind: 'Cluster',
  nodes: [{ extraMounts: [{ hostPath: SUPPORT, containerPath: SUPPORT, readOnly: true }] }],
};
const WAIT_MS = 120_000;

const machine = await tryNode();
const skip =
  (!machine.ok && machine.why) ||
  (machine.gaps?.length !== 0 && 'this machine is restricted itself') ||
  (findBusybox() === undefined && 'no static busybox is installed') ||
  (!existsSync(join(PROGRAMS, 'containerd')) && 'containerd 2 is missing: run scripts/install-containerd.sh');

suite('a lab on containerd 2', { timeout: 900_000, skip }, () => {
  const lab = new TestLab('ctd2');
  let registry: ChildProcess | undefined;
  let requests = '';

  const create = (object: object) => lab.kubectlOk(['create', '-f', '-'], { input: JSON.stringify(object) });
  const createPod = (name: string, container: object, spec: object = {}) =>
    create({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name },
      spec: {
        containers: [{ name: 'web', image: PUBLIC, ...container }],
        terminationGracePeriodSeconds: 1,
        ...spec,
      },
    });
  /** Waits until the pod's container is running or is waiting for this reason, and returns its status. */
  const statusOf = (name: string, reason?: string) =>
    eventually(
      `${name} is ${reason ?? 'running'}`,
      async () => {
        const status = (await lab.json<Pod>(['get', 'pod', name])).status?.containerStatuses?.[0];
        const { running, waiting } = status?.state ?? {};
        return (reason === undefined ? running !== undefined : waiting?.reason === reason)
          ? status
          : undefined;
      },
      WAIT_MS,
    );
  const inPod = async (name: string, script: string) =>
    (await lab.kubectlOk(['exec', name, '--', 'sh', '-c', script])).trim();

  before(async () => {
    const patch = `[plugins."io.containerd.grpc.v1.cri".registry]
      config_path = "/etc/containerd/certs.d"
      mirrors."mirrored.test".endpoint = ["http://127.0.0.1:5001/v2/cache"]`;
    const config = join(lab.home, 'kind.json');
    writeFileSync(config, JSON.stringify({ ...WITH_SUPPORT, containerdConfigPatches: [patch] }));
    await lab.ok(['up', ...SMALL, `--config=${config}`], { env, timeoutMs: 400_000 });
    registry = spawn(KUBELAB, ['shell', `--name=${lab.name}`, 'node-1', '--', ...REGISTRY], {
      env: { ...process.env, KUBELAB_HOME: lab.home },
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    registry.stdout?.setEncoding('utf8').on('data', (text: string) => (requests += text));
    await eventually('the registry is listening', () => requests.includes('listening'), WAIT_MS);
  });
  after(async () => {
    registry?.stdin?.end();
    await lab.remove();
  });

  test('the node reports its runtime handlers and their features', async () => {
    const { status } = await lab.json<Node>(['get', 'node/node-1']);
    assert.match(status?.nodeInfo?.containerRuntimeVersion ?? '', /^containerd:\/\/2\./);
    assert.deepEqual(status?.features, { supplementalGroupsPolicy: true });
    const features = { recursiveReadOnlyMounts: true, userNamespaces: true };
    assert.deepEqual(
      status?.runtimeHandlers,
      ['', 'runc', 'test-handler'].map((name) => ({ name, features })),
    );
  });

  test("a mirror's path is kept, and the mirror is used although config_path names another folder", async () => {
    await createPod('mirrored', { image: 'mirrored.test/team/web:gzip' });
    await statusOf('mirrored');
    assert.match(requests, /^\/v2\/cache\/team\/web\/manifests\/gzip/m);
  });

  test('a private image that is on the node still needs credentials', async () => {
    const login = ['--docker-server=127.0.0.1:5002', '--docker-username=ada', '--docker-password=s3cret'];
    await lab.kubectlOk(['create', 'secret', 'docker-registry', 'login', ...login]);
    const imagePullSecrets = [{ name: 'login' }];
    await createPod('first', { image: PRIVATE }, { imagePullSecrets });
    await statusOf('first');
    await createPod('second', { image: PRIVATE, imagePullPolicy: 'Never' }, { imagePullSecrets });
    await createPod('stranger', { image: PRIVATE });
    await statusOf('second');
    await statusOf('stranger', 'ImagePullBackOff');
  });

  test('a container gets a variable from the file that an init container wrote', async () => {
    const volumeMounts = [{ name: 'settings', mountPath: '/settings' }];
    const command = ['sh', '-c', `echo "COLOR='dark blue'" >/settings/env`];
    const fileKeyRef = { volumeName: 'settings', path: 'env', key: 'COLOR' };
    await createPod(
      'configured',
      { env: [{ name: 'PAINT', valueFrom: { fileKeyRef } }] },
      {
        initContainers: [{ name: 'write', image: PUBLIC, command, volumeMounts }],
        volumes: [{ name: 'settings', emptyDir: {} }],
      },
    );
    await statusOf('configured');
    assert.equal(await inPod('configured', 'echo $PAINT'), 'dark blue');
  });

  test('a pod with hostUsers: false has its own IDs, owns its volumes, and is reachable', async () => {
    await create({
      apiVersion: 'node.k8s.io/v1',
      kind: 'RuntimeClass',
      metadata: { name: 'other' },
      handler: 'test-handler',
    });
    const container = {
      volumeMounts: [{ name: 'data', mountPath: '/data' }],
      securityContext: { procMount: 'Unmasked' },
    };
    const spec = { hostUsers: false, volumes: [{ name: 'data', emptyDir: {} }] };
    await createPod('mapped-1', container, spec);
    await statusOf('mapped-1');
    await createPod('mapped-2', container, { ...spec, runtimeClassName: 'other' });
    await statusOf('mapped-2');
    const script =
      'echo $(cat /proc/self/uid_map); touch /data/file /file; stat -c %u /data/file /bin/busybox /etc/hosts';
    assert.equal(await inPod('mapped-1', script), '0 65536 65536\n0\n0\n0');
    assert.equal(await inPod('mapped-2', script), '0 131072 65536\n0\n0\n0');
    const page = ['get', '--raw', '/api/v1/namespaces/default/pods/mapped-1:8080/proxy/'];
    assert.equal(await lab.kubectlOk(page), 'kubelab\n');
  });

  test("Strict leaves out the image's groups, and the status shows the user", async () => {
    for (const [supplementalGroupsPolicy, supplementalGroups] of [
      ['Merge', [3000, 4000, 5000]],
      ['Strict', [3000, 4000]],
    ] as const) {
      const name = supplementalGroupsPolicy.toLowerCase();
      const securityContext = {
        runAsUser: 4321,
        runAsGroup: 3000,
        supplementalGroups: [4000],
        supplementalGroupsPolicy,
      };
      await createPod(name, {}, { securityContext });
      assert.deepEqual((await statusOf(name)).user, { linux: { uid: 4321, gid: 3000, supplementalGroups } });
      assert.equal(await inPod(name, 'id -G'), supplementalGroups.join(' '));
    }
  });

  test('recursiveReadOnly also protects the mounts below a volume', async () => {
    await lab.ok([
      'shell',
      'node-1',
      '--',
      'sh',
      '-c',
      'mkdir -p /run/tree/below && mount -t tmpfs none /run/tree/below',
    ]);
    const modes = ['Disabled', 'IfPossible', 'Enabled'];
    const volumeMounts = modes.map((mode) => ({
      name: 'tree',
      mountPath: `/${mode}`,
      readOnly: true,
      recursiveReadOnly: mode,
    }));
    await createPod(
      'reader',
      { volumeMounts },
      { volumes: [{ name: 'tree', hostPath: { path: '/run/tree' } }] },
    );
    const reported = (await statusOf('reader')).volumeMounts
      ?.slice(0, 3)
      .map(({ recursiveReadOnly }) => recursiveReadOnly);
    assert.deepEqual(reported, ['Disabled', 'Enabled', 'Enabled']);
    const script = `for mode in ${modes.join(' ')}; do if touch /$mode/below/file; then echo $mode; fi; done`;
    assert.equal(await inPod('reader', script), 'Disabled');
  });
});

const hasUnified =
  existsSync('/proc/self/mounts') && readFileSync('/proc/self/mounts', 'utf8').includes(' cgroup2 ');

test('containerd 2 pulls from a registry in a sandbox whose root is an overlay', {
  skip: skip || (!hasUnified && 'needs a cgroup v2 hierarchy'),
}, async (t) => {
  await bundleMembers();
  const folder = mkdtempSync('/var/tmp/kubelab-test-');
  t.after(() => rmSync(folder, { recursive: true }));
  const script = `set -e
    kubelab=$1 name=$2; shift 2
    cd "$HOME"
    trap '"$kubelab" down --name "$name" >&2' EXIT
    echo '${JSON.stringify(WITH_SUPPORT)}' >kind.json
    "$kubelab" up --name "$name" ${SMALL.join(' ')} --config=kind.json >&2
    export KUBECONFIG="$HOME/.kubelab/$name/kubeconfig"
    sleep 300 | "$kubelab" shell --name "$name" node-1 -- "$@" >requests &
    timeout 60 sh -c 'until grep -q listening requests; do sleep 0.2; done'
    kubectl run web --image=${PUBLIC} >&2
    kubectl wait --for=condition=Ready pod/web --timeout=90s >&2 || kubectl get events >&2
    kubectl get node node-1 -o 'jsonpath={.status.nodeInfo.containerRuntimeVersion}{"\\n"}'
    grep -h ' snapshotter =' ".kubelab/$name/data/node-1/containerd/config.toml"
    kubectl exec web -- cat /www/index.html`;
  const sandbox = [join(ROOT, 'tests/support/sandbox.sh'), folder, 'overlay-root'];
  const outcome = await execute(
    'sh',
    [...sandbox, 'sh', '-c', script, 'sh', KUBELAB, ownName('ctd2box'), ...REGISTRY],
    {
      env,
      timeoutMs: 500_000,
    },
  );
  assert.match(must('the sandbox', outcome), /^containerd:\/\/2\..*\n *snapshotter = "native"\nkubelab\n$/);
});
