import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import { fallbackRoutes } from '../core/node-network.ts';
import type { NodeObject, PodObject } from '../core/types.ts';
import { NodeNetwork } from './node-network.ts';

function node(name: string, ip: string, podCIDR: string): NodeObject {
  return {
    metadata: { name, uid: name, resourceVersion: '1', creationTimestamp: '' },
    spec: { podCIDR },
    status: { addresses: [{ type: 'InternalIP', address: ip }] },
  };
}

test('NET-1 the kubelet changes only its own routes and nftables table, and does not rewrite correct entries', async () => {
  const clock = new FakeClock();
  const commands: string[] = [];
  let reads = 0;
  let kernel = [{ dst: '10.244.9.0/24', gateway: '192.0.2.9' }];
  let nodes = [node('node-1', '192.0.2.1', '10.244.1.0/24'), node('node-2', '192.0.2.2', '10.244.2.0/24')];
  const network = new NodeNetwork({
    nodeName: 'node-1',
    flags: { 'cluster-cidr': '10.244.0.0/16', 'cluster-dns': ['10.96.0.10'] },
    clock,
    log: silentLogger,
    routeTable: () => Promise.resolve(JSON.stringify(kernel)),
    podCidr: { cidr: '10.244.1.0/24' },
    nodes: { list: () => nodes },
    workers: { addresses: () => [] },
    async run(program, args, input = '') {
      const text = [program, ...args].join(' ');
      if (args.includes('show')) {
        reads++;
        return JSON.stringify(kernel);
      }
      commands.push(program === 'nft' ? `${text} ${/^table \S+ \S+/.exec(input)?.[0]}` : text);
      const [, action, cidr = '', word, via = ''] = args.filter((each) => each !== 'unreachable');
      const gateway = word === 'via' ? via : '';
      kernel = kernel.filter(({ dst }) => dst !== cidr);
      if (action === 'replace') kernel.push({ dst: cidr, gateway });
      return '';
    },
  });
  const stop = new AbortController();
  const running = network.run(stop.signal);
  const settleAndTake = async () => {
    for (let i = 0; i < 20; i++) await clock.advance(0);
    return commands.splice(0);
  };

  await eventually('the first pass', () => commands.length === 4);
  assert.deepEqual(await settleAndTake(), [
    'ip route replace unreachable 10.244.0.0/16 metric 65535 proto 201',
    'ip route replace 10.244.2.0/24 via 192.0.2.2 proto 201',
    'ip route del 10.244.9.0/24 proto 201',
    'nft -f - table ip kubelab-kubelet',
  ]);
  network.kick();
  assert.deepEqual(await settleAndTake(), []);
  assert.equal(reads, 1, 'without a change no program is started');

  kernel = []; // the interface was removed and created again
  await clock.advance(30_000);
  assert.deepEqual(await settleAndTake(), [
    'ip route replace unreachable 10.244.0.0/16 metric 65535 proto 201',
    'ip route replace 10.244.2.0/24 via 192.0.2.2 proto 201',
  ]);

  nodes = [node('node-1', '192.0.2.1', '10.244.1.0/24')];
  network.kick();
  assert.deepEqual(await settleAndTake(), ['ip route del 10.244.2.0/24 proto 201']);
  stop.abort(new Error('over'));
  await running;
});

test("a custom pod network is not made unreachable, because it may contain the host's network", () => {
  assert.deepEqual(fallbackRoutes('192.168.0.0/16,fd00:10:244::/56'), [
    { cidr: 'fd00:10:244::/56', via: '' },
  ]);
});

