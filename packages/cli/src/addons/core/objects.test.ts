import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConfigMap, DaemonSet, Deployment } from '@kubelab/api';
import {
  type Allocator,
  type LabPlan,
  type LabRequest,
  marksOf,
  marksPatch,
  memberCommand,
  membersOf,
  planLab,
} from '@kubelab/lab/plan';
import { parse, parseAllDocuments } from 'yaml';
import { clusterConfig } from '../../kind/core/cluster-config.ts';
import { readKindConfig } from '../../kind/core/config.ts';
import { addonObjects, proxyOptionsPatch } from './objects.ts';

const CONTROL_PLANE = { labels: { 'node-role.kubernetes.io/control-plane': '' } };
const allocate: Allocator = {
  port: () => 20_000,
  apiPort: () => 6443,
  pagePort: () => 8000,
  webPorts: () => ({ web: 6080, webTls: 6043 }),
  subnet: () => 1,
};

function planned(more: Partial<LabRequest> = {}, extras = ''): LabPlan {
  const nodes = more.nodeSettings ?? [CONTROL_PLANE, {}];
  const { config } = clusterConfig(
    { nodes, cni: more.cni, notices: [] },
    { name: 'a' },
    { KUBELAB_KIND_EXTRAS: extras },
  );
  const size = { nodes: nodes.length, etcd: 1, apiservers: 1, nodeCpu: '1', nodeMemory: '1Gi' };
  const request = { name: 'kind-a', kindCluster: 'a', driver: 'netns', timings: 'lab', ...size } as const;
  return planLab(
    { ...request, kindAddons: config.kindAddons, addons: config.addons, ...more, nodeSettings: config.nodes },
    allocate,
  );
}

function flagsOf(plan: LabPlan): string[] {
  const words = plan.members.flatMap((member) => memberCommand(plan, member, { config: 'c', data: 'd' }));
  const chosen = words.filter((word) => /^--(built-in|kind-|gateway|load-bal|ingress|pod-bound)/.test(word));
  return [...new Set(chosen.map((word) => word.replace(/=\d.*/, '')))].toSorted();
}

test("kubeadm-config has the cluster's networks in the form that Calico searches for", () => {
  const plan = planned({ ipFamily: 'dual', network: { podSubnet: '10.7.0.0/16,fd00:7::/56' } });
  const found = addonObjects(plan).find(({ object }) => object.metadata.name === 'kubeadm-config');
  const text = (found?.object as ConfigMap | undefined)?.data?.['ClusterConfiguration'] ?? '';
  assert.equal(/podSubnet: (.*)/.exec(text)?.[1], '10.7.0.0/16,fd00:7::/56');
  assert.equal((parse(text) as { clusterName: string }).clusterName, 'a');
});

test('a cluster without the default CNI plugin has no kindnet', () => {
  const names = (plan: LabPlan) =>
    addonObjects(plan).flatMap(({ type, object }) =>
      type.kind === 'DaemonSet' ? [object.metadata.name] : [],
    );
  assert.deepEqual(names(planned()), ['kube-proxy', 'kindnet']);
  assert.deepEqual(names(planned({ cni: 'none' })), ['kube-proxy']);
});

test('add-ons such as ingress need KUBELAB_KIND_EXTRAS, except in kind clusters created by an older kubelab', () => {
  const kind = ['--kind-addons=true', '--pod-bound-helpers=true'];
  const extras = ['--gateway-api=true', '--load-balancer-range'];
  assert.deepEqual(flagsOf(planned()), ['--built-in-metrics-api=false', '--ingress=false', ...kind]);
  assert.deepEqual(flagsOf(planned({}, 'ingress, load-balancer,metrics')), [...kind, ...extras].toSorted());
  assert.ok(flagsOf(planned({}, 'ingress')).includes('--load-balancer=false'));
  assert.deepEqual(flagsOf(planned({ kindAddons: undefined })), extras);
  assert.throws(() => planned({}, 'dns'), /invalid KUBELAB_KIND_EXTRAS "dns": use any of ingress, /);
});

