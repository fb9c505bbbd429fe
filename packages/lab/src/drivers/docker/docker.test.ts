import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { findMember } from '../../core/plan.ts';
import { type Allocator, type LabRequest, planLab, relocatePlan } from '../../core/planning.ts';
import { CommandError } from '../../run.ts';
import { type ContainerContext, containerSpec } from './containers.ts';
import { explain } from './engine.ts';
import { requireOwnContainers } from './shared-container.ts';

const request: LabRequest = {
  name: 'lab',
  driver: 'docker',
  timings: 'lab',
  nodes: 1,
  etcd: 1,
  apiservers: 1,
  nodeCpu: '500m',
  nodeMemory: '2Gi',
};
const allocator: Allocator = {
  port: () => 40_000,
  apiPort: () => 6443,
  pagePort: () => 6480,
  webPorts: () => ({ web: 6080, webTls: 6043 }),
  subnet: () => 1,
};
const plan = planLab(request, allocator);

const context: ContainerContext = {
  image: 'kubelab:1',
  labels: ['kubelab.lab=lab', 'kubelab.id=1'],
  folder: '/labs/lab',
  config: (member) => `/labs/lab/members/${member}`,
  manifests: (node) => `/labs/lab/data/${node}/etc/kubernetes`,
  images: '/labs/lab/images',
  socket: '/var/run/docker.sock',
};

function spec(name: string, change: Partial<ContainerContext> = {}, lab = plan) {
  const member = findMember(lab, name);
  assert.ok(member, name);
  return containerSpec(lab, member, { ...context, ...change });
}

suite('containers of a lab', () => {
  test("on kind's Docker network, nodes are named as in kind, and no two clusters share a host name", () => {
    const joined = planLab(
      { ...request, isOnKindNetwork: true, nodeSettings: [{ name: 'dev-worker' }] },
      allocator,
    );
    const words = (name: string) => spec(name, { subnet: '172.19.0.0/16' }, joined).words.join(' ');
    assert.match(
      words('dev-worker'),
      /--name dev-worker --hostname dev-worker .*KUBELAB_OWN_NETWORK=172.19.0.0\/16/,
    );
    assert.match(
      words('apiserver-1'),
      /--hostname lab-apiserver-1 .*other-network=kind .*--network-alias apiserver-1/,
    );
    assert.doesNotMatch(words('etcd-1'), /other-network/);
    assert.equal(relocatePlan(joined, 'copy', allocator).isOnKindNetwork, undefined);
  });

  test("a mount in /var/log is not hidden by the node's own log folder", () => {
    const mounts = [
      { hostPath: 'data/audit', isInLab: true, containerPath: '/var/log/audit', readOnly: false },
    ];
    const { words } = spec('node-1', {}, planLab({ ...request, nodeSettings: [{ mounts }] }, allocator));
    assert.ok(words.includes('/labs/lab/data/audit:/var/lib/kubelab/log/audit'));
  });

  test("a user's mount over the logs or volumes of pods is not redirected into the kubelet's folders", () => {
    for (const containerPath of [
      '/var/log',
      '/var/log/',
      '/var/log/pods',
      '/var/log/containers/a',
      '/var/log/removed-pods',
      '/var/lib/kubelet/pods',
      '/var/lib/kubelet/volumes/a',
    ]) {
      const mounts = [{ hostPath: '/host', containerPath, readOnly: false }];
      const { words } = spec('node-1', {}, planLab({ ...request, nodeSettings: [{ mounts }] }, allocator));
      assert.ok(words.includes(`/host:${containerPath}`), containerPath);
    }
  });

  test('on podman and rootless engines, only node containers are privileged, and they have no device rules', () => {
    for (const engine of [{ isRootless: true }, { isPodman: true }]) {
      const { words } = spec('node-1', engine);
      assert.ok(words.includes('--privileged') && !words.includes('--device-cgroup-rule'));
      assert.ok(!spec('etcd-1', engine).words.includes('--privileged'));
    }
    assert.ok(!spec('node-1').words.includes('--privileged'));
  });

  test('a light lab runs its control plane in one container, with unique ports and no Docker socket mount', () => {
    const light = planLab({ ...request, light: true }, allocator);
    const shared = light.members.filter(({ process }) => process !== undefined);
    const { hash, words } = spec('etcd-1', {}, light);
    assert.deepEqual(
      light.members.filter(({ name }) => spec(name, {}, light).hash !== hash).map(({ name }) => name),
      ['images-1', 'node-1'],
    );
    assert.deepEqual(
      Object.keys(JSON.parse(words.at(-1)?.replace('--members=', '') ?? '') as object),
      shared.map(({ name }) => name),
    );
    assert.doesNotMatch(words.join(' '), /docker\.sock/);
    const ports = shared.flatMap((member) => Object.values(member.ports));
    assert.equal(new Set(ports).size, ports.length);
    assert.throws(() => requireOwnContainers(light, shared), /etcd-1 shares its container/);
  });

  test("every container has the lab's labels, and publishes ports only on loopback", () => {
    for (const { name } of plan.members) {
      const text = spec(name).words.join(' ');
      for (const label of [...context.labels, `kubelab.member=${name}`])
        assert.ok(text.includes(`--label ${label}`), name);
      for (const [, published] of text.matchAll(/--publish (\S+)/g))
        assert.match(published ?? '', /^127\.0\.0\.1:/);
    }
  });

  test('a node is limited to its declared capacity, and gets only the privileges that a nested engine needs', () => {
    const text = spec('node-1').words.join(' ');
    assert.match(text, /--cpu-period 100000 --cpu-quota 50000 --memory 2147483648/);
    assert.deepEqual(
      [...text.matchAll(/--cap-add (\S+)/g)].map(([, name]) => name),
      ['SYS_ADMIN', 'NET_ADMIN', 'SYS_PTRACE'],
    );
    assert.ok(!text.includes('--privileged'));
  });

  test('every container may read its certificates under SELinux', () => {
    for (const { name } of plan.members)
      assert.match(spec(name).words.join(' '), /--security-opt label=disable /, name);
  });

  test("only the image server mounts the engine's socket", () => {
    const holders = plan.members.filter(({ name }) => spec(name).words.join(' ').includes('docker.sock'));
    assert.deepEqual(
      holders.map(({ name }) => name),
      ['images-1'],
    );
  });

  test('a control-plane node has a network alias for each of its static pods, even after a restore', () => {
    const hosted = planLab({ ...request, controlPlanePods: true }, allocator);
    for (const lab of [hosted, relocatePlan(hosted, 'copy', allocator)]) {
      const text = spec('node-1', {}, lab).words.join(' ');
      for (const name of ['etcd-1', 'apiserver-1', 'scheduler-1', 'controller-manager-1'])
        assert.ok(text.includes(`--network-alias ${name} `), name);
      assert.match(text, /--publish 127\.0\.0\.1:40000:2379/);
      assert.ok(!spec('node-2', {}, lab).words.join(' ').includes('etcd-1'));
    }
  });

  test("a container's hash changes with its image and flags", () => {
    assert.equal(spec('etcd-1').hash, spec('etcd-1').hash);
    assert.notEqual(spec('etcd-1').hash, spec('etcd-1', { image: 'kubelab:2' }).hash);
    assert.notEqual(spec('etcd-1').hash, spec('node-1').hash);
  });
});

