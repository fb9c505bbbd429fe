import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { installedKubectls, TestLab } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';
import { checkChangedNode } from './changed-node.ts';

// Some containers exit on purpose, and one kubelet waits for its Node object.
expectWarnings(FAILING_PODS, /Unable to register node/);

/**
 * Tests the node and pod features that tutorials use, with every installed kubectl, in a lab created from a
 * configuration file.
 */
const kubectls = installedKubectls(['1.20', '1.27', '1.33']);
const busybox = findBusybox();
const WAIT_MS = 240_000;

const LAB = `
driver: netns
etcd: 1
apiservers: 1
nodes:
  - labels: {zone: a}
    mounts: [{hostPath: ./data, containerPath: /lesson, readOnly: true}]
    ports: [{hostPort: 0, containerPort: 30080}]
  - kubeletExtraArgs:
      max-pods: 6
      node-labels: disk=ssd
      register-with-taints: dedicated=db:NoSchedule
      manifest-url: http://127.0.0.1:8099/pod.json
      http-check-frequency: 1s
  - kubeletExtraArgs: {register-node: false}
`;

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'nodes in namespaces need root';
  if (kubectls.size === 0) return 'no kubectl is installed';
  return busybox === undefined ? 'no static busybox is installed' : false;
}

const pod = (name: string, spec: object) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { terminationGracePeriodSeconds: 1, ...spec },
});
const container = (name: string, more: object = {}) => ({ name, image: TEST_IMAGE, ...more });
const sleeps = { command: ['sleep', '10000'] };

const PODS = [
  pod('web', { containers: [container('c')] }),
  pod('shared', {
    shareProcessNamespace: true,
    containers: [container('server'), container('looker', sleeps)],
  }),
  pod('files', {
    containers: [container('c', { ...sleeps, volumeMounts: [{ name: 'image', mountPath: '/other' }] })],
    volumes: [{ name: 'image', image: { reference: TEST_IMAGE } }],
  }),
  pod('rules', {
    restartPolicy: 'Never',
    containers: [
      container('c', {
        command: ['sh', '-c', 'test -e /state/seen && exit 0; touch /state/seen; exit 42'],
        restartPolicy: 'Never',
        restartPolicyRules: [{ action: 'Restart', exitCodes: { operator: 'In', values: [42] } }],
        volumeMounts: [{ name: 'state', mountPath: '/state' }],
      }),
    ],
    volumes: [{ name: 'state', emptyDir: {} }],
  }),
];

