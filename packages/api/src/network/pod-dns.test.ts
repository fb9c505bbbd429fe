import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../index.ts';
import { formatResolvConf, parseResolvConf, podDns, podDomain, podHostname } from './pod-dns.ts';

function pod(spec: Partial<Pod['spec']> = {}): Pod {
  return {
    metadata: {
      name: 'web-0',
      namespace: 'shop',
      uid: 'u',
      resourceVersion: '1',
      creationTimestamp: '',
    },
    spec: { containers: [{ name: 'web', image: 'i' }], ...spec },
  };
}

test('a pod that cannot reach the node’s name server uses the node’s forwarder', () => {
  const servers = (spec: Partial<Pod['spec']>, server: string) => {
    const nodeDns = { ...parseResolvConf(`nameserver ${server}`), forwarder: '172.18.0.2' };
    return podDns({ pod: pod(spec), clusterDns: ['10.96.0.10'], clusterDomain: 'cluster.local', nodeDns })
      ?.servers;
  };
  assert.deepEqual(servers({ dnsPolicy: 'Default' }, '127.0.0.11'), ['172.18.0.2']);
  assert.deepEqual(servers({}, '127.0.0.11'), ['10.96.0.10']);
  assert.equal(servers({ dnsPolicy: 'Default' }, '10.0.0.1'), undefined);
  assert.equal(servers({ hostNetwork: true }, '127.0.0.11'), undefined);
  assert.deepEqual(servers({ dnsPolicy: 'Default' }, 'fe80::1%3'), ['172.18.0.2']);
  assert.equal(servers({ hostNetwork: true }, 'fe80::1%3'), undefined);
});

test('a pod’s dnsConfig is merged with the node’s resolv.conf if its policy uses that file', () => {
  const dns = (spec: Partial<Pod['spec']>, server: string) =>
    podDns({
      pod: pod(spec),
      clusterDns: ['10.96.0.10'],
      clusterDomain: 'cluster.local',
      nodeDns: parseResolvConf(
        `# nameserver 10.9.9.9\r\nnameserver ${server} # ours\r\nsearch corp.example\noptions edns0 ndots:0\n`,
      ),
    });
  const dnsConfig = { options: [{ name: 'ndots', value: '2' }] };
  const merged = (server: string) => ({
    servers: [server],
    searches: ['corp.example'],
    options: ['edns0', 'ndots:2'],
  });
  assert.deepEqual(dns({ dnsPolicy: 'Default', dnsConfig }, '10.0.0.1'), merged('10.0.0.1'));
  assert.deepEqual(dns({ hostNetwork: true, dnsConfig }, '127.0.0.11'), merged('127.0.0.11'));
  assert.deepEqual(dns({ dnsPolicy: 'Default', dnsConfig }, '127.0.0.11'), merged('10.96.0.10'));
  assert.deepEqual(dns({ dnsPolicy: 'Default' }, '127.0.0.11')?.servers, ['10.96.0.10']);
  assert.equal(dns({ dnsPolicy: 'Default' }, '10.0.0.1'), undefined);
});

test('DNS settings follow dnsPolicy', () => {
  const dns = (spec: Partial<Pod['spec']>) =>
    podDns({ pod: pod(spec), clusterDns: ['10.96.0.10'], clusterDomain: 'cluster.local' });
  const cluster = {
    servers: ['10.96.0.10'],
    searches: ['shop.svc.cluster.local', 'svc.cluster.local', 'cluster.local'],
    options: ['ndots:5'],
  };
  assert.deepEqual(dns({}), cluster);
  const nodeDns = parseResolvConf(
    'search old.example\nnameserver 10.0.0.1\nsearch corp.example . cluster.local\n',
  );
  const ofNode = podDns({
    pod: pod(),
    clusterDns: ['10.96.0.10'],
    clusterDomain: 'cluster.local',
    nodeDns,
  });
  assert.deepEqual(ofNode?.searches, [...cluster.searches, 'corp.example']);
  assert.equal(dns({ dnsPolicy: 'Default' }), undefined);
  assert.equal(dns({ hostNetwork: true, dnsPolicy: 'ClusterFirst' }), undefined);
  assert.deepEqual(dns({ hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' }), cluster);
  assert.deepEqual(dns({ dnsPolicy: 'None', dnsConfig: { nameservers: ['1.1.1.1'], searches: ['x'] } }), {
    servers: ['1.1.1.1'],
    searches: ['x'],
    options: [],
  });
  assert.deepEqual(
    dns({ dnsConfig: { options: [{ name: 'ndots', value: '2' }, { name: 'edns0' }] } })?.options,
    ['ndots:2', 'edns0'],
  );
  assert.equal(podHostname(pod({ hostname: 'db' })), 'db');
  assert.equal(podHostname(pod()), 'web-0');
  assert.equal(podDomain(pod({ subdomain: 'db' }), 'cluster.local'), 'db.shop.svc.cluster.local');
  assert.equal(podDomain(pod(), 'cluster.local'), undefined);
});

test('resolv.conf has no empty values, repeated options, trailing dots or empty cluster domain', () => {
  const options = [
    { name: 'edns0', value: '' },
    { name: 'ndots', value: '1' },
    { name: 'ndots', value: '2' },
  ];
  const metadata = { name: 'p', uid: 'u', resourceVersion: '1', creationTimestamp: '' };
  const pod = { metadata, spec: { containers: [], dnsConfig: { options } } };
  const nodeDns = parseResolvConf('search example.test. .');
  assert.deepEqual(podDns({ pod, clusterDns: ['10.0.0.1'], clusterDomain: '', nodeDns }), {
    servers: ['10.0.0.1'],
    searches: ['example.test'],
    options: ['ndots:2', 'edns0'],
  });
});

test('a formatted resolv.conf has one line per server, and no line for an empty list', () => {
  const full = {
    servers: ['10.96.0.10', 'fd00::a'],
    searches: ['a.test', 'b.test'],
    options: ['ndots:5', 'edns0'],
  };
  assert.equal(
    formatResolvConf(full),
    'search a.test b.test\nnameserver 10.96.0.10\nnameserver fd00::a\noptions ndots:5 edns0\n',
  );
  assert.deepEqual(parseResolvConf(formatResolvConf(full)), full);
  assert.equal(
    formatResolvConf({ servers: ['192.0.2.1'], searches: [], options: [] }),
    'nameserver 192.0.2.1\n',
  );
});