suite('errors from the container engine', () => {
  const cases = [
    ['Cannot connect to the Docker daemon at unix:///x. Is the docker daemon running?', /start it/, true],
    ['failed to connect to the docker API at unix:///x; check if the path is correct', /start it/, true],
    ['permission denied while trying to connect to the Docker daemon socket', /group "docker"/, true],
    [
      'docker: Error response from daemon: driver failed: Bind for 127.0.0.1:6443 failed: port is already allocated.',
      /^port 6443 on 127\.0\.0\.1 is in use/,
      false,
    ],
    [
      'cannot expose privileged port 80, or choose a larger port number: listen tcp4 127.0.0.1:80: bind: permission denied',
      /^a rootless engine cannot publish ports below 1024/,
      false,
    ],
    ['listen tcp4 127.0.0.1:12379: bind: address already in use', /^port 12379/, false],
    [
      'could not find an available, non-overlapping IPv4 address pool among the defaults',
      /network prune/,
      false,
    ],
    ['all predefined address pools have been fully subnetted', /network prune/, false],
    [
      'failed to bind host port for 127.0.0.1:6443:172.18.0.2:443/tcp: address already in use',
      /^port 6443 /,
      false,
    ],
    ['failed to bind host port 127.0.0.1:5000/tcp: address already in use', /^port 5000 /, false],
    ['failed to bind host port 10.0.0.9:80/tcp: cannot assign requested address', /cannot assign/, false],
    ['error while removing network: network x id 61d4 has active endpoints', /restart Docker/, false],
    ['Error response from daemon: No such container: x', /^docker rm: No such container: x$/, false],
  ] as const;
  for (const [stderr, sentence, hasNoAnswer] of cases) {
    test(`the Docker error "${stderr.slice(0, 50)}…" is turned into a helpful message`, () => {
      const error = explain(['rm', 'x'], new CommandError(['docker', 'rm', 'x'], 1, stderr));
      assert.match(error.message, sentence);
      assert.equal(error.hasNoAnswer, hasNoAnswer);
    });
  }

  test('a docker command that times out is reported with advice to restart the engine', () => {
    const error = explain(['ps'], new CommandError(['docker', 'ps'], null, '', true));
    assert.match(error.message, /did not respond to "docker ps" within 60 s: restart it/);
  });
});