suite('node features that tutorials use', { skip: unavailable(), timeout: 1_800_000 }, () => {
  const lab = new TestLab('lessons');
  const read = (path: string, name: string) => lab.kubectlOk(['get', 'pod', name, '-o', `jsonpath=${path}`]);
  const inPod = (name: string, ...words: string[]) => lab.kubectlOk(['exec', name, ...words]);
  const isReady = (...names: string[]) =>
    lab.kubectlOk(
      ['wait', '--for=condition=Ready', ...names.map((name) => `pod/${name}`), `--timeout=${WAIT_MS}ms`],
      { timeoutMs: WAIT_MS + 10_000 },
    );

  before(async () => {
    lab.kubectlPath = [...kubectls.values()].at(-1) ?? 'kubectl';
    await mkdir(join(lab.home, 'data'));
    await writeFile(join(lab.home, 'data/page'), 'from the machine\n');
    await writeFile(join(lab.home, 'lab.yaml'), LAB);
    await lab.ok(['up', '--yes', '--config', join(lab.home, 'lab.yaml')], { timeoutMs: 500_000 });
    const archive = join(lab.home, 'web.tar');
    await writeTestImage(archive, busybox ?? '');
    await lab.ok(['load', archive], { timeoutMs: WAIT_MS });
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: PODS });
    await lab.kubectlOk(['apply', '-f', '-'], { input });
    await isReady('web', 'shared', 'files');
  });
  after(() => lab.remove());

  test("node labels and host folder mounts from the lab's config file are applied, and an unknown key is rejected", async () => {
    assert.match(await lab.kubectlOk(['get', 'nodes', '-l', 'zone=a', '-o', 'name']), /node-1/);
    assert.equal(await lab.ok(['shell', 'node-1', '--', 'cat', '/lesson/page']), 'from the machine\n');
    await writeFile(join(lab.home, 'wrong.yaml'), 'driver: netns\nnods: 3\n');
    const { code, stderr } = await lab.kubelab(['up', '--config', join(lab.home, 'wrong.yaml')]);
    assert.equal(code, 2);
    assert.match(stderr, /nods/);
  });

  test('kubelets apply the configured pod limit, labels, taints and static pod URL', async () => {
    const path = '{.status.allocatable.pods} {.metadata.labels.disk} {.spec.taints[0].key}';
    assert.equal(await lab.kubectlOk(['get', 'node', 'node-2', '-o', `jsonpath=${path}`]), '6 ssd dedicated');
    const onNode = { nodeName: 'node-2', tolerations: [{ operator: 'Exists' }] };
    const manifest = JSON.stringify(pod('from-url', { containers: [container('c')] }));
    const serve = `echo '${manifest}' > /tmp/pod.json; httpd -f -p 8099 -h /tmp`;
    const large = { requests: { cpu: '64' } };
    const items = [
      pod('server', {
        ...onNode,
        hostNetwork: true,
        containers: [container('c', { command: ['sh', '-c', serve] })],
      }),
      pod('too-large', { ...onNode, containers: [container('c', { resources: large })] }),
    ];
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    await lab.kubectlOk(['apply', '-f', '-'], { input });
    await eventually(
      'the pod of the manifest runs',
      async () => (await lab.kubectl(['get', 'pod', 'from-url-node-2'])).stdout.includes('Running'),
      WAIT_MS,
      1000,
    );
    assert.match(await lab.kubectlOk(['get', 'pod', 'too-large']), /OutOfcpu/);
  });

  test('a kubelet that does not register itself waits for its Node object', async () => {
    assert.notEqual((await lab.kubectl(['get', 'node', 'node-3'])).code, 0);
    const node = {
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: 'node-3', labels: { made: 'by-hand' } },
    };
    const input = JSON.stringify({ ...node, spec: { unschedulable: true } });
    await lab.kubectlOk(['create', '-f', '-'], { input });
    const wait = ['wait', '--for=condition=Ready', 'node/node-3', `--timeout=${WAIT_MS}ms`];
    await lab.kubectlOk(wait, { timeoutMs: WAIT_MS + 10_000 });
    assert.match(await lab.kubectlOk(['get', 'nodes', '-l', 'made=by-hand']), /node-3/);
  });

  test('containers share a process namespace, mount images, and follow their own restart rules', async () => {
    assert.match(await inPod('shared', '-c', 'looker', '--', 'ps'), /httpd/);
    assert.match(await inPod('files', '--', 'ls', '/other/www'), /index\.html/);
    await eventually(
      'the second run succeeds',
      async () => (await read('{.status.phase}', 'rules')) === 'Succeeded',
      WAIT_MS,
    );
    assert.equal(await read('{.status.containerStatuses[0].restartCount}', 'rules'), '1');
  });

  for (const [version, path] of kubectls)
    test(`kubectl ${version}: "debug --copy-to" and "debug node/" both work`, async () => {
      lab.kubectlPath = path;
      const name = `copy-${version.replaceAll('.', '-')}`;
      const look = ['--image', TEST_IMAGE, '-c', 'look', '--', 'sleep', '10000'];
      await lab.kubectlOk(['debug', 'web', `--copy-to=${name}`, ...look]);
      await isReady(name);
      assert.equal((await read('{.spec.containers[*].name}', name)).split(' ').length, 2);
      // The node's file system is mounted at /host.
      await lab.kubectlOk(['debug', 'node/node-1', '--image', TEST_IMAGE, '--', 'cat', '/host/lesson/page']);
      const debuggers = async () =>
        (await lab.kubectlOk(['get', 'pods', '-o', 'name']))
          .split('\n')
          .filter((pod) => /node-debugger/.test(pod));
      await eventually(
        'it has read a file of the node',
        async () => {
          const logs = await Promise.all((await debuggers()).map((pod) => lab.kubectl(['logs', pod])));
          return logs.some(({ stdout }) => stdout === 'from the machine\n');
        },
        WAIT_MS,
        1000,
      );
      await lab.kubectlOk(['delete', '--grace-period=1', `pod/${name}`, ...(await debuggers())]);
    });

  test('a seccomp profile in the kubelet’s usual folder is applied', async () => {
    const folder = '/var/lib/kubelet/seccomp';
    const file = join(lab.home, 'no-folders.json');
    const syscalls = [{ names: ['mkdir', 'mkdirat'], action: 'SCMP_ACT_ERRNO' }];
    await writeFile(file, JSON.stringify({ defaultAction: 'SCMP_ACT_ALLOW', syscalls }));
    await lab.ok(['shell', 'node-1', '--', 'mkdir', '-p', folder]);
    await lab.ok(['cp', file, `node-1:${folder}/no-folders.json`]);
    const seccompProfile = { type: 'Localhost', localhostProfile: 'no-folders.json' };
    const confined = pod('confined', { securityContext: { seccompProfile }, containers: [container('c')] });
    await lab.kubectlOk(['apply', '-f', '-'], { input: JSON.stringify(confined) });
    await isReady('confined');
    const { stderr } = await lab.kubectl(['exec', 'confined', '--', 'mkdir', '/tmp/x']);
    assert.match(stderr, /Operation not permitted/);
  });

  test('a static pod that was copied to the node starts while there is no API server', async () => {
    const file = join(lab.home, 'own.yaml');
    await writeFile(file, JSON.stringify(pod('own', { containers: [container('c')] })));
    await lab.ok(['stop', 'apiserver-1']);
    await lab.ok(['cp', file, 'node-1:/etc/kubernetes/manifests/']);
    const running = () => lab.ok(['docker', 'node-1', '--', 'ps', '--format', '{{.Names}}']);
    await eventually('it runs', async () => (await running()).includes('k8s_c_own-node-1_'), WAIT_MS, 1000);
    await lab.ok(['start', 'apiserver-1'], { timeoutMs: WAIT_MS });
    const phase = () => lab.kubectl(['get', 'pod', 'own-node-1', '-o', 'jsonpath={.status.phase}']);
    await eventually('the API shows it', async () => (await phase()).stdout === 'Running', WAIT_MS, 1000);
    await lab.ok(['shell', 'node-1', '--', 'rm', '/etc/kubernetes/manifests/own.yaml']);
    await eventually(
      'the pod stops when its file is removed',
      async () => (await phase()).code !== 0,
      WAIT_MS,
      1000,
    );
  });

  test("a pod can pull and run an image that was pushed to the lab's registry", async () => {
    const { plan } = JSON.parse(readFileSync(join(lab.folder, 'lab.json'), 'utf8')) as {
      plan: { members: { kind: string; published: Record<string, number> }[] };
    };
    const port = plan.members.find(({ kind }) => kind === 'images')?.published['registry'];
    const name = `localhost:${port}/lesson:1`;
    const env = { DOCKER_CONFIG: join(lab.home, 'docker') };
    const docker = (...words: string[]) =>
      lab.ok(['docker', 'node-1', '--', ...words], { env, timeoutMs: WAIT_MS });
    await docker('tag', TEST_IMAGE, name);
    await assert.rejects(docker('push', name), /unauthorized|authorization failed|no basic auth/i);

    const auth = btoa(`kubelab:${readFileSync(join(lab.folder, 'images/registry-password'), 'utf8').trim()}`);
    await mkdir(env.DOCKER_CONFIG);
    await writeFile(
      join(env.DOCKER_CONFIG, 'config.json'),
      JSON.stringify({ auths: { [`localhost:${port}`]: { auth } } }),
    );
    await docker('push', name);
    await docker('rmi', name);
    await lab.kubectlOk(['run', 'pushed', `--image=${name}`]);
    await isReady('pushed');
  });

  test('export-logs writes all logs to a folder', async () => {
    const folder = join(lab.home, 'all');
    await lab.ok(['export-logs', folder], { timeoutMs: WAIT_MS });
    const files = readdirSync(folder, { recursive: true }).map(String);
    assert.ok(
      files.some((file) => /apiserver-1/.test(file)) && files.some((file) => /web/.test(file)),
      files.join(),
    );
    assert.notEqual(
      await readFile(join(folder, files.find((file) => /apiserver-1.*log/.test(file)) ?? ''), 'utf8'),
      '',
    );
  });

  test('new ports, mounts and labels apply to an existing node, which keeps its pods and files', () =>
    checkChangedNode(lab));
});
