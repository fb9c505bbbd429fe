import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { UsageError } from '@kubelab/component-base';
import { toHostEngine, toNodeEngine } from '../../core/docker-env.ts';
import { readCall } from './command-line.ts';
import { imageText, parseImages } from './image-list.ts';
import { clusterStatus, fillIn, type NodeStatus, statusCode, withMinikubeFlags } from './output.ts';
import { addedNode, mountOf, portOf, startSettings } from './start-settings.ts';

const call = (line: string) => readCall(line.split(' '));
const start = (flags: string) => startSettings(call(`start ${flags}`).flags);
const warnings = (flags: string) => [...call(`start ${flags}`).notices, ...start(flags).config.notices];

test('flags may come anywhere, and a command may also be a group', () => {
  const { path, flags, words } = call('-p dev service --url web -n shop');
  assert.deepEqual([path, words, flags['profile'], flags['namespace']], ['service', ['web'], 'dev', 'shop']);
  assert.equal(call('service list').path, 'service list');
  assert.equal(call('start -n 3').flags['nodes'], 3);
  assert.deepEqual(call('kubectl -- get pods -p x').words, ['get', 'pods', '-p', 'x']);
  assert.equal(call('help addons enable').flags['help'], true);
});

test('what is not supported fails, and names an alternative', () => {
  for (const [line, hint] of [
    ['cache reload', /image load/],
    ['-p dev ssh-key', /minikube ssh/],
    ['image save web web.tar --daemon', /docker load/],
    ['status --watch=2s', /watch minikube status/],
    ['-b localkube start', /kubeadm/],
    ['addons configure metallb', /skip this step/],
    ['addons enable', /ADDON/],
    ['kubectl get pods -A', /"minikube kubectl -- get pods -A"/],
    ['delete dev', /minikube delete --help/],
    ['node add --control-plane', /--ha/],
    ['start --gpus all', /cannot use GPUs/],
    ['start --memroy 4g', /did you mean --memory/],
    ['start --dns-domain A_b', /cluster\.local/],
    ['start --memory lots', /4096 or 4g/],
    ['start --driver dokcer', /docker, netns or hollow/],
    ['start --cni ./plugin.yaml', /leave the setting out/],
    ['start --extra-config kubelet.authentication-token-webhook=false', /without this restriction/],
    ['start --extra-config proxy.mode=ipvs', /COMPONENT\.FLAG/],
    ['start --extra-config apiserver.audit-policy-file=/etc/policy.yaml', /--like kubeadm/],
  ] as const)
    assert.throws(
      () => startSettings(call(line).flags),
      (error: UsageError) => hint.test(error.hint ?? ''),
      line,
    );
});

test("start's flags become the settings of a lab", () => {
  for (const [size, quantity] of Object.entries({
    4096: '4096Mi',
    '8000m': '8000Mi',
    '2GB': '2Gi',
    max: undefined,
  }))
    assert.equal(start(`--memory ${size}`).settings['node-memory'], quantity);
  assert.partialDeepStrictEqual(
    start(
      '--vm-driver docker --ha -c cri-o --cni=false --addons ingress --insecure-registry 10.0.0.0/24 ' +
        '--dns-domain a.test --service-cluster-ip-range 10.8.0.0/16 --extra-config kube-proxy.mode=ipvs ' +
        '--extra-config apiserver.enable-admission-plugins=A,B --extra-config kubeadm.pod-network-cidr=10.9.0.0/16',
    ),
    {
      settings: {
        driver: 'docker',
        nodes: 3,
        etcd: 3,
        runtime: 'crio',
        cni: 'none',
        'proxy-mode': 'ipvs',
        addons: ['ingress'],
        'apiserver-arg': ['enable-admission-plugins=A,B'],
      },
      config: {
        registries: { insecure: ['10.0.0.0/24'] },
        network: { podSubnet: '10.9.0.0/16', serviceSubnet: '10.8.0.0/16', dnsDomain: 'a.test' },
      },
    },
  );

  assert.deepEqual(mountOf('./a:b:/data'), { hostPath: './a:b', containerPath: '/data', readOnly: false });
  assert.throws(() => mountOf('a:data'), /invalid mount/);
  assert.deepEqual(portOf('8080:30080'), {
    hostPort: 8080,
    containerPort: 30_080,
    listenAddress: '127.0.0.1',
    protocol: 'TCP',
  });
  assert.equal(portOf('80:80', '0.0.0.0').listenAddress, '0.0.0.0');
  for (const port of ['1-5:1-5', '70000:80']) assert.throws(() => portOf(port), new RegExp(port));
});

test('a flag that cannot matter causes one warning, and another version is left for the user to accept', () => {
  for (const flag of ['--driver=virtualbox', '--disk-size=30g']) assert.equal(warnings(flag).length, 1, flag);
  assert.deepEqual(start('--kubernetes-version=v1.23.1').config.otherVersions, [
    '--kubernetes-version v1.23.1',
  ]);
});

