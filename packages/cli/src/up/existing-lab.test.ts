import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { KUBERNETES_MINOR, UsageError } from '@kubelab/component-base';
import {
  changePlan,
  desiredState,
  hostedBy,
  type LabPlan,
  marksOf,
  memberCommand,
  membersOf,
  type NodeSettings,
  planRestarts,
  SETTING_LIST,
  type SettingName,
} from '@kubelab/lab/plan';
import { testAllocator, testPlan } from '@kubelab/lab/testing';
import { resolveRequest } from '../operations/up.ts';
import { SILENT } from '../reporter.ts';
import { configOfText } from './config-file.ts';
import { describeChanges } from './core/changes.ts';
import type { UpFlags } from './flags.ts';

const LAB = testPlan({ nodes: 2, apiservers: 2 });
const programs = await mkdtemp(join(tmpdir(), 'kubelab-test-'));
after(() => rm(programs, { recursive: true }));
await writeFile(join(programs, 'kube-scheduler'), `#!/bin/sh\necho Kubernetes v1.${KUBERNETES_MINOR}.0\n`, {
  mode: 0o755,
});

/** Runs `up` on an existing lab, up to the point where it would start members. */
async function up(before: LabPlan, file: object, settings: UpFlags = {}) {
  const said: string[] = [];
  let nextPort = 25_000;
  const report = {
    ...SILENT,
    info: (line: string) => void said.push(line),
    warn: (line: string) => void said.push(line),
  };
  const read = await configOfText(JSON.stringify(file), '/lab.yaml');
  // A kind file implies one API server.
  const config = read.writtenFor === undefined ? read : { ...read, apiservers: undefined };
  const { request } = await resolveRequest({ name: 'lab', settings, config }, before, report);
  const plan = changePlan(before, request, { ...testAllocator(), port: () => nextPort++ });
  return { plan, said: said.join('\n') };
}

/** Plans the restarts of a lab whose members were all started with `before`. */
function restartsOf(before: LabPlan, plan: LabPlan) {
  return planRestarts(plan, new Map(before.members.map((each) => [each.name, desiredState(before, each)])));
}

const restarted = (before: LabPlan, plan: LabPlan) =>
  restartsOf(before, plan).map(({ member }) => member.name);
const restarts = (member: string) => (plan: LabPlan) => restarted(LAB, plan).includes(member);
const nodesOf = (plan: LabPlan) => membersOf(plan, 'node');
const commandsOf = (plan: LabPlan) =>
  plan.members.flatMap((member) => memberCommand(plan, member, { config: '', data: '' })).join(' ');
const marks = (plan: LabPlan) => nodesOf(plan).map((node) => marksOf(plan, node));
const node = (settings: object) => ({ nodes: [settings, {}] });

/** A change, and its result: an error, a word in a member's command, or a check of the new plan. */
type Change = { readonly file?: object; readonly flags?: UpFlags } & (
  | { readonly rejected: RegExp }
  | { readonly applied: string | ((plan: LabPlan) => unknown) }
);

const STORE = { urls: ['https://127.0.0.1:1'], caFile: 'ca.crt' };
const OWN_ETCD = /already has its own etcd/;
const kindPatch = (patch: object) => ({
  kind: 'Cluster',
  nodes: [{}, { role: 'worker' }],
  kubeadmConfigPatches: [JSON.stringify(patch)],
});

