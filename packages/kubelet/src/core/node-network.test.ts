import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sampleNode, samplePod } from '../testing/sample-objects.ts';
import { hostPortsOf, nftRules, ownAddresses, planRoutes, wantedRoutes } from './node-network.ts';
import type { NodeObject } from './types.ts';

test("the kubelet adds a route to each other node's pod CIDR, and removes its own stale routes", () => {
  const nodes = [
    sampleNode('node-1', '192.0.2.1', '10.244.1.0/24'),
    sampleNode('node-2', '192.0.2.2', '10.244.2.0/24'),
    sampleNode('node-3', '192.0.2.3', undefined),
    sampleNode('evil', '192.0.2.4', 'not-a-cidr'),
  ];
  const wanted = wantedRoutes(nodes, 'node-1');
  assert.deepEqual(wanted, [{ cidr: '10.244.2.0/24', via: '192.0.2.2' }]);
  const moved = { cidr: '10.244.2.0/24', via: '192.0.2.9' };
  const gone = { cidr: '10.244.7.0/24', via: '192.0.2.7' };
  assert.deepEqual(planRoutes(wanted, [moved, gone]), { replace: wanted, remove: [gone] });
  assert.deepEqual(planRoutes(wanted, wanted), { replace: [], remove: [] });
});

test('traffic that leaves the pod network is masqueraded, and host ports are forwarded to pods', () => {
  const ports = hostPortsOf(
    samplePod({ containers: [{ name: 'web', ports: [{ containerPort: 80, hostPort: 8080 }] }] }),
    '10.244.1.2',
  );
  const input = {
    podCidr: '10.244.1.0/24',
    clusterCidr: '10.244.0.0/16',
    ownIps: ['192.0.2.1'],
    dnsIps: ['10.96.0.10'],
    hostPorts: ports,
  };
  const rules = nftRules(input);
  const fromPods = 'ip saddr 10.244.1.0/24 ip daddr { 10.244.1.2 } ct status dnat masquerade';
  assert.match(rules, /ip saddr 127\.0\.0\.0\/8 ip daddr \{ 10\.244\.1\.2 \} ct status dnat masquerade/);
  assert.ok(!rules.includes(fromPods), 'a pod is seen by its own address');
  assert.match(
    rules,
    /ip saddr 10\.244\.1\.0\/24 ip daddr != \{ 10\.244\.0\.0\/16, 224\.0\.0\.0\/4 \} masquerade/,
  );
  assert.match(rules, /ip daddr \{ 127\.0\.0\.0\/8, 192\.0\.2\.1 \} tcp dport 8080 dnat to 10\.244\.1\.2:80/);
  assert.deepEqual(
    hostPortsOf(samplePod({ hostNetwork: true, containers: samplePod().spec.containers }), '1.2.3.4'),
    [],
  );
});

test('a dual-stack node has pod CIDR routes and nftables rules for both IPv4 and IPv6', () => {
  const spec = { podCIDR: '10.244.2.0/24', podCIDRs: ['10.244.2.0/24', 'fd00:244:2::/64'] };
  const addresses = ['192.0.2.2', 'fd00::2'].map((address) => ({ type: 'InternalIP', address }));
  const other = { metadata: { name: 'node-2' }, spec, status: { addresses } } as unknown as NodeObject;
  assert.deepEqual(wantedRoutes([other], 'node-1'), [
    { cidr: '10.244.2.0/24', via: '192.0.2.2' },
    { cidr: 'fd00:244:2::/64', via: 'fd00::2' },
  ]);
  const web = { name: 'web', ports: [{ containerPort: 80, hostPort: 8080 }] };
  const hostPorts = ['10.244.1.2', 'fd00:244:1::2'].flatMap((ip) =>
    hostPortsOf(samplePod({ containers: [web] }), ip),
  );
  const rules = nftRules({
    podCidr: '10.244.1.0/24,fd00:244:1::/64',
    clusterCidr: '10.244.0.0/16,fd00:244::/56',
    ownIps: ['192.0.2.1', 'fd00::1'],
    dnsIps: [],
    hostPorts,
  });
  assert.match(rules, /ip saddr 10\.244\.1\.0\/24 ip daddr != \{ 10\.244\.0\.0\/16, 224/);
  assert.match(rules, /ip6 saddr fd00:244:1::\/64 ip6 daddr != \{ fd00:244::\/56, ff00::\/8 \} masquerade/);
  assert.match(rules, /tcp dport 8080 dnat to \[fd00:244:1::2\]:80/);
});

test('the addresses that kube-proxy binds for Services are not addresses of the node', () => {
  const bound = (...cidrs: string[]) => cidrs.map((cidr) => ({ cidr }));
  const interfaces = {
    lo: bound('127.0.0.1/8', '::1/128'),
    'lo:kube': bound('10.96.0.7/32'),
    'kube-ipvs0': bound('10.96.0.8/32'),
    eth0: bound('192.0.2.1/24', '198.51.100.7/32', 'fd00::1/64', 'fd00::200/128', 'fe80::1/64'),
    'eth0:lb': bound('192.0.2.200/32'),
  };
  assert.deepEqual(ownAddresses(interfaces, undefined), ['192.0.2.1', '198.51.100.7', 'fd00::1']);
  assert.deepEqual(ownAddresses({}, sampleNode('node-1', '192.0.2.1', undefined)), ['192.0.2.1']);
});
