import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '@kubelab/component-base';
import { SMALL_LAB, testAllocator, testPlan } from '../testing/plans.ts';
import { cpuRequest, hostedBy } from './control-plane-pods.ts';
import { kubeadmCommand, kubeadmFiles, kubeadmProbes, kubeadmServer } from './kubeadm-layout.ts';
import { findMember, type LabPlan } from './plan.ts';
import { extendPlan } from './planning.ts';

const flagsOf = (plan: LabPlan, name: string, flag: string) =>
  kubeadmCommand(plan, must(findMember(plan, name)), { config: '/own', data: '' })
    .command.filter((word) => word.startsWith(`--${flag}=`))
    .map((word) => word.slice(`--${flag}=`.length));

test('in an HA control plane, no component is pinned to a single etcd member or API server', () => {
  const plan = testPlan({ controlPlanePods: true, etcd: 3, apiservers: 2 });
  assert.equal(flagsOf(plan, 'apiserver-2', 'etcd-servers')[0]?.split(',').length, 3);
  assert.equal(kubeadmServer(plan), 'https://10.89.7.31:6443');
  assert.deepEqual(flagsOf(plan, 'scheduler-2', 'master'), []);
});

test("with systemd, an API server's manifest names only its node's etcd member, and port 6444 is free for exercises", () => {
  const plan = testPlan({
    controlPlanePods: true,
    etcd: 3,
    apiservers: 2,
    init: 'systemd',
    driver: 'docker',
  });
  assert.deepEqual(flagsOf(plan, 'apiserver-2', 'etcd-servers'), ['https://127.0.0.1:2379']);
  const { variables } = kubeadmCommand(plan, must(findMember(plan, 'apiserver-2')), {
    config: '/own',
    data: '',
  });
  assert.partialDeepStrictEqual(variables, {
    KUBELAB_APISERVER_ETCD_FALLBACK_SERVERS: 'https://etcd-1:2379,https://etcd-3:2379',
    KUBELAB_APISERVER_GRPC_PORT: '16444',
  });
});

test('with systemd, each of three control-plane nodes has all four components', () => {
  const plan = testPlan({
    controlPlanePods: true,
    etcd: 3,
    apiservers: 3,
    init: 'systemd',
    driver: 'docker',
  });
  assert.deepEqual(
    hostedBy(plan, 'node-3')
      .map(({ name }) => name)
      .toSorted(),
    ['apiserver-3', 'controller-manager-3', 'etcd-3', 'scheduler-3'],
  );
});

test("an API server that is added to a node does not replace the first one's certificates", () => {
  const request = { ...SMALL_LAB, controlPlanePods: true };
  const plan = extendPlan(testPlan(request), { ...request, apiservers: 2 }, testAllocator());
  assert.deepEqual(flagsOf(plan, 'apiserver-1', 'tls-cert-file'), ['/etc/kubernetes/pki/apiserver.crt']);
  assert.deepEqual(flagsOf(plan, 'apiserver-2', 'tls-cert-file'), ['/own/pki/apiserver.crt']);
  assert.deepEqual(Object.keys(kubeadmFiles(plan, must(findMember(plan, 'apiserver-2')))), [
    'admin.conf',
    'super-admin.conf',
  ]);
});

test("the user's flags replace kubeadm's", () => {
  const extraArgs = { apiserver: { 'authorization-mode': 'AlwaysAllow', 'enable-admission-plugins': 'A' } };
  const plan = testPlan({ controlPlanePods: true, parts: { extraArgs } });
  assert.deepEqual(flagsOf(plan, 'apiserver-1', 'authorization-mode'), ['AlwaysAllow']);
  assert.deepEqual(flagsOf(plan, 'apiserver-1', 'enable-admission-plugins'), ['NodeRestriction', 'A']);
});

test("control plane pods use Killercoda's smaller CPU requests in labs for lessons and on nodes with little CPU", () => {
  const requests = (plan: LabPlan, node: string) =>
    hostedBy(plan, node).map((each) => cpuRequest(plan, each));
  const plan = testPlan({ controlPlanePods: true });
  const small = ['25m', '50m', '25m', '25m'];
  assert.deepEqual(requests(plan, 'node-1'), ['500m', '500m', '250m', '250m']);
  assert.deepEqual(requests({ ...plan, nodeCpu: '1' }, 'node-1'), small);
  const members = plan.members.map((each) =>
    each.host === undefined ? each : { ...each, host: 'controlplane' },
  );
  assert.deepEqual(requests({ ...plan, members }, 'controlplane'), small);
});

test("only a lab with systemd has kubeadm's probes and no default StorageClass", () => {
  const plain = testPlan({ controlPlanePods: true, driver: 'docker' });
  const systemd = testPlan({ controlPlanePods: true, driver: 'docker', init: 'systemd' });
  const probes = (plan: LabPlan, name: string) => kubeadmProbes(plan, must(findMember(plan, name)));
  assert.deepEqual(probes(plain, 'apiserver-1'), {});
  assert.partialDeepStrictEqual(probes(systemd, 'apiserver-1'), {
    ports: [{ name: 'probe-port', containerPort: 6443 }],
    readinessProbe: { httpGet: { path: '/readyz', port: 'probe-port', scheme: 'HTTPS' } },
  });
  assert.partialDeepStrictEqual(probes(systemd, 'etcd-1'), {
    ports: [{ containerPort: 2381 }],
    livenessProbe: { httpGet: { host: '127.0.0.1', path: '/livez', scheme: 'HTTP' } },
  });
  const hasDefaultClass = (plan: LabPlan) =>
    kubeadmCommand(plan, must(findMember(plan, 'controller-manager-1')), { config: '/own', data: '' })
      .variables['KUBELAB_CONTROLLER_MANAGER_DEFAULT_STORAGE_CLASS'];
  assert.deepEqual([hasDefaultClass(plain), hasDefaultClass(systemd)], [undefined, 'false']);
});

test("with systemd, a single etcd member listens for peers only on the node's address", () => {
  const plan = testPlan({ controlPlanePods: true, driver: 'docker', init: 'systemd', etcd: 1 });
  assert.deepEqual(flagsOf(plan, 'etcd-1', 'listen-peer-urls'), ['https://$(HOST_IP):2380']);
});
