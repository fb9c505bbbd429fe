import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_CLUSTER_DNS, DEFAULT_POD_CIDRS, DEFAULT_SERVICE_CIDRS } from './default-networks.ts';
import { addressAt, parseNetwork } from './ip.ts';

test('each default network has the right IP family, and the DNS address is the tenth Service address', () => {
  for (const cidrs of [DEFAULT_POD_CIDRS, DEFAULT_SERVICE_CIDRS])
    for (const [family, cidr] of Object.entries(cidrs)) assert.equal(parseNetwork(cidr)?.family, family);
  const services = parseNetwork(DEFAULT_SERVICE_CIDRS.IPv4);
  assert.equal(services && addressAt(services, 10), DEFAULT_CLUSTER_DNS);
});
