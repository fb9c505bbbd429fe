import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_CLUSTER_DNS, DEFAULT_POD_CIDRS, DEFAULT_SERVICE_CIDRS } from './default-networks.ts';
import { addressAt, parseNetwork } from './ip.ts';

test('the default pod and Service CIDRs have the right IP family, and cluster DNS is the tenth Service IP', () => {
  for (const cidrs of [DEFAULT_POD_CIDRS, DEFAULT_SERVICE_CIDRS])
    for (const [family, cidr] of Object.entries(cidrs)) assert.equal(parseNetwork(cidr)?.family, family);
  const services = parseNetwork(DEFAULT_SERVICE_CIDRS.IPv4);
  assert.equal(services && addressAt(services, 10), DEFAULT_CLUSTER_DNS);
});
