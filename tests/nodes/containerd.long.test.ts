import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { installedKubectls, TestLab } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

// Some containers exit on purpose, and one pod may be unable to start.
expectWarnings(FAILING_PODS);

/** Tests the features that a node provides to its pods, using kubectl and nodes that run containerd. */
const kubectls = installedKubectls(['1.33']);
const busybox = findBusybox();

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'needs root for network namespaces';
  if (kubectls.size === 0) return 'no kubectl is installed';
  if (busybox === undefined) return 'no static busybox is installed';
  const folders = ['/usr/sbin', '/usr/bin', '/usr/local/bin'];
  const missing = ['dockerd', 'containerd', 'ctr'].find(
    (tool) => !folders.some((at) => existsSync(join(at, tool))),
  );
  return missing === undefined ? false : `${missing} is not installed`;
}

const pod = (name: string, container: object, spec: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { ...spec, containers: [{ name: 'c', image: TEST_IMAGE, ...container }] },
});

const PODS = [
  pod('web', { resources: { requests: { cpu: '100m' }, limits: { cpu: '1', memory: '64Mi' } } }),
  pod('admin', { command: ['sleep', '1000'], securityContext: { privileged: true } }),
  pod('capable', {
    command: ['sleep', '1000'],
    securityContext: { capabilities: { add: ['IPC_LOCK', 'SYS_TIME'], drop: ['ALL'] } },
  }),
  pod('crash', { command: ['sh', '-c', 'echo run; exit 3'] }),
  // Only the pod has a memory limit, and the container has none.
  pod(
    'hog',
    { command: ['sh', '-c', 'x=a; while true; do x=$x$x; done'] },
    { restartPolicy: 'Never', resources: { limits: { cpu: '1', memory: '32Mi' } } },
  ),
  pod(
    'writer',
    {
      command: ['sh', '-c', 'dd if=/dev/zero of=/d/f bs=1M count=20; sleep 1000'],
      volumeMounts: [{ name: 'd', mountPath: '/d' }],
    },
    { volumes: [{ name: 'd', emptyDir: { sizeLimit: '10Mi' } }] },
  ),
  pod(
    'collector',
    {
      command: ['sleep', '1000'],
      volumeMounts: [
        { name: 'logs', mountPath: '/logs' },
        { name: 'manifests', mountPath: '/manifests' },
        { name: 'machine', mountPath: '/machine' },
      ],
    },
    {
      volumes: [
        { name: 'logs', hostPath: { path: '/var/log' } },
        { name: 'manifests', hostPath: { path: '/etc/kubernetes/manifests' } },
        { name: 'machine', hostPath: { path: '/' } },
      ],
    },
  ),
];

