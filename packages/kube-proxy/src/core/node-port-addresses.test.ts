import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ServicePort } from '@kubelab/api/service-ports';
import { compileIptables } from './iptables.ts';
import { virtualServers } from './ipvs.ts';
import { compileRules } from './nftables.ts';
import { nodePortAddresses, nodePortAddressesProblem } from './node-port-addresses.ts';
import { localhostRelays } from './relays.ts';

const base = { clusterCidr: '10.244.0.0/16', serviceCidr: '10.96.0.0/16', bridgeBypass: false };
const targets = [{ address: '10.244.0.2', port: 80 }];
const web = {
  id: 'default/web',
  protocol: 'tcp',
  port: 80,
  nodePort: 30080,
  addresses: ['10.96.0.7'],
  externalAddresses: [],
  internal: targets,
  external: targets,
  everywhere: targets,
} as unknown as ServicePort;

test('--nodeport-addresses takes keywords and CIDRs, and a family without any stays open', () => {
  const of = (words: string, family: 'IPv4' | 'IPv6') =>
    Object.values(nodePortAddresses(words.split(','), '192.0.2.1,2001:db8::1', family));
  assert.deepEqual(of('primary,localhost', 'IPv4'), [['192.0.2.1/32', '127.0.0.0/8'], false]);
  assert.deepEqual(of('primary,localhost', 'IPv6'), [['2001:db8::1/128', '::1/128'], true]);
  assert.deepEqual(of('all,localhost', 'IPv6'), [undefined, true]);
  assert.deepEqual(of('all', 'IPv6'), [undefined, false]);
  assert.deepEqual(of('10.0.0.0/8', 'IPv6'), [undefined, false]);
  assert.equal(nodePortAddressesProblem(['all', '10.0.0.0/8']), undefined);
  assert.match(nodePortAddressesProblem(['10.0.0.1']) ?? '', /expected CIDRs/);
});

test('each kernel mode opens node ports only on the selected addresses', () => {
  const settings = { ...base, nodePortRanges: ['192.0.2.0/24'] };
  const nodePortRule = (more: object) =>
    compileRules([web], { ...base, ...more }).chains.get('services')?.[1];
  assert.match(nodePortRule(settings) ?? '', /^fib daddr type local ip daddr \{ 192.0.2.0\/24 \} meta/);
  assert.match(nodePortRule({ closesLocalhost: true }) ?? '', /ip daddr != 127.0.0.0\/8/);
  assert.match(
    JSON.stringify([...compileIptables([web], settings).nat]),
    /"-d 192.0.2.0\/24 [^"]*NODEPORTS"/,
  );

  const nodeNetworks = ['192.0.2.1/24', '198.51.100.1/24'];
  const servers = virtualServers([web], { ...settings, nodeNetworks, scheduler: 'rr' });
  assert.deepEqual(
    [...servers.values()].map(({ address }) => address),
    ['10.96.0.7', '192.0.2.1'],
  );
});

test('only TCP node ports are relayed on ::1', () => {
  const { relays, addresses } = localhostRelays([web, { ...web, protocol: 'udp' }]);
  assert.deepEqual([[...relays.keys()], addresses.size], [['tcp [::1]:30080'], 0]);
});