/** The types make the compiler demand a row for each new setting. */
const SETTING_CHANGES: Record<SettingName, Change[]> = {
  driver: [{ file: { driver: 'hollow' }, rejected: /runs on the netns driver/ }],
  light: [{ file: { light: true }, rejected: /is not a light lab/ }],
  timings: [{ file: { timings: 'repair' }, rejected: /was created with "--timings lab"/ }],
  runtime: [{ file: { runtime: 'containerd' }, rejected: /run docker/ }],
  cni: [{ file: { cni: 'none' }, rejected: /--cni kubelab/ }],
  init: [{ file: { init: 'systemd' }, rejected: /--init kubelab/ }],
  controlPlane: [{ file: { controlPlane: 'pods' }, rejected: /runs as processes/ }],
  etcd: [{ file: { etcd: 3 }, rejected: /has 1 etcd members/ }],
  apiservers: [
    { file: { apiservers: 3 }, applied: (plan) => membersOf(plan, 'apiserver')[2] },
    { file: { apiservers: 1 }, rejected: /has 2 API servers/ },
  ],
  nodes: [
    { file: { nodes: 3 }, applied: '--name=node-3' },
    { file: { nodes: 1 }, rejected: /has 2 nodes/ },
    { flags: { nodes: 1 }, rejected: /has 2 nodes/ },
    { file: { nodes: [{ count: 3 }] }, applied: '--name=node-3' },
  ],
  nodePrefix: [
    { file: { nodePrefix: 'w', nodes: 3 }, applied: '--name=w03' },
    { file: { nodePrefix: 'w' }, rejected: /nodePrefix "w" applies only to new nodes/ },
  ],
  nodeCpu: [{ flags: { 'node-cpu': '2' }, rejected: /"--node-cpu 4"/ }],
  nodeMemory: [{ flags: { 'node-memory': '1Gi' }, rejected: /"--node-memory 4Gi"/ }],
  historyMs: [{ flags: { history: 60_000 }, applied: restarts('apiserver-1') }],
  keptLogs: [{ flags: { 'kept-logs': '0' }, applied: restarts('node-1') }],
  proxyMode: [{ flags: { 'proxy-mode': 'iptables' }, applied: '--proxy-mode=iptables' }],
  ipvsScheduler: [{ flags: { 'ipvs-scheduler': 'lc' }, rejected: /only has an effect in ipvs mode/ }],
  addons: [
    { file: { addons: { ingress: false } }, applied: '--ingress=false' },
    { flags: { addons: ['load-balancer=false'] }, applied: '--load-balancer-range=none' },
    { flags: { addons: ['metrics=false'] }, applied: '--built-in-metrics-api=false' },
    { flags: { addons: ['storage=false'] }, applied: '--built-in-provisioner=false' },
    {
      flags: { addons: ['gateway-api=false'] },
      applied: (plan) => !commandsOf(plan).includes('--gateway-api'),
    },
    { flags: { addons: ['ingress=false', 'gateway-api'] }, rejected: /needs the add-on ingress/ },
    { flags: { addons: ['dns=false'] }, rejected: /invalid add-on setting "dns=false"/ },
    { file: { addons: { ingress: 'maybe' } }, rejected: /invalid add-on setting/ },
  ],
  kubeletExtraArgs: [
    {
      file: { kubeletExtraArgs: { 'max-pods': 20 } },
      rejected: /node-1, node-2: .* max-pods "20" applies only to new nodes/,
    },
    { flags: { 'kubelet-arg': ['max-pods=20'] }, rejected: /max-pods "20" .* none is added/ },
    {
      flags: { 'kubelet-arg': ['max-pods=20'], nodes: 3 },
      applied: (plan) => nodesOf(plan)[2]?.node?.kubeletExtraArgs?.['max-pods'],
    },
  ],
  upstream: [
    { file: { upstream: ['scheduler'], upstreamDir: programs }, applied: `${programs}/kube-scheduler` },
  ],
  upstreamDir: [{ file: { upstreamDir: programs }, rejected: /requires "--upstream"/ }],
  store: [{ file: { store: STORE }, rejected: OWN_ETCD }],
  storeCa: [{ flags: { 'store-ca-file': 'ca.crt' }, rejected: /no URLs/ }],
  storeCert: [{ file: { store: { ...STORE, certFile: 'a', keyFile: 'b' } }, rejected: OWN_ETCD }],
  storeKey: [{ flags: { 'store-key-file': 'b' }, rejected: /no URLs/ }],
  'etcd-args': [{ file: { etcdExtraArgs: { 'snapshot-count': 9 } }, applied: '--snapshot-count=9' }],
  'apiserver-args': [{ file: { apiserverExtraArgs: { 'event-ttl': '9m' } }, applied: '--event-ttl=9m' }],
  'scheduler-args': [
    { file: { schedulerExtraArgs: { 'leader-elect': false } }, applied: '--leader-elect=false' },
  ],
  'controller-manager-args': [
    { file: { controllerManagerExtraArgs: { 'leader-elect': false } }, applied: '--leader-elect=false' },
  ],
  insecurePort: [{ file: { insecurePort: 8001 }, applied: (plan) => plan.insecurePort === 8001 }],
  context: [{ file: { context: 'dev' }, rejected: /without "context"/ }],
  storageProvisioner: [
    { file: { storageProvisioner: 'docker.io/hostpath' }, rejected: /without "storageProvisioner"/ },
  ],
  conventions: [{ file: { conventions: 'kubeadm' }, rejected: /without "conventions"/ }],
  loadBalancerHostname: [
    { file: { loadBalancerHostname: 'localhost' }, rejected: /without "loadBalancerHostname"/ },
  ],
  publishServices: [{ file: { publishServices: 'all' }, applied: (plan) => plan.publishServices === 'all' }],
  apiPort: [{ file: { apiPort: 7443 }, rejected: /with "apiPort: 6443"/ }],
  listen: [{ file: { apiAddress: '127.0.0.1' }, applied: (plan) => plan.listen?.address === '127.0.0.1' }],
  certSans: [
    {
      file: kindPatch({ kind: 'ClusterConfiguration', apiServer: { certSANs: ['a.example'] } }),
      applied: (plan) => plan.certSans?.includes('a.example'),
    },
  ],
  ipFamily: [{ file: { network: { ipFamily: 'dual' } }, rejected: /has the IP family ipv4/ }],
  network: Object.entries({
    podSubnet: '10.1.0.0/16',
    serviceSubnet: '10.2.0.0/16',
    dnsDomain: 'lab.test',
  }).map(([key, value]) => ({
    file: { network: { [key]: value } },
    rejected: new RegExp(`${key} "${value}" applies only to a new lab`),
  })),
  registries: [
    { mirrors: ['https://mirror.example'] },
    { insecure: ['registry.example:5000'] },
    { certificates: ['ca.pem'] },
    { proxy: { http: 'http://proxy.example:3128' } },
    { proxy: { https: 'http://proxy.example:3128' } },
    { proxy: { except: ['.example'] } },
  ].map((registries) => ({ file: { registries }, applied: restarts('node-1') })),
  featureGates: [
    { file: { featureGates: { HPAScaleToZero: true } }, applied: restarts('apiserver-1') },
    { flags: { 'feature-gates': ['CgroupOptions=true'] }, rejected: /CgroupOptions .* no effect/ },
  ],
  runtimeConfig: [{ file: { runtimeConfig: { 'api/beta': true } }, applied: restarts('apiserver-1') }],
};

