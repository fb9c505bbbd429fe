import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import type { EndpointSlice, Service } from '@kubelab/api';
import { answerFromZone, type ClusterView, reverseName } from '@kubelab/api/dns-zone';

const meta = (name: string) => ({
  name,
  namespace: 'default',
  uid: name,
  resourceVersion: '1',
  creationTimestamp: '2026-01-01T00:00:00Z',
});
const ports = [{ name: 'http', port: 80, protocol: 'TCP' }];
const services: Record<string, Service> = {
  web: { metadata: meta('web'), spec: { clusterIP: '10.96.0.7', type: 'ClusterIP', ports } },
  named: { metadata: meta('named'), spec: { clusterIP: '10.96.0.9', type: 'ClusterIP', ports } },
  db: { metadata: meta('db'), spec: { clusterIP: 'None', type: 'ClusterIP', ports } },
  all: { metadata: meta('all'), spec: { clusterIP: 'None', publishNotReadyAddresses: true, ports } },
  dual: {
    metadata: meta('dual'),
    spec: { clusterIP: '10.96.0.8', clusterIPs: ['10.96.0.8', 'fd00:96::8'], type: 'ClusterIP', ports },
  },
  'dual-db': { metadata: meta('dual-db'), spec: { clusterIP: 'None', type: 'ClusterIP', ports } },
  ip: { metadata: meta('ip'), spec: { type: 'ExternalName', externalName: '192.0.2.1' } },
  out: { metadata: meta('out'), spec: { type: 'ExternalName', externalName: 'example.org' } },
};
const slice: EndpointSlice = {
  metadata: meta('s'),
  addressType: 'IPv4',
  ports: [{ name: 'http', port: 8080, protocol: 'TCP' }],
  endpoints: [
    { addresses: ['10.244.0.2'], hostname: 'db-0', conditions: { ready: true } },
    { addresses: ['10.244.0.3'], conditions: { ready: true } },
    { addresses: ['10.244.0.4'], conditions: { ready: false } },
  ],
};
const slice6: EndpointSlice = {
  ...slice,
  addressType: 'IPv6',
  endpoints: [{ addresses: ['fd00::2'], hostname: 'db-0' }, { addresses: ['fd00::3'] }],
};
const view: ClusterView = {
  service: (namespace, name) => (namespace === 'default' ? services[name] : undefined),
  slices: (_, name) =>
    name === 'dual-db' ? [slice, slice6] : ['db', 'all', 'named'].includes(name) ? [slice] : [],
  hasNamespace: (name) => name === 'default',
};

function ask(name: string, type = 'A'): unknown {
  const answer = answerFromZone(view, { domain: 'cluster.local', ttl: 5 }, name, type);
  return answer.kind === 'answer' ? answer.records.map(({ data }) => data) : answer.kind;
}