test('a flag that could matter, and that a lab cannot apply, is rejected', () => {
  for (const flag of [
    '--cni=calico',
    '--addons=istio',
    '--mount',
    '--static-ip=192.168.200.200',
    '--install-addons=false',
    '--extra-config=kubelet.housekeeping-interval=5m',
    '--extra-config=kubeadm.node-name=a',
  ])
    assert.throws(() => start(flag), /is not supported/, flag);
});

test('a flag that asks for what a lab does anyway causes no warning', () => {
  for (const flags of [
    '--driver=docker --kubernetes-version=stable --addons=ingress',
    '--bootstrapper=kubeadm --interactive=false --preload=false --auto-update-drivers=false --install-addons',
    '--user=skaffold -v=7 --vm=false --no-kubernetes=false --wait=all',
    '--extra-config=kubelet.authentication-token-webhook=true --extra-config=kubelet.authorization-mode=Webhook',
    '--extra-config=scheduler.bind-address=0.0.0.0 --extra-config=controller-manager.bind-address=0.0.0.0',
  ]) {
    assert.deepEqual(warnings(flags), [], flags);
    assert.deepEqual(
      Object.keys(start(flags).settings).filter((key) => key.endsWith('-arg')),
      [],
    );
  }
});

test("messages name minikube's flags, except in kubelab's commands", () => {
  assert.throws(
    () => start('--extra-config kubelet.max-pods=x'),
    /^UsageError: --extra-config kubelet\.max-pods: /,
  );
  assert.equal(
    withMinikubeFlags(
      '--node-cpu and serviceSubnet need "--runtime docker": run "kubelab up --runtime docker"',
    ),
    '--cpus and --service-cluster-ip-range need "--container-runtime docker": run "kubelab up --runtime docker"',
  );
});

test('the images of all nodes are listed once, with their full names', () => {
  const [a, b] = ['a'.repeat(64), 'b'.repeat(64)];
  const node = `sha256:${a} web:1 2.15MB\nsha256:${b} localhost:5000/db:2 750kB\nsha256:c <none>:<none> 1B\n`;
  const images = parseImages(`${node}\n${node}sha256:${a} team/web:2 2.15MB\n`);
  assert.deepEqual(images, [
    {
      id: a,
      repoDigests: [],
      repoTags: ['docker.io/library/web:1', 'docker.io/team/web:2'],
      size: '2150000',
    },
    { id: b, repoDigests: [], repoTags: ['localhost:5000/db:2'], size: '750000' },
  ]);
  assert.equal(
    imageText(images, 'short'),
    'localhost:5000/db:2\ndocker.io/team/web:2\ndocker.io/library/web:1\n',
  );
  assert.match(imageText(images, 'table'), /^\| localhost:5000\/db +\| 2 +\| b{13} \| 750kB +\|$/m);
});

test('status has an exit code that scripts can test, and rejects templates that it cannot fill in', () => {
  const node = (Host: string, APIServer: string, Kubeconfig: string): NodeStatus => ({
    Name: 'a',
    Host,
    Kubelet: Host,
    APIServer,
    Kubeconfig,
    Worker: false,
  });
  const running = node('Running', 'Running', 'Configured');
  assert.equal(statusCode([running, node('Running', 'Irrelevant', 'Irrelevant')]), 0);
  assert.equal(statusCode([running, node('Stopped', 'Irrelevant', 'Irrelevant')]), 3);
  assert.equal(statusCode([node('Stopped', 'Stopped', 'Stopped')]), 7);
  assert.partialDeepStrictEqual(clusterStatus('dev', [node('Paused', 'Running', 'Configured')]), {
    Name: 'dev',
    StatusName: 'OK',
    Nodes: [{ StatusCode: 418, StatusName: 'Paused', Components: { apiserver: { StatusCode: 200 } } }],
  });
  assert.equal(fillIn('{{.Host}}/{{ .Name }}', running), 'Running/a');
  assert.throws(() => fillIn('{{json .}}', running), /not supported/);
});

test("docker-env can be undone, and leaves the user's own DOCKER_HOST alone", () => {
  for (const DOCKER_HOST of [undefined, 'unix:///run/user/1/docker.sock']) {
    const onNode = toNodeEngine({ DOCKER_HOST }, '/lab/data/docker-env.sock', 'dev');
    assert.equal(toHostEngine(onNode)['DOCKER_HOST'], DOCKER_HOST);
    assert.equal(toHostEngine({ ...onNode, DOCKER_HOST: 'tcp://other:1' })['DOCKER_HOST'], 'tcp://other:1');
  }
});

test("an added node gets the first node's kubelet flags, unless the command sets others", () => {
  const first = { name: 'minikube', kubeletExtraArgs: { 'max-pods': '9', 'pod-max-pids': '99' } };
  assert.deepEqual(addedNode(first), { kubeletExtraArgs: first.kubeletExtraArgs });

  const { settings } = start('--extra-config kubelet.max-pods=20');
  assert.deepEqual(addedNode(first, settings['kubelet-arg']), {
    kubeletExtraArgs: { 'max-pods': '20', 'pod-max-pids': '99' },
  });
});
