import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ServicePort, Target } from '@kubelab/api/service-ports';
import { changedUdp, staleFlows } from './stale-flows.ts';

const service = { address: '10.96.0.7', port: 53 };
const nodePort = { address: '192.0.2.1', port: 30_053 };
const a = { address: '10.244.0.2', port: 8080 };
const b = { address: '10.244.0.3', port: 8080 };

function port(everywhere: Target[], more: Partial<ServicePort> = {}): ServicePort {
  return {
    id: 'a',
    protocol: 'udp',
    port: service.port,
    addresses: [service.address],
    externalAddresses: [],
    nodePort: nodePort.port,
    internal: everywhere,
    external: everywhere,
    everywhere,
    keepsSource: false,
    ...more,
  };
}

/** Reports whether a flow would be deleted when the ports change from `before` to `after`. */
function isStale(before: ServicePort[], after: ServicePort[], destination: Target, endpoint: Target) {
  const listing =
    `udp      17 29 src=10.244.1.9 dst=${destination.address} sport=1234 dport=${destination.port} [UNREPLIED] ` +
    `src=${endpoint.address} dst=10.244.1.9 sport=${endpoint.port} dport=1234 mark=0 use=1\n`;
  const stale = staleFlows(listing.repeat(2), changedUdp(before, after));
  if (stale.length > 0) assert.deepEqual(stale, [{ destination, endpoint }]);
  return stale.length > 0;
}

test('PROXY-5 removing an endpoint, targetPort or Service makes its conntrack entries stale, including NodePort ones', () => {
  for (const destination of [service, nodePort]) {
    assert(isStale([port([a, b])], [port([b])], destination, a));
    assert(isStale([port([a])], [port([{ ...a, port: 9090 }])], destination, a));
    assert(isStale([port([a])], [], destination, a));
    assert(!isStale([port([a, b])], [port([b])], destination, b));
  }
});

test('PROXY-5 a flow to a terminating local endpoint is stale once the endpoint is gone', () => {
  const terminating = port([b], { internal: [a] });
  assert(!isStale([port([a, b])], [terminating], service, a));
  assert(isStale([terminating], [port([b], { internal: [] })], service, a));
});

test('PROXY-5 stale conntrack entries are detected even if they predate the Service or a proxy restart', () => {
  assert(isStale([], [port([a])], nodePort, nodePort));
  assert(isStale([], [port([a])], service, b));
});

test('flows unrelated to a Service are never stale, and IPv6 addresses match in any notation', () => {
  const other = { address: '192.0.2.53', port: 53 };
  assert(!isStale([], [port([a])], other, other));
  const six = port([{ address: 'fd00:0::2', port: 80 }], { addresses: ['fd01::7'] });
  assert(!isStale([], [six], { address: 'fd01::7', port: 53 }, { address: 'fd00::2', port: 80 }));
  const same = port([a]);
  assert.equal(changedUdp([same], [same, port([b], { protocol: 'tcp' })]).size, 0);
});
