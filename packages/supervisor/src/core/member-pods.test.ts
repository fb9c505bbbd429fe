import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { isMemberPod, isMirrorPod, type Pod, type PodStatus } from '@kubelab/api';
import { memberPodId } from '@kubelab/api/pods';
import {
  type Allocator,
  type DriverName,
  type LabPlan,
  type LabRequest,
  memberCommand,
  planLab,
} from '@kubelab/lab/plan';
import type { KeptProcess } from '@kubelab/lab/processes';
import { hasStateChanged, isSamePod, memberOfPod, memberPods, memberPodStatus } from './member-pods.ts';

function planned(driver: DriverName, more: Partial<LabRequest> = {}) {
  let port = 20_000;
  const next = () => port++;
  const allocate: Allocator = {
    port: next,
    apiPort: next,
    pagePort: next,
    webPorts: () => ({ web: next(), webTls: next() }),
    subnet: () => 7,
  };
  const size = { nodes: 2, etcd: 1, apiservers: 1, nodeCpu: '4', nodeMemory: '4Gi' };
  return planLab({ name: 'lab', driver, timings: 'lab', ...size, ...more }, allocate);
}

const podsIn = (plan: LabPlan) =>
  memberPods(plan, (member) => memberCommand(plan, member, { config: `/lab/${member.name}`, data: 'data' }));
const podsOf = (driver: DriverName) => podsIn(planned(driver));