suite('pods on containerd', { skip: unavailable(), timeout: 600_000 }, () => {
  const lab = new TestLab('nodes');
  lab.kubectlPath = [...kubectls.values()].at(-1) ?? 'kubectl';
  const read = (path: string, name: string) => lab.kubectlOk(['get', 'pod', name, '-o', `jsonpath=${path}`]);

  before(async () => {
    const few = ['--etcd', '1', '--apiservers', '1', '--nodes', '1'];
    const reserved = ['--kubelet-arg', 'system-reserved=cpu=200m,memory=256Mi'];
    const how = ['--driver', 'netns', '--yes', ...reserved];
    await lab.ok(['up', ...how, ...few], { timeoutMs: 240_000 });
    const archive = join(lab.home, 'web.tar');
    await writeTestImage(archive, busybox ?? '');
    await lab.ok(['load', archive]);
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: PODS });
    await lab.kubectlOk(['apply', '-f', '-'], { input });
    await lab.kubectlOk([
      'wait',
      '--for=condition=Ready',
      'pod/web',
      'pod/admin',
      'pod/capable',
      'pod/collector',
      '--timeout=120s',
    ]);
  });
  after(() => lab.remove());

  test('pods are in the cgroup of their QoS class, and cannot use reserved resources', async () => {
    assert.match(
      await lab.kubectlOk(['exec', 'web', '--', 'cat', '/proc/1/cgroup']),
      /kubepods\/burstable\/pod/,
    );
    const path = 'jsonpath={.status.allocatable.cpu}';
    assert.equal(await lab.kubectlOk(['get', 'node', 'node-1', '-o', path]), '3800m');
  });

  test("a pod that mounts the node's root folder cannot find any of the lab's keys", async () => {
    const find = [
      'find',
      `/machine${lab.home}`,
      '-name',
      '*.key',
      '-o',
      '-name',
      'kubeconfig',
      '-o',
      '-name',
      '*.conf',
    ];
    assert.equal(await lab.kubectlOk(['exec', 'collector', '--', ...find]), '');
  });

  test("a pod that mounts the node's root folder cannot read the user's files", async () => {
    const planted = join(lab.home, 'id_planted');
    writeFileSync(planted, 'planted');

    for (const path of [planted, import.meta.filename]) {
      const { stderr } = await lab.kubectl(['exec', 'collector', '--', 'cat', `/machine${path}`]);
      assert.match(stderr, /No such file/);
    }
  });

  test('files that a pod or a shell writes stay on the node, and do not appear on the host', async () => {
    const file = join(lab.home, 'written');
    await lab.kubectlOk(['exec', 'collector', '--', 'sh', '-c', `echo pod > /machine${file}`]);
    assert.equal(
      await lab.ok(['shell', 'node-1', '--', 'sh', '-c', `echo shell >> ${file}; cat ${file}`]),
      'pod\nshell\n',
    );
    assert.equal(existsSync(file), false);
  });

  test('the nodes run containerd by default', async () => {
    const version = '{.items[0].status.nodeInfo.containerRuntimeVersion}';
    assert.match(await lab.kubectlOk(['get', 'nodes', '-o', `jsonpath=${version}`]), /^containerd:\/\//);
  });

  test('kubectl exec forwards stdin, stdout and the exit code', async () => {
    const { code, stdout } = await lab.kubectl(['exec', '-i', 'web', '--', 'sh', '-c', 'cat; exit 7'], {
      input: 'in',
    });
    assert.deepEqual([code, stdout], [7, 'in']);
  });

  test('the standard docker client lists and enters containers, and copies their files', async () => {
    const docker = (...words: string[]) => lab.kubelab(['docker', 'node-1', '--', ...words], { input: 'in' });
    const { stdout: names } = await docker('ps', '--filter', 'name=k8s_c_web_', '--format', '{{.Names}}');
    assert.match(names, /^k8s_c_web_default_[0-9a-f-]{36}_0\n$/);
    const name = names.trim();
    const shown = await docker('inspect', '--format', '{{.State.Status}} {{.Config.Image}}', name);
    assert.equal(shown.stdout, `running ${TEST_IMAGE}\n`);
    const words = [
      '-i',
      '--user',
      '12',
      '--env',
      'A=b',
      name,
      'sh',
      '-c',
      'cat; id -u; echo $A $HOSTNAME; exit 7',
    ];
    const { code, stdout } = await docker('exec', ...words);
    assert.deepEqual([code, stdout], [7, 'in12\nb web\n']);
    const archive = await docker('cp', `${name}:/www/index.html`, '-');
    assert.match(archive.stdout, /^index\.html\0/);
    assert.match((await docker('run', TEST_IMAGE)).stderr, /use "kubectl run"/);
  });

  test('a privileged container may mount file systems', async () => {
    const mount = (name: string) => lab.kubectl(['exec', name, '--', 'mount', '-t', 'tmpfs', 'none', '/tmp']);
    assert.deepEqual([(await mount('admin')).code === 0, (await mount('web')).code === 0], [true, false]);
  });

  test('no container gets SYS_TIME, and a pod that requests it gets a warning event', async () => {
    const maskOf = async (name: string) => {
      const status = await lab.kubectlOk(['exec', name, '--', 'cat', '/proc/self/status']);
      return BigInt(`0x${/CapBnd:\s*(\w+)/.exec(status)?.[1]}`);
    };
    const [ipcLock, sysTime] = [1n << 14n, 1n << 25n];
    assert.equal(await maskOf('capable'), ipcLock);
    assert.equal((await maskOf('admin')) & (ipcLock | sysTime), ipcLock);
    const events = await lab.kubectlOk(['get', 'events', '--field-selector=reason=CapabilitiesNotGranted']);
    assert.match(events, /Warning .*pod\/capable .*: SYS_TIME\. .* clock$/m);
  });

  test('an attached container receives EOF on stdin', async () => {
    const words = ['run', 'reader', '-i', '--rm', '--restart=Never', '--quiet', `--image=${TEST_IMAGE}`];
    const { stdout } = await lab.kubectl([...words, '--', 'sh', '-c', 'sleep 2; cat; echo end'], {
      input: 'in\n',
    });
    assert.equal(stdout, 'in\nend\n');
  });

  test('a command that exits before kubectl attaches still prints its output exactly once', async () => {
    const words = ['run', 'hello', '-i', '--rm', '--restart=Never', '--quiet', `--image=${TEST_IMAGE}`];
    const { code, stdout } = await lab.kubectl([...words, '--', 'sh', '-c', 'echo hello; exit 3'], {
      input: '',
    });
    assert.deepEqual([code, stdout], [3, 'hello\n']);
  });

  test("an in-place pod resize changes a container's CPU limit without restarting it", async () => {
    const resources = { requests: { cpu: '200m' }, limits: { cpu: '2', memory: '96Mi' } };
    const patch = JSON.stringify({ spec: { containers: [{ name: 'c', resources }] } });
    await lab.kubectlOk(['patch', 'pod', 'web', '--subresource=resize', '-p', patch]);
    await eventually(
      'the new limit',
      async () => (await read('{.status.containerStatuses[0].resources.limits.cpu}', 'web')) === '2',
      30_000,
    );
    assert.equal(await read('{.status.containerStatuses[0].restartCount}', 'web'), '0');
  });

  test('the kernel enforces pod-level limits', async () => {
    const reason = () => read('{.status.containerStatuses[0].state.terminated.reason}', 'hog');
    await eventually('it is killed', async () => (await reason()) === 'OOMKilled', 60_000);
  });

  test("an ephemeral container from kubectl debug --target sees the target container's processes", async () => {
    const words = ['debug', 'web', '--image', TEST_IMAGE, '--target=c', '-c', 'look', '--', 'ps'];
    await lab.kubectlOk(words);
    const shown = async () => (await lab.kubectl(['logs', 'web', '-c', 'look'])).stdout;
    await eventually('the processes', async () => (await shown()).includes('httpd'), 60_000);
  });

  test("kubectl logs --previous works, and a log collector pod can read the node's container log files", async () => {
    await eventually(
      'a second run',
      async () => Number(await read('{.status.containerStatuses[0].restartCount}', 'crash')) > 0,
      60_000,
    );
    assert.equal(await lab.kubectlOk(['logs', 'crash', '--previous']), 'run\n');
    const look = [
      'exec',
      'collector',
      '--',
      'sh',
      '-c',
      'cat /logs/pods/default_crash_*/c/*.log; ls /logs/containers',
    ];
    await eventually(
      'the files',
      async () => {
        const { stdout } = await lab.kubectl(look);
        return / stdout F run\n/.test(stdout) && /crash_default_c-[0-9a-f]+\.log/.test(stdout);
      },
      60_000,
    );
  });

  test("a pod that exceeds its volume's size limit is evicted", async () => {
    await eventually(
      'the eviction',
      async () => (await read('{.status.reason}', 'writer')) === 'Evicted',
      90_000,
    );
    assert.match(await read('{.status.message}', 'writer'), /EmptyDir volume "d" exceeds the limit "10Mi"/);
  });

  test('a manifest in the node’s folder runs as a static pod, which stops when the file is removed', async () => {
    // This runs inside the node, where users would edit the file.
    const inNode = (script: string, input = '') =>
      lab.kubectlOk(['exec', '-i', 'collector', '--', 'sh', '-c', script], { input });
    await inNode('cat > /manifests/own.yaml', JSON.stringify(pod('own', {})));
    await eventually(
      'it runs',
      async () =>
        (await lab.kubectl(['get', 'pod', 'own-node-1', '-o', 'jsonpath={.status.phase}'])).stdout ===
        'Running',
      60_000,
    );
    await inNode('rm /manifests/own.yaml');
    await eventually(
      'it is gone',
      async () => (await lab.kubectl(['get', 'pod', 'own-node-1'])).code !== 0,
      60_000,
    );
  });

  test('logs --all includes the output of a pod that has been deleted', async () => {
    const talk = ['sh', '-c', 'echo "before it went"; sleep 1000'];
    await lab.kubectlOk(['run', 'gone', `--image=${TEST_IMAGE}`, '--command', '--', ...talk]);
    await lab.kubectlOk(['wait', '--for=condition=Ready', 'pod/gone', '--timeout=60s']);
    await lab.kubectlOk(['delete', 'pod', 'gone', '--grace-period=1']);
    const log = await lab.ok(['logs', '--all', '-l', 'run=gone', '--since', '10m']);
    assert.match(log, /^\S+Z default\/gone gone before it went\n$/);
  });

  test('a pod with hostUsers: false starts if the node reports user namespaces, and otherwise gets an event', async () => {
    const input = JSON.stringify(pod('remapped', {}, { hostUsers: false }));
    await lab.kubectlOk(['apply', '-f', '-'], { input });
    const feature = '-o=jsonpath={.status.runtimeHandlers[0].features.userNamespaces}';
    const expected = {
      true: 'Container started',
      false: 'does not support user namespaces. Remove hostUsers',
    };
    const isSupported = (await lab.kubectlOk(['get', 'node/node-1', feature])) as keyof typeof expected;
    const events = () => lab.kubectlOk(['get', 'events', '--field-selector=involvedObject.name=remapped']);
    await eventually('the event', async () => (await events()).includes(expected[isSupported]), 60_000);
  });

  test('kubelab stop on a node first terminates its pods, which become Failed with reason Terminated', async () => {
    await lab.ok(['stop', 'node-1']);
    assert.equal(await read('{.status.phase} {.status.reason}', 'web'), 'Failed Terminated');
  });
});
