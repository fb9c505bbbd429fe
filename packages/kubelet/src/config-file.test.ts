import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { parseFlags, startMember } from '@kubelab/component-base';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { kubeletConfiguration, readKubeletConfig } from './config-file.ts';
import { type KubeletFlags, kubeletFlags } from './flags.ts';
import { evictionThresholds } from './machine/node-facts.ts';
import { kubelet } from './member.ts';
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
featureGates: {PodsAPI: false}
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
    'feature-gates': ['PodsAPI=false'],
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

test("access settings are reported as ignored only if they differ from the kubelet's behavior", () => {
  const ignoredIn = (anonymous: boolean, mode: string) =>
    readKubeletConfig(`
kind: KubeletConfiguration
authentication: {anonymous: {enabled: ${anonymous}}, webhook: {enabled: true}}
authorization: {mode: ${mode}}`).ignored;

  assert.deepEqual(ignoredIn(false, 'Webhook'), []);
  assert.deepEqual(ignoredIn(true, 'AlwaysAllow'), [
    'authentication.anonymous.enabled',
    'authorization.mode',
  ]);
});

test('a config file without a kind is read as flags; a wrong kind or disabled webhook authentication is rejected', () => {
  assert.deepEqual(readKubeletConfig('max-pods: 5\r\n').values, { 'max-pods': 5 });
  assert.throws(() => readKubeletConfig('kind: Pod'), /its kind is "Pod", not KubeletConfiguration/);
  assert.throws(
    () => readKubeletConfig('kind: KubeletConfiguration\nauthentication: {webhook: {enabled: false}}'),
    /cannot be false/,
  );
});

test('the files of --config-dir are merged into --config in name order, and flags override them', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'drop-ins-'));
  t.after(() => removeTree(root));
  const write = (name: string, text: string, kind = 'kind: KubeletConfiguration\n') => {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), kind + text);
  };
  const read = async (...more: string[]) => {
    let flags: KubeletFlags | undefined;
    const argv = ['--kubeconfig=k', '--node-ip=10.0.0.1', '--client-ca-file=ca', '--config-dir', `${root}/d`];
    await startMember({ ...kubelet, start: async (context) => void (flags = context.flags) }, [
      ...argv,
      ...more,
    ]);
    return flags;
  };
  await assert.rejects(read(), /ENOENT/);
  write('main.yaml', 'port: 1\nclusterDNS: [10.0.0.2]\nkubeReserved: {cpu: 1, memory: 1Gi, pid: 5}');
  write('d/10.conf', 'maxPods: 10\nclusterDNS: [10.0.0.3]\nclusterDomain: drop.in');
  write('d/20/a.conf', 'maxPods: 20\nkubeReserved: {cpu: 2, pid: null}');
  write('d/30.conf.bak', 'maxPods: 30');
  const config = `--config=${root}/main.yaml`;
  assert.partialDeepStrictEqual(await read(), { 'max-pods': 20 });
  const merged = await read(config, '--cluster-domain=flag');
  assert.partialDeepStrictEqual(merged, { port: 1, 'max-pods': 20, 'cluster-domain': 'flag' });
  assert.deepEqual(merged?.['cluster-dns'], ['10.0.0.3']);
  assert.deepEqual(merged['kube-reserved'], ['cpu=2', 'memory=1Gi']);
  write('main.yaml', 'port: 2\nmax-pods: 5', '');
  assert.partialDeepStrictEqual(await read(config), { port: 2, 'max-pods': 20 });
  write('d/40.conf', 'maxPods: many');
  await assert.rejects(read(), /40\.conf: invalid value "many" for maxPods/);
  write('d/40.conf', 'maxPods: 40', '');
  await assert.rejects(read(), /40\.conf, error: its kind is missing/);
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

test('settings for memory, CPU, restarts and shutdown are read, checked and shown', () => {
  const read = (fields: object) => {
    const { values, ignored } = readKubeletConfig(
      JSON.stringify({ kind: 'KubeletConfiguration', ...fields }),
    );
    assert.deepEqual(ignored, []);
    return parseFlags(kubeletFlags, {
      argv: ['--kubeconfig=k', '--node-ip=::1', '--client-ca-file=c'],
      file: values,
    });
  };
  const fields = {
    cpuCFSQuotaPeriod: '20ms',
    crashLoopBackOff: { maxContainerRestartPeriod: '2s' },
    defaultPodSysctls: { 'net.core.somaxconn': '1024' },
    memoryReservationPolicy: 'TieredReservation',
    memorySwap: { swapBehavior: 'LimitedSwap' },
    memoryThrottlingFactor: 0.8,
  };
  assert.partialDeepStrictEqual(kubeletConfiguration(read(fields), {}), fields);
  const groups = { shutdownGracePeriodByPodPriority: [{ priority: 10, shutdownGracePeriodSeconds: 5 }] };
  assert.deepEqual(read(groups)['shutdown-grace-period-by-pod-priority'], ['10=5']);

  assert.throws(() => read({ cpuCFSQuotaPeriod: '2s' }), /between 1ms and 1s/);
  assert.throws(() => read({ memoryThrottlingFactor: 1.5 }), /at most 1/);
  assert.throws(() => read({ memoryReservationPolicy: 'Hard' }), /must be one of/);
});
