import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  extendPlan,
  hostedBy,
  type LabPlan,
  marksOf,
  marksPatch,
  membersOf,
  planLab,
} from '@kubelab/lab/plan';
import { testAllocator } from '@kubelab/lab/testing';
import type { UpFlags } from '../flags.ts';
import { requestOf } from '../request.ts';
import { readLabConfig } from './lab-config.ts';
import { LIKE_NAMES } from './like-names.ts';
import { likeConfig, withLike } from './like.ts';

const ROLE = 'node-role.kubernetes.io/control-plane';
const read = (file: object) => readLabConfig(file, 'lab.yaml', () => []);
const nodesOf = (plan: LabPlan) => membersOf(plan, 'node');
const namesOf = (plan: LabPlan) => nodesOf(plan).map(({ name }) => name);

function up(flags: UpFlags, file: object = {}, current?: LabPlan, profile?: string): LabPlan {
  const { like } = flags;
  const config = like === undefined ? read(file) : withLike(read(file), { like, profile }, current);
  const request = { ...requestOf('lab', flags, config, current), driver: 'docker' as const };
  return current ? extendPlan(current, request, testAllocator()) : planLab(request, testAllocator());
}

test('each configuration gives the same lab when it is read as a file', () => {
  for (const like of LIKE_NAMES) {
    const { notices: _, ...file } = likeConfig(like);
    assert.equal(JSON.stringify(up({}, file)), JSON.stringify(up({ like })));
  }
});

test("nodes get minikube's names, also when they are added later without --like", () => {
  const plan = up({ like: 'minikube', nodes: 2 });
  assert.deepEqual(namesOf(up({ like: 'minikube' })), ['minikube']);
  assert.deepEqual(namesOf(up({ nodes: 3 }, {}, plan)), ['minikube', 'minikube-m02', 'minikube-m03']);
  assert.deepEqual(
    nodesOf(plan).map((node) => ROLE in (marksOf(plan, node).labels ?? {})),
    [true, false],
  );

  const profile = up({ like: 'minikube', nodes: 2 }, {}, undefined, 'dev');
  assert.deepEqual([profile.context, ...namesOf(profile)], ['dev', 'dev', 'dev-m02']);
  assert.throws(() => likeConfig('minikube', '../dev'), /invalid profile name/);
});

test('with kubeadm, the tainted node controlplane runs the control plane, and --nodes counts the workers', () => {
  const plan = up({ like: 'kubeadm', nodes: 2 });
  assert.deepEqual(namesOf(plan), ['controlplane', 'node01', 'node02']);
  assert.equal(hostedBy(plan, 'controlplane').length, 4);
  assert.deepEqual(
    nodesOf(plan).map((node) => marksOf(plan, node).taints),
    [[`${ROLE}:NoSchedule`], undefined, undefined],
  );
});

test('workers have no role, except in an ordinary lab and in one that an earlier version created', () => {
  const labelsOf = (plan: LabPlan) =>
    nodesOf(plan).map((node) => {
      const patch = marksPatch({ metadata: { name: node.name }, spec: {} }, marksOf(plan, node));
      const { labels } = (patch as { metadata: { labels: object } }).metadata;
      return Object.keys(labels).map((label) => label.split('/')[1]);
    });
  const plan = up({ like: 'kubeadm' });
  assert.deepEqual(labelsOf(plan), [['exclude-from-external-load-balancers', 'control-plane'], []]);
  assert.deepEqual(labelsOf(up({ like: 'minikube', nodes: 2 }))[1], ['name', 'primary']);
  assert.deepEqual(labelsOf(up({ nodes: 1 })), [['worker']]);

  const { conventions: _, ...released } = plan;
  const grown = up({ like: 'kubeadm', nodes: 2 }, {}, released);
  assert.deepEqual(labelsOf(grown), [['control-plane'], ['worker'], ['worker']]);
});

test('a single node can run the control plane', () => {
  const plan = up({ like: 'minikube', 'control-plane': 'pods' });
  assert.deepEqual([namesOf(plan), hostedBy(plan, 'minikube').length], [['minikube'], 4]);
});

test('flags override the file, which overrides --like and extends its nodes', () => {
  const file = { etcd: 3, timings: 'light', nodes: [{ labels: { zone: 'a' } }, { cpu: 2 }] };
  const plan = up({ like: 'minikube', timings: 'lab' }, file);
  assert.deepEqual([plan.timings, membersOf(plan, 'etcd').length], ['lab', 3]);
  assert.deepEqual(namesOf(plan), ['minikube', 'minikube-m02']);
  assert.partialDeepStrictEqual(nodesOf(plan)[0]?.node?.labels, {
    zone: 'a',
    'minikube.k8s.io/primary': 'true',
  });

  const cpus = (nodes: object[]) => nodesOf(up({ like: 'kubeadm' }, { nodes })).map(({ node }) => node?.cpu);
  assert.deepEqual(cpus([{ cpu: 2 }]), [undefined, '2']);
  assert.deepEqual(cpus([{ name: 'controlplane', cpu: 2 }]), ['2', undefined]);
});

test('--like leaves an existing lab of that sort unchanged, and rejects any other', () => {
  const plan = up({ like: 'kubeadm', etcd: 3 });
  assert.deepEqual(up({ like: 'kubeadm' }, {}, plan), plan);
  assert.throws(() => up({ like: 'minikube' }, {}, plan), /was not created with "--like minikube"/);
  assert.throws(() => up({ like: 'k3s' }), /invalid argument "k3s" for "--like"/);
});

test('a new node can be listed between existing ones', () => {
  const named = (...names: string[]) => ({ nodes: names.map((name) => ({ name })) });
  assert.deepEqual(namesOf(up({}, named('a', 'b', 'c'), up({}, named('a', 'c')))), ['a', 'c', 'b']);
});

test('invalid and repeated names are rejected', () => {
  assert.throws(() => up({}, { nodes: [{ name: 'etcd-1' }] }), /invalid node name "etcd-1"/);
  assert.throws(() => up({}, { nodes: [{ name: 'a' }, { name: 'a' }] }), /same name/);
  assert.throws(() => up({}, { nodes: [{ name: 'a', count: 2 }] }), /same name/);
  assert.throws(() => up({}, { nodes: [{ name: 'node-2' }, {}] }), /two nodes would have the name "node-2"/);
  assert.throws(() => up({}, { nodePrefix: 'etcd-' }), /invalid node name "etcd-01"/);
  assert.throws(() => up({}, { context: 'a b' }), /context/);
});