suite('cluster zone', () => {
  const cases: readonly (readonly [string, string, string, unknown])[] = [
    ['a Service has its ClusterIP', 'web.default.svc.cluster.local', 'A', ['10.96.0.7']],
    ['DNS-1 case does not matter', 'WEB.Default.svc.CLUSTER.local.', 'A', ['10.96.0.7']],
    ['a type that the name does not have gives no records', 'web.default.svc.cluster.local', 'AAAA', []],
    ['an unknown Service does not exist', 'nope.default.svc.cluster.local', 'A', 'unknown'],
    ['an existing namespace has no records', 'default.svc.cluster.local', 'A', []],
    ['a missing namespace does not exist', 'other.svc.cluster.local', 'A', 'unknown'],
    [
      'DNS-2 a headless Service has its ready endpoints',
      'db.default.svc.cluster.local',
      'A',
      ['10.244.0.2', '10.244.0.3'],
    ],
    [
      'DNS-2 publishNotReadyAddresses includes unready endpoints',
      'all.default.svc.cluster.local',
      'A',
      ['10.244.0.2', '10.244.0.3', '10.244.0.4'],
    ],
    ['an endpoint resolves by its host name', 'db-0.db.default.svc.cluster.local', 'A', ['10.244.0.2']],
    [
      'an endpoint without a host name resolves by its address',
      '10-244-0-3.db.default.svc.cluster.local',
      'A',
      ['10.244.0.3'],
    ],
    ['a pod resolves by its address', '10-244-0-9.default.pod.cluster.local', 'A', ['10.244.0.9']],
    ['an ExternalName is a CNAME', 'out.default.svc.cluster.local', 'A', ['example.org']],
    ['other domains are outside the zone', 'example.org', 'A', 'elsewhere'],
    ['a longer domain with the same suffix is outside the zone', 'xcluster.local', 'A', 'elsewhere'],
    ['the version of the specification', 'dns-version.cluster.local', 'TXT', ['1.1.0']],
    [
      'a port of a Service',
      '_http._tcp.web.default.svc.cluster.local',
      'SRV',
      [{ priority: 0, weight: 100, port: 80, target: 'web.default.svc.cluster.local' }],
    ],
    [
      'a port of a headless Service',
      '_http._tcp.db.default.svc.cluster.local',
      'SRV',
      [
        { priority: 0, weight: 50, port: 8080, target: 'db-0.db.default.svc.cluster.local' },
        { priority: 0, weight: 50, port: 8080, target: '10-244-0-3.db.default.svc.cluster.local' },
      ],
    ],
    [
      "the Service's own name has all of its ports",
      'web.default.svc.cluster.local',
      'SRV',
      [{ priority: 0, weight: 100, port: 80, target: 'web.default.svc.cluster.local' }],
    ],
    [
      'the SRV records of a headless Service list its peers',
      'db.default.svc.cluster.local',
      'SRV',
      [
        { priority: 0, weight: 50, port: 8080, target: 'db-0.db.default.svc.cluster.local' },
        { priority: 0, weight: 50, port: 8080, target: '10-244-0-3.db.default.svc.cluster.local' },
      ],
    ],
    [
      'an endpoint of a Service with a ClusterIP has its name too',
      'db-0.named.default.svc.cluster.local',
      'A',
      ['10.244.0.2'],
    ],
    [
      'a dual-stack Service has an address of each family',
      'dual.default.svc.cluster.local',
      'AAAA',
      ['fd00:96::8'],
    ],
    ['a dual-stack Service has an A record', 'dual.default.svc.cluster.local', 'A', ['10.96.0.8']],
    [
      'a dual-stack headless Service has AAAA records',
      'dual-db.default.svc.cluster.local',
      'AAAA',
      ['fd00::2', 'fd00::3'],
    ],
    ['an endpoint by its IPv6 address', 'fd00--3.dual-db.default.svc.cluster.local', 'AAAA', ['fd00::3']],
    ['a pod by its IPv6 address', 'fd00--9.default.pod.cluster.local', 'AAAA', ['fd00::9']],
    [
      'a peer with two addresses is one target',
      'dual-db.default.svc.cluster.local',
      'SRV',
      ['db-0', '10-244-0-3', 'fd00--3'].map((host) => ({
        priority: 0,
        weight: 25,
        port: 8080,
        target: `${host}.dual-db.default.svc.cluster.local`,
      })),
    ],
    [
      'an endpoint has the SRV records of its own ports',
      'db-0.db.default.svc.cluster.local',
      'SRV',
      [{ priority: 0, weight: 100, port: 8080, target: 'db-0.db.default.svc.cluster.local' }],
    ],
    [
      'a port has the addresses of its Service',
      '_http._tcp.web.default.svc.cluster.local',
      'A',
      ['10.96.0.7'],
    ],
    ['the parent of pod names exists', 'default.pod.cluster.local', 'A', []],
    ['an ExternalName cannot be an IP address', 'ip.default.svc.cluster.local', 'A', 'unknown'],
    ['an unknown port does not exist', '_ftp._tcp.web.default.svc.cluster.local', 'SRV', 'unknown'],
  ];
  for (const [title, name, type, want] of cases) {
    test(`${title}: ${name} ${type}`, () => assert.deepEqual(ask(name, type), want));
  }

  test('reverseName converts in-addr.arpa and ip6.arpa names to IP addresses', () => {
    assert.equal(reverseName('7.0.96.10.in-addr.arpa.'), '10.96.0.7');
    const digits = '8.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.6.9.0.0.0.0.0.0.0.0.d.f';
    assert.equal(reverseName(`${digits}.ip6.arpa`), 'fd00:0:96::8');
    assert.equal(reverseName('web.default'), undefined);
  });
});

test('a headless Service lookup tolerates an EndpointSlice with null ports or endpoints', () => {
  const answer = (nulls: object) => {
    const slices = () => [{ ...slice, ...nulls }];
    const zone = { domain: 'cluster.local', ttl: 5 };
    return answerFromZone({ ...view, slices }, zone, 'db.default.svc.cluster.local', 'A').kind;
  };
  assert.equal(answer({ ports: null }), 'answer');
  assert.equal(answer({ ports: null, endpoints: null }), 'unknown');
});
