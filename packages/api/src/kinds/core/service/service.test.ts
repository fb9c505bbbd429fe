/** Tests Services, EndpointSlices, ServiceCIDRs and IPAddresses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../../testing/problems.ts';

const SERVICES: Place = ['', 'services'];
const SLICES: Place = ['discovery.k8s.io', 'endpointslices'];
const RANGES: Place = ['networking.k8s.io', 'servicecidrs'];
const ADDRESSES: Place = ['networking.k8s.io', 'ipaddresses'];

const service = (spec: object, annotations?: object) => ({
  metadata: { annotations },
  spec: { ports: [{ port: 80 }], ...spec },
});
const at = (clusterIPs: string[], more: object = {}) =>
  service({ clusterIP: clusterIPs[0], clusterIPs, ...more });

test("a Service's annotations must be consistent with each other and with its type", () => {
  const mode = 'service.kubernetes.io/topology-mode';
  const hints = 'service.kubernetes.io/topology-aware-hints';
  assert.equal(problems(SERVICES, service({}, { [mode]: 'Auto', [hints]: 'Auto' })), '');
  assert.match(
    problems(SERVICES, service({}, { [mode]: 'Auto', [hints]: 'Disabled' })),
    /topology-mode\]: Invalid value: "Auto": must match annotations\[.*topology-aware-hints\]/,
  );
  const ranges = 'service.beta.kubernetes.io/load-balancer-source-ranges';
  const balancer = (text: string) =>
    problems(SERVICES, service({ type: 'LoadBalancer' }, { [ranges]: text }));
  assert.equal(balancer(' 10.0.0.0/8 , 192.168.0.0/16 '), '');
  assert.equal(balancer(' '), '');
  assert.match(
    balancer('10.0.0.0/8,all'),
    /source-ranges\]: Invalid value: "all": must be a valid CIDR value/,
  );
  assert.match(problems(SERVICES, service({}, { [ranges]: '' })), /may only be used when `type` is/);
});

test('cluster IPs must be consistent with each other and with ipFamilies', () => {
  assert.equal(problems(SERVICES, at(['10.0.0.1', 'fd00::1'], { ipFamilies: ['IPv4', 'IPv6'] })), '');
  for (const [fields, message] of [
    [at(['10.0.0.1', '10.0.0.2']), /^spec\.clusterIPs: .*no more than one IP for each IP family$/],
    [at(['None', '10.0.0.2']), /^spec\.clusterIPs: .*'None' must be the first and only value$/],
    [at(['10.0.0.1', 'None']), /^spec\.clusterIPs\[1\]: Invalid value: "None": must be a valid IP address/],
    [at(['10.0.0.1'], { clusterIP: '10.0.0.2' }), /first value must match `clusterIP`$/],
    [at(['10.0.0.1'], { clusterIP: undefined }), /must be empty when `clusterIP` is not specified$/],
    [at(['10.0.0.1'], { ipFamilies: ['IPv6'] }), /expected an IPv6 value as indicated by `ipFamilies\[0\]`$/],
  ] as const)
    assert.match(problems(SERVICES, fields), message);
});

test("a Service's secondary IP and family can be added or removed, but the primary ones are immutable", () => {
  const one = at(['10.0.0.1'], { ipFamilies: ['IPv4'], ipFamilyPolicy: 'SingleStack' });
  const two = at(['10.0.0.1', 'fd00::1'], {
    ipFamilies: ['IPv4', 'IPv6'],
    ipFamilyPolicy: 'PreferDualStack',
  });
  assert.equal(problems(SERVICES, two, one), '');
  assert.equal(problems(SERVICES, one, two), '');
  const unsaid = { ...one, spec: { ...one.spec, ipFamilyPolicy: 'PreferDualStack' } };
  assert.match(
    problems(SERVICES, unsaid, two),
    /releasing the secondary clusterIP\n.*releasing the secondary ipFamily$/,
  );
  const turned = at(['fd00::1', '10.0.0.1'], { ipFamilies: ['IPv6', 'IPv4'] });
  assert.equal(problems(SERVICES, turned, two).match(/may not change once set/g)?.length, 4);
  assert.match(
    problems(SERVICES, at(['fd00::1'], { ipFamilies: ['IPv6'], ipFamilyPolicy: 'SingleStack' }), two),
    /^spec\.ipFamilies\[0\]: Invalid value: \["fd00::1"\]: may not change once set$/m,
  );
});

const slice = (endpoint: object, addressType = 'IPv4') => ({
  addressType,
  endpoints: [{ addresses: ['10.0.0.1'], ...endpoint }],
});
const names = (count: number) => Array.from({ length: count }, (_, index) => ({ name: `n${index}` }));

test('the hints and topology of an endpoint have size limits', () => {
  assert.equal(problems(SLICES, slice({ hints: { forZones: names(8), forNodes: names(8) } })), '');
  const labels = Object.fromEntries(names(17).map(({ name }) => [name, 'x']));
  for (const [endpoint, message] of [
    [{ hints: { forZones: names(9) } }, /hints\.forZones: Too many: 9: must have at most 8 items/],
    [{ hints: { forNodes: names(9) } }, /hints\.forNodes: Too many: 9/],
    [{ hints: { forZones: [{ name: 'a' }, { name: 'a' }] } }, /forZones\[1\]\.name: Duplicate value: "a"/],
    [{ hints: { forZones: [{ name: 'a b' }] } }, /forZones\[0\]\.name: Invalid value: "a b"/],
    [{ hints: { forNodes: [{ name: 'A_b' }] } }, /forNodes\[0\]\.name: Invalid value: "A_b"/],
    [{ deprecatedTopology: labels }, /deprecatedTopology: Too many: 17: must have at most 16 items/],
    [{ deprecatedTopology: { 'a b': 'x' } }, /deprecatedTopology: Invalid value: "a b"/],
    [
      { addresses: ['fd00::1'] },
      /endpoints\[0\]\.addresses: Invalid value: "fd00::1": must be an IPv4 address/,
    ],
  ] as const)
    assert.match(problems(SLICES, slice(endpoint)), message);
});

test('FQDN addresses must be fully qualified domain names', () => {
  const named = (name: string) => problems(SLICES, slice({ addresses: [name] }, 'FQDN'));
  assert.equal(named('example.com.'), '');
  assert.match(named('example'), /should be a domain with at least two segments separated by dots$/);
});

test('an invalid external IP causes only one error', () => {
  const found = problems(SERVICES, service({ externalIPs: ['host.example.com', '127.0.0.1'] }));
  assert.match(
    found,
    /^spec\.externalIPs\[0\]: .*must be a valid IP address.*\n.*may not be in the loopback range.*$/,
  );
});

test('an EndpointSlice that is stored with invalid endpoints can be updated if the endpoints do not change', () => {
  const old = slice({ hints: { forZones: names(9) } });
  assert.equal(problems(SLICES, { ...old, ports: [{ name: 'web', port: 80 }] }, old), '');
  assert.match(problems(SLICES, slice({ hints: { forZones: names(10) } }), old), /Too many: 10/);
});

test('ServiceCIDRs and IPAddresses must be in canonical form', () => {
  const range = (...cidrs: string[]) => ({ spec: { cidrs } });
  assert.equal(problems(RANGES, range('10.0.0.0/24', 'fd00::/112')), '');
  assert.match(
    problems(RANGES, range('FD00:0::/112')),
    /cidrs\[0\]: .*must be in canonical form \("fd00::\/112"\)$/,
  );
  assert.match(problems(RANGES, range('10.0.0.1/24')), /must not have bits set beyond the prefix length$/);
  const address = (
    name: string,
    parentRef: object = { resource: 'services', namespace: 'ns', name: 'web' },
  ) => problems(ADDRESSES, { metadata: { name }, spec: { parentRef } });
  assert.equal(address('fd00::1'), '');
  assert.match(address('fd00:0::1'), /^metadata\.name: .*must be in canonical form \("fd00::1"\)$/);
  assert.match(
    address('10.0.0.1', { resource: 'a/b', name: 'web' }),
    /parentRef\.resource: .*may not contain '\/'/,
  );
});

test('a ServiceCIDR is immutable, except that a CIDR of the other IP family can be added', () => {
  const range = (...cidrs: string[]) => ({ spec: { cidrs } });
  const one = range('10.0.0.0/24');
  assert.equal(problems(RANGES, range('10.0.0.0/24', 'fd00::/112'), one), '');
  assert.match(problems(RANGES, range('10.0.0.0/24', '10.1.0.0/24'), one), /no more than one IP for each/);
  assert.match(problems(RANGES, range('10.1.0.0/24'), one), /^spec\.cidrs\[0\]: .*field is immutable$/);
  assert.match(problems(RANGES, range(), one), /^spec\.cidrs: .*field is immutable$/);
});
