import assert from 'node:assert/strict';
import type { NetworkInterfaceInfo } from 'node:os';
import { test } from 'node:test';
import { ownInterfaces } from './own-network.ts';

const at = (address: string, internal = false) =>
  ({ address, internal, family: address.includes(':') ? 'IPv6' : 'IPv4' }) as NetworkInterfaceInfo;

test("ownInterfaces selects the network interface by the lab's CIDR, not by the interface name", () => {
  const eth1 = [at('172.19.0.4'), at('fd00::4')];
  const all = {
    lo: [at('127.0.0.1', true)],
    eth0: [at('172.18.0.2'), at('fc00::2')],
    eth1,
    cni0: [at('10.244.0.1')],
  };
  assert.deepEqual(ownInterfaces(all, '172.19.0.0/16'), { own: { eth1 }, otherAddresses: ['172.18.0.2'] });
  assert.deepEqual(ownInterfaces(all, ''), { own: all, otherAddresses: [] });
});
