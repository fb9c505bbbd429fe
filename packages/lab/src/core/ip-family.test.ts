import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SMALL_LAB } from '../testing/plans.ts';
import { labNetworks, memberIpv6, nodeIps, ownNodeAddresses } from './ip-family.ts';
import { memberCommand } from './member-command.ts';
import { membersOf } from './plan.ts';
import { type LabRequest, planLab } from './planning.ts';

let port = 20_000;
const allocator = {
  port: () => port++,
  apiPort: () => port++,
  pagePort: () => port++,
  webPorts: () => ({ web: port++, webTls: port++ }),
  subnet: () => 3,
};
const planOf = (ipFamily: LabRequest['ipFamily'], driver: LabRequest['driver'] = 'netns') =>
  planLab({ ...SMALL_LAB, driver, ipFamily }, allocator);
const paths = { config: '/c', data: '/d' };

test('a dual-stack lab has networks of both families, and each node has an address in both', () => {
  const plan = planOf('dual');
  assert.equal(plan.clusterCidr, '10.244.0.0/16,fd00:10:244::/56');
  assert.equal(plan.dnsIp, '10.96.0.10,fd00:10:96::a');
  const [node] = membersOf(plan, 'node');
  assert.ok(node);
  assert.equal(nodeIps(plan, node), '10.89.3.101,fd00:10:89:3::65');
  assert.equal(memberIpv6(plan, '10.89.3.201'), 'fd00:10:89:3::c9');
  const [manager] = membersOf(plan, 'controller-manager');
  assert.ok(manager);
  const words = memberCommand(plan, manager, paths).join(' ');
  assert.match(
    words,
    /--load-balancer-range=10\.89\.3\.201-10\.89\.3\.250,fd00:10:89:3::c9-fd00:10:89:3::fa/,
  );
});

test('nodes of an IPv6 lab report their IPv6 address, and the API server listens on both families', () => {
  const plan = planOf('ipv6');
  const [node] = membersOf(plan, 'node');
  const [apiserver] = membersOf(plan, 'apiserver');
  assert.ok(node && apiserver);
  assert.equal(nodeIps(plan, node), 'fd00:10:89:3::65');
  const words = memberCommand(plan, apiserver, paths);
  assert.ok(words.includes('--bind-address=10.89.3.21,fd00:10:89:3::15'));
  assert.ok(words.includes('--advertise-address=fd00:10:89:3::15'));
});

test('an IPv4 lab has no IPv6 settings', () => {
  const plan = planOf(undefined);
  assert.deepEqual(
    [plan.ipFamily, plan.clusterCidr, plan.serviceCidr],
    [undefined, '10.244.0.0/16', '10.96.0.0/16'],
  );
});

test('rejects networks that do not match the IP family, and gives an example', () => {
  const wrong: [Parameters<typeof labNetworks>[0], string][] = [
    ['ipv4', 'fd00::/56'],
    ['dual', '10.1.0.0/16'],
    ['dual', 'fd00::/56,10.1.0.0/16'],
    ['ipv6', 'nonsense'],
    ['ipv6', 'fd00::/120'],
  ];
  for (const [family, podSubnet] of wrong)
    assert.throws(() => labNetworks(family, { podSubnet }), /podSubnet/);
  const networks = labNetworks('dual', { podSubnet: '10.1.0.0/16, fd01::/48' });
  assert.equal(networks.clusterCidr, '10.1.0.0/16,fd01::/48');
});

test("a node container detects its own addresses, and reports only those in the cluster's IP families", () => {
  const plan = planOf('dual', 'docker');
  const [node] = membersOf(plan, 'node');
  const [manager] = membersOf(plan, 'controller-manager');
  assert.ok(node && manager);
  assert.ok(!memberCommand(plan, node, paths).some((word) => /^--(node|listen)-ip/.test(word)));
  assert.match(
    memberCommand(plan, manager, paths).join(' '),
    /--load-balancer-range=auto,fd00:10:89:3::c9-fd00:10:89:3::fa/,
  );
  const at = (address: string, scopeid = 0, internal = false) => ({
    address,
    internal,
    scopeid,
    family: address.includes(':') ? 'IPv6' : 'IPv4',
  });
  const interfaces = {
    lo: [at('127.0.0.1', 0, true), at('::1', 0, true)],
    eth0: [at('172.18.0.5'), at('fe80::5', 2), at('fd00:10:89:3::5')],
  };
  const both = '172.18.0.5,fd00:10:89:3::5';
  const [four, six] = ['10.244.0.0/16', 'fd00:10:244::/56'];
  assert.deepEqual(ownNodeAddresses(interfaces, `${four},${six}`), { nodeIp: both, listenIps: both });
  assert.deepEqual(ownNodeAddresses(interfaces, six), { nodeIp: 'fd00:10:89:3::5', listenIps: both });
  assert.deepEqual(ownNodeAddresses(interfaces, four), { nodeIp: '172.18.0.5', listenIps: undefined });
  assert.throws(() => ownNodeAddresses({ eth0: [at('172.18.0.5')] }, six), /no IPv6 address/);
});
