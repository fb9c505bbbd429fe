import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type CachedService,
  canonicalAddress,
  endpointConditions,
  familiesOf,
  hostnameOf,
  isEndpointPod,
  isHeadless,
  podAddress,
  resolvePorts,
} from './endpoint-address.ts';
import type { CachedPod } from './pods.ts';

const metadata = { name: 'web', namespace: 'default', uid: '1', resourceVersion: '1', creationTimestamp: '' };
const service = (spec: CachedService['spec'] = {}): CachedService => ({ metadata, spec });
const pod = (
  spec: Partial<CachedPod['spec']> = {},
  status: CachedPod['status'] = {},
  more = {},
): CachedPod => ({
  metadata: { ...metadata, ...more },
  spec: { containers: [], nodeName: 'n', ...spec },
  status: { podIP: '10.0.0.1', ...status },
});

test('a pod is an endpoint if it has a node and an address, and has not finished', () => {
  const pods = [pod(), pod({ nodeName: '' }), pod({}, { podIP: '' }), pod({}, { phase: 'Succeeded' })];
  assert.deepEqual(pods.map(isEndpointPod), [true, false, false, false]);
});

test('an endpoint is ready if its pod is Ready and not terminating, or with publishNotReadyAddresses', () => {
  const ready = { conditions: [{ type: 'Ready', status: 'True' }] };
  const terminating = pod({}, ready, { deletionTimestamp: '2026-01-01T00:00:00Z' });
  assert.deepEqual(endpointConditions(terminating, service()), {
    ready: false,
    serving: true,
    terminating: true,
  });
  assert.equal(endpointConditions(pod({}, ready), service()).ready, true);
  assert.equal(endpointConditions(pod(), service()).ready, false);
  assert.equal(endpointConditions(pod(), service({ publishNotReadyAddresses: true })).ready, true);
});

test("an endpoint has the pod's address in the Service's IP family, in canonical form", () => {
  const dual = pod({}, { podIPs: [{ ip: '10.0.0.1' }, { ip: 'fd00::1' }] });
  assert.deepEqual([podAddress(dual, 'IPv4'), podAddress(dual, 'IPv6')], ['10.0.0.1', 'fd00::1']);
  assert.deepEqual(
    [podAddress(pod(), 'IPv6'), podAddress(pod({}, { podIP: '' }), 'IPv4')],
    [undefined, undefined],
  );
  assert.deepEqual(['FD00:0::01', '10.0.0.1'].map(canonicalAddress), ['fd00::1', '10.0.0.1']);
});

test("a Service without ipFamilies has its cluster IP's family, or both if it is headless", () => {
  assert.deepEqual(familiesOf(service({ ipFamilies: ['IPv6'], clusterIP: 'None' })), ['IPv6']);
  assert.deepEqual(familiesOf(service({ ipFamilies: [], clusterIP: 'fd00::7' })), ['IPv6']);
  for (const spec of [{}, { clusterIP: 'None' }])
    assert.deepEqual(familiesOf(service(spec)), ['IPv4', 'IPv6']);
  assert.deepEqual([{}, { clusterIP: 'None' }].map(service).map(isHeadless), [false, true]);
});

test('a named targetPort is the port of a container or sidecar with that name and protocol', () => {
  const container = (name: string, containerPort: number, protocol = 'TCP') => ({
    name,
    ports: [{ name, containerPort, protocol }],
  });
  const target = pod({
    containers: [container('dns', 5353, 'UDP'), container('dns', 53)],
    initContainers: [container('init', 1), { ...container('admin', 9000), restartPolicy: 'Always' }],
  });
  const ports = ['dns', 'admin', 'init', 8080, 1, 0].map((targetPort) => ({ port: 80, targetPort }));
  assert.deepEqual(
    resolvePorts(service({ ports }), target).map(({ port }) => port),
    [53, 9000, 8080, 1, 80],
  );
});

test("an endpoint's port has the Service port's name, protocol and appProtocol", () => {
  const port = { name: 'web', port: 80, protocol: 'UDP', appProtocol: 'h3' };
  assert.deepEqual(resolvePorts(service({ ports: [port, { port: 81 }] }), pod()), [
    port,
    { name: '', port: 81, protocol: 'TCP' },
  ]);
});

test('a pod has a DNS name in a Service only with a hostname, and a subdomain that names that Service', () => {
  const named = { hostname: 'a', subdomain: 'web' };
  const pods = [
    pod(named),
    pod({ ...named, hostname: '' }),
    pod({ ...named, subdomain: 'b' }),
    pod(named, {}, { namespace: 'b' }),
  ];
  assert.deepEqual(
    pods.map((one) => hostnameOf(one, service())),
    ['a', undefined, undefined, undefined],
  );
});