test("nodes get kind's provider ID and labels", () => {
  const patches = (plan: LabPlan) =>
    membersOf(plan, 'node').map((member) => {
      const patch = marksPatch({ metadata: { name: member.name }, spec: {} }, marksOf(plan, member));
      const { metadata, spec } = patch as { metadata: { labels: object }; spec?: { providerID: string } };
      return [spec?.providerID, ...Object.keys(metadata.labels).map((label) => label.split('/')[1])];
    });
  assert.deepEqual(patches(planned()), [
    ['kind://docker/a/a-control-plane', 'exclude-from-external-load-balancers', 'control-plane'],
    ['kind://docker/a/a-worker'],
  ]);
  assert.deepEqual(patches(planned({ nodeSettings: [CONTROL_PLANE] })), [
    ['kind://docker/a/a-control-plane', 'control-plane'],
  ]);
  assert.deepEqual(patches(planned({ kindAddons: undefined }))[1], [undefined, 'worker']);
});

test('kubeProxyMode none leaves out kube-proxy without a warning', () => {
  const documents = (text: string) => parseAllDocuments(text).map((each) => each.toJS() as unknown);
  const { config } = clusterConfig(
    readKindConfig({ networking: { kubeProxyMode: 'none' } }, 'f', documents),
    {},
    {},
  );
  assert.deepEqual([config.kindAddons, config.notices], [['coredns', 'kindnet'], []]);
});

test("kube-proxy's readiness probe uses the address from --healthz-bind-address", () => {
  const plan = planned({
    nodeSettings: [{ ...CONTROL_PLANE, kubeProxyArgs: { 'healthz-bind-address': '[::1]:99' } }],
  });
  const found = addonObjects(plan).find(({ type }) => type.kind === 'DaemonSet')?.object as DaemonSet;
  assert.deepEqual(found.spec.template.spec?.containers[0]?.readinessProbe?.httpGet, {
    host: '::1',
    port: 99,
    path: '/healthz',
  });
});

const namesOf = (plan: LabPlan, kind: string) =>
  addonObjects(plan).flatMap(({ type, object }) => (type.kind === kind ? [object.metadata.name] : []));

test("with the user's CNI plugin, DNS runs in pods with pod addresses, and kubeadm-config names the pod network", () => {
  const plain = planned({ cni: 'none', kindAddons: undefined, kindCluster: undefined });
  for (const plan of [plain, planned({ cni: 'none' })]) {
    const dns = addonObjects(plan).find(({ type }) => type.kind === 'Deployment')?.object as Deployment;
    const { metadata, spec } = dns.spec.template;
    assert.deepEqual([metadata?.annotations, spec?.hostNetwork], [undefined, undefined]);
    assert.deepEqual(spec?.containers[0]?.args, ['-conf', '/etc/coredns/Corefile']);
  }
  assert.deepEqual(namesOf(plain, 'ConfigMap'), ['coredns', 'kubeadm-config', 'kubelet-config']);
  assert.deepEqual([namesOf(plain, 'DaemonSet'), namesOf(plain, 'StorageClass')], [[], []]);
});

test('only new labs with systemd or without a pod network run add-ons in pods', () => {
  const own = { kindAddons: undefined, kindCluster: undefined };
  assert.deepEqual(planned({ ...own, init: 'systemd' }).addonPods, ['coredns', 'kube-proxy']);
  assert.deepEqual([planned(own).addonPods, planned().addonPods], [undefined, undefined]);
  assert.equal(planned({ cni: 'none', kindAddons: ['kube-proxy'] }).addonPods, undefined);
  assert.ok(namesOf(planned(), 'ConfigMap').includes('kubelet-config'));
});

test("a changed --proxy-mode is written to kube-proxy's ConfigMap, which keeps the user's edits", () => {
  const plan = planned({ kindAddons: undefined, init: 'systemd' });
  const found = addonObjects(plan).find(({ type }) => type.kind === 'ConfigMap')?.object as ConfigMap;
  const edited = { ...found, data: { 'config.conf': 'ipvs:\n  scheduler: ""\nmode: iptables\nmine: 1\n' } };
  assert.equal(proxyOptionsPatch(plan, edited), undefined);
  assert.partialDeepStrictEqual(
    proxyOptionsPatch({ ...plan, proxyMode: 'ipvs', ipvsScheduler: 'lc' }, edited),
    {
      data: { 'config.conf': 'ipvs:\n  scheduler: lc\nmode: ipvs\nmine: 1\n' },
    },
  );
});
