import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { memberCommand } from './member-command.ts';
import { withoutStandby } from './standby.ts';
import { findMember, fromHost, inside, type LabPlan, membersOf } from './plan.ts';
import { type Allocator, extendPlan, type LabRequest, planLab } from './planning.ts';

const request: LabRequest = {
  name: 'lab',
  driver: 'netns',
  timings: 'lab',
  nodes: 3,
  etcd: 3,
  apiservers: 2,
  nodeCpu: '4',
  nodeMemory: '4Gi',
};

function allocator(): Allocator {
  let port = 40_000;
  return {
    port: () => port++,
    apiPort: () => 6443,
    pagePort: () => 6480,
    webPorts: () => ({ web: 6080, webTls: 6043 }),
    subnet: () => 7,
  };
}

function member(plan: LabPlan, name: string) {
  const found = findMember(plan, name);
  assert.ok(found, name);
  return found;
}

suite('lab plan', () => {
  test('standby replicas start after the other components, but no etcd member counts as a standby', () => {
    const plan = planLab(request, allocator());
    const { needed, standby } = withoutStandby(plan.members);
    const names = standby.map(({ name }) => name).toSorted();
    assert.deepEqual(names, ['apiserver-2', 'controller-manager-2', 'scheduler-2']);
    assert.equal(needed.length + standby.length, plan.members.length);
    const isUp = (member: { name: string }) => !['apiserver-1', 'scheduler-2'].includes(member.name);
    const left = withoutStandby(plan.members.filter(isUp));
    assert.deepEqual(
      left.standby.map(({ name }) => name),
      ['controller-manager-2'],
    );
  });

  test('a large lab starts all its API servers at once', () => {
    const { standby } = withoutStandby(
      planLab({ ...request, driver: 'hollow', nodes: 101 }, allocator()).members,
    );
    assert.deepEqual(standby.map(({ name }) => name).toSorted(), ['controller-manager-2', 'scheduler-2']);
  });

  test("kubelet flags apply to each new node, and a node's own flags take precedence", () => {
    const kubeletExtraArgs = { 'max-pods': '20', 'system-reserved': 'cpu=1,memory=1Gi' };
    const nodeSettings = [{ kubeletExtraArgs: { 'max-pods': '5' } }];
    const first = planLab({ ...request, nodes: 1 }, allocator());
    const plan = extendPlan(first, { ...request, nodes: 2, kubeletExtraArgs }, allocator());
    const more = planLab({ ...request, nodes: 2, kubeletExtraArgs, nodeSettings }, allocator());
    const argsOf = (from: LabPlan, name: string) =>
      memberCommand(from, member(from, name), { config: '/c', data: '/d' }).filter((word) =>
        word.startsWith('--kubelet-arg'),
      );
    assert.deepEqual(argsOf(plan, 'node-1'), []);
    const reserved = '--kubelet-arg=system-reserved=cpu=1,memory=1Gi';
    assert.deepEqual(argsOf(plan, 'node-2'), ['--kubelet-arg=max-pods=20', reserved]);
    assert.deepEqual(argsOf(more, 'node-1'), ['--kubelet-arg=max-pods=5', reserved]);
  });

  test('the default lab has a replicated control plane, a load balancer, an image server and 3 nodes', () => {
    const plan = planLab(request, allocator());
    assert.deepEqual(
      plan.members.map(({ name }) => name),
      [
        'etcd-1',
        'etcd-2',
        'etcd-3',
        'apiserver-1',
        'apiserver-2',
        'lb-1',
        'images-1',
        'node-1',
        'node-2',
        'node-3',
        'controller-manager-1',
        'controller-manager-2',
        'scheduler-1',
        'scheduler-2',
        'dashboard-1',
      ],
    );
  });

  test('addresses and ports are unique within a lab for every driver', () => {
    for (const driver of ['netns', 'hollow', 'docker'] as const) {
      const plan = planLab({ ...request, driver, nodes: 50 }, allocator());
      const places = plan.members.flatMap((each) =>
        Object.keys(each.ports).map((port) => inside(each, port)),
      );
      assert.equal(new Set(places).size, places.length, driver);
    }
  });

  test('PLAN-1 adding nodes does not change existing members', () => {
    const plan = planLab(request, allocator());
    const more = extendPlan(plan, { ...request, nodes: 5, etcd: 5 }, allocator());
    assert.deepEqual(more.members.slice(0, plan.members.length), plan.members);
    assert.equal(membersOf(more, 'node').length, 5);
    assert.equal(membersOf(more, 'etcd').length, 3);
    assert.deepEqual(extendPlan(more, { ...request, nodes: 1 }, allocator()), more);
  });

  test('with the docker driver, components reach each other by host name, and the host uses published ports', () => {
    const plan = planLab({ ...request, driver: 'docker' }, allocator());
    assert.equal(inside(member(plan, 'etcd-2'), 'client'), 'etcd-2:2379');
    assert.match(fromHost(plan, member(plan, 'etcd-2'), 'client'), /^127\.0\.0\.1:4\d{4}$/);
    assert.throws(() => fromHost(plan, member(plan, 'apiserver-1'), 'rest'), /not published/);
  });

  test('an etcd member is started with all of its peers', () => {
    const plan = planLab(request, allocator());
    const words = memberCommand(plan, member(plan, 'etcd-1'), { config: '/c', data: '/d' });
    assert.equal(words[0], 'etcd-lite');
    assert.ok(
      words.includes(
        '--initial-cluster=etcd-1=https://10.89.7.11:2380,etcd-2=https://10.89.7.12:2380,etcd-3=https://10.89.7.13:2380',
      ),
    );
  });

  test("etcd's --max-txn-ops is large enough for a Service that allocates every NodePort", () => {
    const plan = planLab(request, allocator());
    const words = memberCommand(plan, member(plan, 'etcd-1'), { config: '/c', data: '/d' });
    // One transaction writes a key for each node port, plus the Service, a quota, and two keys for each of
    // its IP addresses.
    assert.ok(Number(/--max-txn-ops=(\d+)/.exec(words.join(' '))?.[1]) >= 32_768 - 30_000 + 6);
  });

  test('the load balancer listens on specific addresses instead of 0.0.0.0 if a component uses the same port', () => {
    const listeners = (apiPort: number) => {
      const listen = { address: '0.0.0.0', names: ['192.0.2.1'] };
      const plan = planLab({ ...request, apiPort, listen }, { ...allocator(), apiPort: () => apiPort });
      const words = memberCommand(plan, member(plan, 'lb-1'), { config: '/c', data: '/d' });
      return words.find((word) => word.startsWith('--listen='));
    };
    assert.equal(listeners(6443), '--listen=10.89.7.31:6443,127.0.0.1:6443,192.0.2.1:6443');
    assert.equal(listeners(7443), '--listen=10.89.7.31:6443,0.0.0.0:7443');
  });

  test('the load balancer listens on the loopback port used in the kubeconfig', () => {
    const plan = planLab(request, allocator());
    const words = memberCommand(plan, member(plan, 'lb-1'), { config: '/c', data: '/d' });
    assert.ok(
      words.includes(`--listen=10.89.7.31:6443,${fromHost(plan, member(plan, 'lb-1'), 'rest')}`),
      words.join(' '),
    );
  });

  test("--timings=kubernetes gives members upstream's timeouts", () => {
    const plan = planLab({ ...request, timings: 'kubernetes' }, allocator());
    const words = (name: string) => memberCommand(plan, member(plan, name), { config: '/c', data: '/d' });
    const manager = words('controller-manager-1');
    for (const flag of [
      'leader-elect-lease-duration=15s',
      'leader-elect-renew-deadline=10s',
      'leader-elect-retry-period=2s',
    ]) {
      assert.ok(manager.includes(`--${flag}`), flag);
    }
    for (const flag of ['node-monitor-grace-period=50000ms', 'unhealthy-zone-threshold=0.55']) {
      assert.ok(manager.includes(`--${flag}`), flag);
    }
    assert.ok(words('apiserver-1').includes('--default-unreachable-toleration-seconds=300'));
    assert.ok(words('node-1').includes('--node-lease-duration-seconds=40'));
  });

  test('only components with a standby replica use short leader election timeouts', () => {
    const deadlines = (apiservers: number) => {
      const plan = planLab({ ...request, apiservers }, allocator());
      const words = memberCommand(plan, member(plan, 'controller-manager-1'), { config: '/c', data: '/d' });
      return words.filter((word) => word.startsWith('--leader-elect-renew-deadline'));
    };
    assert.deepEqual(deadlines(1), ['--leader-elect-renew-deadline=10s']);
    assert.deepEqual(deadlines(2), ['--leader-elect-renew-deadline=3s']);
  });
});