test('the conntrack entries of a UDP host port are deleted when the port is forwarded to a new pod', async () => {
  const clock = new FakeClock();
  const commands: string[] = [];
  const ports = ['UDP', 'TCP'].map((protocol) => ({ containerPort: 53, hostPort: 5353, protocol }));
  const pod: PodObject = {
    metadata: { name: 'dns', uid: 'dns', resourceVersion: '1', creationTimestamp: '' },
    spec: { containers: [{ name: 'dns', ports }] },
  };
  let podIps = ['10.244.1.2'];
  let nodes: NodeObject[] = [];
  const network = new NodeNetwork({
    nodeName: 'node-1',
    flags: { 'cluster-cidr': '', 'cluster-dns': ['10.96.0.10'] },
    clock,
    log: silentLogger,
    routeTable: async () => '',
    podCidr: { cidr: '10.244.1.0/24' },
    nodes: { list: () => nodes },
    workers: { addresses: () => [{ pod, podIps }] },
    async run(program, args) {
      commands.push([program, ...args].join(' '));
      return '';
    },
  });
  const stop = new AbortController();
  const running = network.run(stop.signal);
  const pass = async () => {
    network.kick();
    for (let i = 0; i < 20; i++) await clock.advance(0);
    return commands.splice(0);
  };
  const withFlows = ['nft -f -', 'conntrack -D -f ipv4 -p udp --dport 5353'];
  assert.deepEqual(await pass(), withFlows);
  nodes = [node('node-1', '192.0.2.1', '10.244.1.0/24')];
  assert.deepEqual(await pass(), ['nft -f -']);
  podIps = ['10.244.1.3'];
  assert.deepEqual(await pass(), withFlows);
  stop.abort(new Error('over'));
  await running;
});

test('NET-1 without nftables, the kubelet writes its rules to dedicated iptables chains', async () => {
  const scripts: string[] = [];
  const hooks: string[] = [];
  const network = new NodeNetwork({
    nodeName: 'node-1',
    flags: { 'cluster-cidr': '10.244.0.0/16', 'cluster-dns': ['10.96.0.10'] },
    clock: new FakeClock(),
    log: silentLogger,
    routeTable: () => Promise.resolve(''),
    podCidr: { cidr: '10.244.1.0/24' },
    nodes: { list: () => [node('node-1', '192.0.2.1', '10.244.1.0/24')] },
    workers: { addresses: () => [] },
    async run(program, args, input = '') {
      if (program === 'nft' || args.includes('-C')) throw new Error('failed');
      if (program === 'iptables-restore') scripts.push(input);
      if (program === 'iptables') hooks.push(args.slice(-3).join(' '));
      return '';
    },
  });
  const stop = new AbortController();
  const running = network.run(stop.signal);
  await eventually('the hooks', () => hooks.length === 3);
  stop.abort();
  await running;
  assert.equal(hooks.at(-1), 'POSTROUTING -j KUBELAB-MASQUERADE');
  assert.match(
    scripts.join(''),
    /--ctorigdst 10.96.0.10 -j RETURN\n.*-d 10.244.0.0\/16 -j RETURN\n.*-d 224.*\n.*-s 10.244.1.0\/24 -j MASQUERADE\nCOMMIT/,
  );
});

test('the rules do not need the optional nftables expression fib', async (t) => {
  const written: string[] = [];
  const ports = [{ containerPort: 80, hostPort: 80 }];
  const pod: PodObject = {
    metadata: { name: 'web', uid: 'web', resourceVersion: '1', creationTimestamp: '' },
    spec: { containers: [{ name: 'web', ports }] },
  };
  const network = new NodeNetwork({
    nodeName: 'node-1',
    flags: { 'cluster-cidr': '', 'cluster-dns': [] },
    clock: new FakeClock(),
    log: silentLogger,
    routeTable: async () => '',
    podCidr: { cidr: '10.244.1.0/24,fd00:1::/64' },
    nodes: { list: () => [] },
    workers: { addresses: () => [{ pod, podIps: ['10.244.1.2', 'fd00:1::2'] }] },
    async run(program, _args, input = '') {
      if (input.includes('fib')) throw new Error('not supported');
      written.push(program);
      return '';
    },
  });
  void network.run(t.signal);
  await eventually('the rules', () => written.length > 0);
  assert.deepEqual(written, ['nft']);
});