const NODE_CHANGES: Record<keyof NodeSettings, Change[]> = {
  name: [{ file: node({ name: 'db' }), rejected: /^node-1: name "db" applies only/ }],
  role: [
    {
      file: node({ role: 'control-plane' }),
      applied: (plan) => marks(plan)[0]?.labels?.['node-role.kubernetes.io/control-plane'] === '',
    },
  ],
  cpu: [{ file: node({ cpu: 2 }), rejected: /node-1: cpu "2" applies only/ }],
  memory: [{ file: node({ memory: '1Gi' }), rejected: /node-1: memory "1Gi" applies only/ }],
  labels: [
    { file: node({ labels: { zone: 'a' } }), applied: (plan) => marks(plan)[0]?.labels?.zone === 'a' },
  ],
  taints: [
    {
      file: node({ taints: ['a:NoSchedule'] }),
      applied: (plan) => marks(plan)[0]?.taints?.[0] === 'a:NoSchedule',
    },
  ],
  mounts: [
    {
      file: node({ mounts: [{ hostPath: '/src' }] }),
      applied: (plan) => restarted(LAB, plan).join() === 'node-1',
    },
  ],
  ports: [
    {
      file: node({ ports: [{ hostPort: 8080, containerPort: 80 }] }),
      applied: '127.0.0.1:8080=10.89.7.101:80',
    },
    {
      file: node({ ports: [{ hostPort: 6443, containerPort: 80 }] }),
      rejected: /port 6443\/TCP on 127.0.0.1 twice/,
    },
  ],
  kubeletExtraArgs: [
    {
      file: node({ kubeletExtraArgs: { 'max-pods': 20 } }),
      rejected: /node-1: .* max-pods "20" applies only/,
    },
  ],
  kubeProxyArgs: [
    {
      file: kindPatch({ kind: 'KubeProxyConfiguration', metricsBindAddress: '0.0.0.0:10300' }),
      rejected: /kube-proxy flag metrics-bind-address .* applies only/,
    },
  ],
};

suite('a change to an existing lab is applied or rejected', () => {
  const check = async (change: Change) => {
    const result = up(LAB, change.file ?? {}, change.flags);
    if ('rejected' in change)
      return assert.rejects(
        result,
        (error) => error instanceof UsageError && change.rejected.test(error.message),
      );

    const { plan } = await result;
    const { applied } = change;
    const holds = (each: LabPlan) =>
      Boolean(typeof applied === 'string' ? commandsOf(each).includes(applied) : applied(each));
    assert.deepEqual([holds(LAB), holds(plan)], [false, true]);
    const isPrinted = describeChanges(LAB, plan, []).length > 0;
    assert.ok(isPrinted || !isDeepStrictEqual(marks(LAB), marks(plan)), 'the change is not printed');
  };
  const rows = [
    ...SETTING_LIST.map(({ name }) => [name, SETTING_CHANGES[name]] as const),
    ...Object.entries(NODE_CHANGES).map(([key, changes]) => [`nodes[].${key}`, changes] as const),
  ];
  for (const [name, changes] of rows)
    test(name, async () => {
      assert.ok(changes.length > 0);
      for (const change of changes) await check(change);
    });
});

