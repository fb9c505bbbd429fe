import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseFlags } from '@kubelab/component-base';
import { kubeletConfiguration, readKubeletConfig } from './config-file.ts';
import { kubeletFlags } from './flags.ts';
import { evictionThresholds } from './machine/node-facts.ts';
import { parseTaints } from './node/node-reporter.ts';

test('a KubeletConfiguration is mapped to flags, and unsupported fields are reported', () => {
  const { values, ignored } = readKubeletConfig(`
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication:
  webhook: {cacheTTL: 0s}
  x509: {clientCAFile: /pki/ca.crt}
cgroupDriver: systemd
clusterDNS: [10.96.0.10]
evictionHard: {memory.available: 200Mi}
featureGates: {WatchList: false}
fileCheckFrequency: 0s
kubeReserved: {cpu: 100m, memory: 1Gi}
maxPods: 20
registerWithTaints: [{key: db, effect: NoSchedule}]
resolvConf: ""
staticPodPath: /manifests
`);
  const flags = parseFlags(kubeletFlags, {
    argv: ['--kubeconfig=k', '--node-ip=10.0.0.1', '--max-pods=30'],
    file: values,
  });
  assert.partialDeepStrictEqual(flags, {
    'client-ca-file': '/pki/ca.crt',
    'cluster-dns': ['10.96.0.10'],
    'feature-gates': ['WatchList=false'],
    'file-check-frequency': 20_000,
    'kube-reserved': ['cpu=100m', 'memory=1Gi'],
    'max-pods': 30,
    'pod-manifest-path': '/manifests',
    'resolv-conf': '',
  });
  assert.equal(evictionThresholds(flags).length, 1);
  assert.deepEqual(parseTaints(flags['register-with-taints']), [{ key: 'db', effect: 'NoSchedule' }]);
  assert.deepEqual(ignored, []);
});

test('a config file without a kind is read as flags; a wrong kind or disabled webhook authentication is rejected', () => {
  assert.deepEqual(readKubeletConfig('max-pods: 5\r\n').values, { 'max-pods': 5 });
  assert.throws(() => readKubeletConfig('kind: Pod'), /its kind is "Pod", not KubeletConfiguration/);
  assert.throws(
    () => readKubeletConfig('kind: KubeletConfiguration\nauthentication: {webhook: {enabled: false}}'),
    /cannot be false/,
  );
});

test("/configz shows the kubelet's flags as KubeletConfiguration fields, and omits secret header values", () => {
  const argv = ['--kubeconfig=k', '--node-ip=10.0.0.1', '--client-ca-file=ca', '--cluster-dns=10.96.0.10'];
  argv.push(
    '--eviction-hard=memory.available<1Gi',
    '--kube-reserved=cpu=1',
    '--manifest-url-header=key:secret',
  );
  const shown = kubeletConfiguration(parseFlags(kubeletFlags, { argv }), { pods: '20' });
  assert.partialDeepStrictEqual(shown, {
    clusterDNS: ['10.96.0.10'],
    evictionHard: { 'memory.available': '1Gi' },
    kubeReserved: { cpu: '1' },
    imageMinimumGCAge: '2m0s',
    serializeImagePulls: true,
    maxPods: 20,
  });
  assert.doesNotMatch(JSON.stringify(shown), /secret/);
});
