import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseResolvConf, podDns } from '@kubelab/api/pod-dns';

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