suite('add-ons', () => {
  test('an add-on stays off until it is turned on again', async () => {
    const { plan: first } = await up(LAB, { addons: { metrics: false } });
    const { plan: second } = await up(first, {}, { addons: ['ingress=false'] });
    assert.deepEqual((await up(second, {})).plan.addons, { metrics: false, ingress: false });
    assert.equal(
      commandsOf((await up(second, {}, { addons: ['metrics', 'ingress=true'] })).plan),
      commandsOf(LAB),
    );
  });

  test('a kind cluster gets the Ingress ports with the ingress controller', async () => {
    const before = testPlan({ kindAddons: ['coredns'] });
    const { plan } = await up(before, {}, { addons: ['ingress'] });
    assert.deepEqual(
      [before, plan].map((each) => /--published-web-ports/.test(commandsOf(each))),
      [false, true],
    );
    assert.match(commandsOf(plan), /--gateway-api=true/);
  });

  test('a hollow lab says that it serves no Ingresses', async () => {
    const { said } = await up(testPlan({ driver: 'hollow' }), {}, { addons: ['ingress'] });
    assert.match(said, /cannot serve Ingresses/);
  });
});

suite('settings that a lab cannot apply', () => {
  test('a hollow lab rejects ports, mounts and published Services in one error', async () => {
    const file = {
      ...node({ mounts: [{ hostPath: '/src' }], ports: [{ containerPort: 80 }] }),
      publishServices: 'all',
    };
    await assert.rejects(
      up(testPlan({ driver: 'hollow', nodes: 2 }), file),
      /^UsageError: 3 settings .*\n.*port 80.*\n.*\/src.*\n.*Services/,
    );
  });

  test('another Kubernetes version needs the consent of a user or of a variable', async (t) => {
    const config = await configOfText('{kind: Simple, image: "rancher/k3s:v1.29.1-k3s1"}', 'k3d.yaml');
    const create = (answer?: string) =>
      resolveRequest({ name: 'lab', settings: { driver: 'hollow', yes: true }, config }, undefined, {
        ...SILENT,
        out: { ...SILENT.out, isTTY: answer !== undefined },
        ask: async () => answer ?? 'y',
      });

    for (const answer of [undefined, ''])
      await assert.rejects(create(answer), { message: /k3s:v1.29.1/, hint: /KUBELAB_ANY_VERSION=1/ });
    await create('y');

    process.env.KUBELAB_ANY_VERSION = '1';
    t.after(() => delete process.env.KUBELAB_ANY_VERSION);
    await create();
  });

  test('a command that added a node with kubelet flags can be repeated', async () => {
    const flags = { nodes: 3, 'kubelet-arg': ['max-pods=20'] };
    const { plan } = await up(LAB, {}, flags);
    assert.deepEqual((await up(plan, {}, flags)).plan.members, plan.members);
  });

  test("--kubelet-arg overrides a node's flag in the file, and the command can be repeated", async () => {
    const kubeletExtraArgs = { 'max-pods': '9', 'pod-max-pids': '99' };
    const patch = JSON.stringify({ kind: 'JoinConfiguration', nodeRegistration: { kubeletExtraArgs } });
    const kindNodes = [{}, { role: 'worker' }, { role: 'worker', kubeadmConfigPatches: [patch] }];
    const flags = { 'kubelet-arg': ['max-pods=20'] };

    for (const file of [{ nodes: [{}, {}, { kubeletExtraArgs }] }, { kind: 'Cluster', nodes: kindNodes }]) {
      const { plan } = await up(LAB, file, flags);
      assert.deepEqual(nodesOf(plan)[2]?.node?.kubeletExtraArgs, { 'max-pods': '20', 'pod-max-pids': '99' });
      assert.deepEqual((await up(plan, file, flags)).plan.members, plan.members);
    }
  });
});