suite('pods that represent cluster components', () => {
  test('each control plane component gets one mirror pod, and each non-hollow node gets a DNS pod and a kube-proxy pod', () => {
    const names = podsOf('netns').map(({ pod }) => pod.metadata.name);
    assert.deepEqual(names.toSorted(), [
      'dns-node-1',
      'dns-node-2',
      'etcd-1',
      'kube-apiserver-1',
      'kube-controller-manager-1',
      'kube-proxy-node-1',
      'kube-proxy-node-2',
      'kube-scheduler-1',
    ]);
    assert.equal(podsOf('hollow').length, 4);
    const dns = podsOf('netns').find(({ pod }) => pod.metadata.name === 'dns-node-1');
    assert.deepEqual(dns?.pod.metadata.labels, { 'k8s-app': 'kube-dns' });
  });

  test('an add-on that runs in ordinary pods gets no mirror pod', () => {
    const onNode = (more: Partial<LabRequest>) =>
      podsIn(planned('docker', more)).flatMap(({ member, pod }) =>
        member.name === 'node-1' ? [pod.metadata.name] : [],
      );
    assert.deepEqual([onNode({ cni: 'none' }), onNode({ init: 'systemd' })], [['kube-proxy-node-1'], []]);
  });

  test("in a kind cluster the control plane's pods have kubeadm's names, and nodes have no mirror pods", () => {
    const nodeSettings = [{ name: 'a-worker' }, { name: 'a-control-plane' }];
    const plan = planned('netns', { kindAddons: [], nodeSettings });
    assert.deepEqual(
      podsIn(plan)
        .map(({ pod }) => pod.metadata.name)
        .toSorted(),
      ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'].map(
        (name) => `${name}-a-control-plane`,
      ),
    );
    assert.equal(memberOfPod(plan.members, 'kube-scheduler-a-control-plane')?.member.name, 'scheduler-1');
    assert.equal(memberOfPod(plan.members, 'coredns-a-worker')?.component, 'dns');
  });

  test("with kubeadm's conventions, the control plane and DNS take up room on the control-plane node", () => {
    const nodeSettings = [{ name: 'minikube', role: 'control-plane' as const }];
    const requesting = (more: Partial<LabRequest>) =>
      podsIn(planned('netns', { nodeSettings, ...more })).filter(
        ({ pod }) => pod.spec.containers[0]?.resources,
      );
    const pods = requesting({ conventions: 'kubeadm' });
    assert.deepEqual(
      pods.map(({ pod: { metadata, spec } }) =>
        [metadata.name, spec.nodeName, spec.containers[0]?.resources?.requests?.['cpu']].join(' '),
      ),
      [
        'etcd-minikube minikube 100m',
        'kube-apiserver-minikube minikube 250m',
        'dns-minikube minikube 100m',
        'kube-controller-manager-minikube minikube 200m',
        'kube-scheduler-minikube minikube 100m',
      ],
    );
    const members = pods.map(({ member }) => member);
    assert.deepEqual(
      pods.map(({ pod }) => memberOfPod(members, memberPodId(pod))?.member),
      members,
    );

    assert.deepEqual(requesting({}), []);
    assert.deepEqual(requesting({ conventions: 'kubeadm', nodeCpu: '1' }), []);
  });

  test('nodeName is the real node for kube-proxy pods, and the placeholder "control-plane" for control plane pods', () => {
    const nodes = Object.fromEntries(
      podsOf('netns').map(({ pod }) => [pod.metadata.name, pod.spec.nodeName]),
    );
    assert.equal(nodes['kube-proxy-node-2'], 'node-2');
    assert.equal(nodes['kube-apiserver-1'], 'control-plane');
    const [{ pod } = {}] = podsOf('netns');
    assert.ok(pod && isMemberPod(pod) && isMirrorPod(pod as unknown as Pod));
  });

  test("isSamePod returns false if the pod's labels were changed or it is being deleted", () => {
    const [wanted] = podsOf('netns');
    assert.ok(wanted);
    assert.ok(isSamePod(structuredClone(wanted.pod), wanted.pod));
    const deletionTimestamp = '2026-01-01T00:00:00Z';
    const deleted = { ...wanted.pod, metadata: { ...wanted.pod.metadata, deletionTimestamp } };
    assert.ok(!isSamePod(deleted, wanted.pod));
    const changed = { ...wanted.pod, metadata: { ...wanted.pod.metadata, labels: { component: 'mine' } } };
    assert.ok(!isSamePod(changed, wanted.pod));
  });

  test("MEMBERS-1 a mirror pod's status reflects whether its process is running, paused, killed or restarted", () => {
    const wanted = podsOf('netns').find(({ member }) => member.kind === 'scheduler');
    assert.ok(wanted);
    let nowMs = Date.UTC(2026, 0, 1);
    let status: PodStatus | undefined;
    const observe = (process: Omit<KeptProcess, 'name' | 'restarts'>) => {
      nowMs += 5000;
      const before = status;
      status = memberPodStatus(wanted, { name: 'scheduler-1', restarts: 0, ...process }, before, nowMs);
      const [container] = status.containerStatuses ?? [];
      const [state = ''] = Object.keys(container?.state ?? {});
      return [hasStateChanged(before, status), state, container?.ready, container?.restartCount];
    };
    const exitCode = () => status?.containerStatuses?.[0]?.state?.terminated?.exitCode;

    assert.deepEqual(observe({ state: 'running', pid: 10 }), [true, 'running', true, 0]);
    assert.deepEqual(observe({ state: 'running', pid: 10 }), [false, 'running', true, 0]);
    assert.equal(status?.podIP, wanted.member.address);
    assert.deepEqual(observe({ state: 'paused', pid: 10 }), [true, 'running', false, 0]);
    assert.deepEqual(observe({ state: 'down', lastEnd: 'SIGKILL' }), [true, 'terminated', false, 0]);
    assert.equal(exitCode(), 137);
    assert.deepEqual(observe({ state: 'down', lastEnd: 'SIGKILL' }), [false, 'terminated', false, 0]);
    assert.deepEqual(observe({ state: 'running', pid: 11 }), [true, 'running', true, 1]);
    assert.deepEqual(observe({ state: 'waiting', lastEnd: 'exit 1' }), [true, 'waiting', false, 1]);
    assert.deepEqual(observe({ state: 'running', pid: 12 }), [true, 'running', true, 2]);
    assert.equal(status?.containerStatuses?.[0]?.lastState?.terminated?.exitCode, 1);
  });

  test("if a component has never been seen running, its mirror pod's state is waiting (Stopped), not terminated", () => {
    const [wanted] = podsOf('netns');
    assert.ok(wanted);
    const status = memberPodStatus(wanted, undefined, undefined, 0);
    assert.deepEqual(status.containerStatuses?.[0]?.state, { waiting: { reason: 'Stopped' } });
  });
});