suite('the settings of existing nodes', () => {
  const file = node({
    labels: { zone: 'a' },
    mounts: [{ hostPath: '/src' }],
    ports: [{ containerPort: 80 }],
  });

  test('repeating a command changes and reports nothing, and a port that kubelab chose is kept', async () => {
    const { plan } = await up(LAB, file);
    const [first, second] = nodesOf(plan);
    const ports = first?.node?.ports?.map((port) => ({ ...port, hostPort: 24_680 }));
    const before = {
      ...plan,
      members: plan.members.map((each) =>
        each === first ? { ...each, node: { ...each.node, ports } } : each,
      ),
    };
    assert.equal(second?.node, undefined);
    assert.deepEqual(await up(before, file).then(({ plan: next, said }) => [next.members, said]), [
      before.members,
      '',
    ]);
    assert.equal((await up(before, {})).said, '');
  });

  test('a list that the file omits is kept and reported, and an empty one is applied', async () => {
    const { plan } = await up(LAB, file);
    const omitted = await up(plan, node({}));
    assert.deepEqual(omitted.plan.members, plan.members);
    assert.deepEqual(omitted.said.match(/(?<=node-1: the existing )\w+/g), ['labels', 'mounts', 'ports']);

    const empty = { labels: {}, mounts: [], ports: [] };
    const emptied = await up(plan, node(empty));
    assert.deepEqual([nodesOf(emptied.plan)[0]?.node, emptied.said], [empty, '']);
  });

  test('a new port restarts a node only with the docker driver', async () => {
    for (const driver of ['docker', 'netns'] as const) {
      const before = testPlan({ driver, nodes: 2 });
      const { plan } = await up(before, node({ ports: [{ containerPort: 80 }], labels: { zone: 'a' } }));
      assert.deepEqual(restarted(before, plan), [driver === 'docker' ? 'node-1' : 'lb-1']);
    }
  });

  test('a node that runs the control plane keeps its role, and is changed only by its own entry', async () => {
    const before = testPlan({ controlPlanePods: true });
    const labelled = async (entry: object) =>
      marks((await up(before, { nodes: [{ ...entry, labels: { zone: 'a' } }] }, { nodes: 1 })).plan);
    assert.equal(hostedBy(before, 'node-1').length, 4);
    assert.deepEqual(
      (await labelled({})).map(({ labels }) => labels?.zone),
      [undefined, 'a'],
    );
    assert.deepEqual((await labelled({ name: 'node-1' }))[0]?.labels, {
      'node-role.kubernetes.io/control-plane': '',
      zone: 'a',
    });
  });
});

suite('the entries of a file after a node was removed', () => {
  const tiers = (...names: string[]) => ({ nodes: names.map((tier) => ({ labels: { tier } })) });
  const named = (...names: string[]) => ({ nodes: names.map((name) => ({ name, labels: { tier: name } })) });
  const withoutFirst = (file: { nodes: NodeSettings[] }) => {
    const plan = testPlan({ nodes: 3, nodeSettings: file.nodes });
    return { ...plan, members: plan.members.filter((member) => member !== nodesOf(plan)[0]) };
  };
  const result = async (before: LabPlan, file: object) =>
    nodesOf((await up(before, file)).plan).map(({ name, node }) => `${name} ${node?.labels?.tier}`);
  const lab = withoutFirst(tiers('web', 'db', 'batch'));

  test('the second of two entries describes the second of two nodes', async () => {
    assert.deepEqual(await result(lab, tiers('db', 'batch')), ['node-2 db', 'node-3 batch']);
    assert.deepEqual(await result(lab, tiers('a', 'b')), ['node-2 a', 'node-3 b']);
    assert.equal((await up(lab, tiers('db', 'batch'))).said, '');
  });

  test('the unchanged file brings the node back, and a new last entry adds one', async () => {
    assert.deepEqual(await result(lab, tiers('web', 'db', 'batch')), [
      'node-2 db',
      'node-3 batch',
      'node-1 web',
    ]);
    assert.deepEqual(await result(lab, tiers('db', 'batch', 'new')), [
      'node-2 db',
      'node-3 batch',
      'node-1 new',
    ]);
  });

  test('a file that can be read in two ways is rejected', async () => {
    await assert.rejects(
      up(lab, tiers('a', 'b', 'c')),
      /unclear which entries of "nodes" describe node-2, node-3/,
    );
  });

  test('an entry with a new name adds its node, wherever it is in the list', async () => {
    const file = { nodes: [...named('alpha').nodes, { count: 3 }] };
    assert.deepEqual(await result(testPlan({ nodes: 2 }), file), [
      'node-1 undefined',
      'node-2 undefined',
      'alpha alpha',
      'node-4 undefined',
    ]);
  });

  test('named entries add only the nodes that they name', async () => {
    const before = withoutFirst(named('alpha', 'beta', 'gamma'));
    assert.deepEqual(await result(before, named('beta', 'gamma')), ['beta beta', 'gamma gamma']);
    assert.deepEqual(await result(before, named('alpha', 'beta')), [
      'beta beta',
      'gamma gamma',
      'alpha alpha',
    ]);
  });
});
