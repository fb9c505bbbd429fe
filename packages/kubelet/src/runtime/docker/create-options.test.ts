import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContainerConfig, SeccompProfile } from '../../core/runtime.ts';
import { logLimits } from '../log-limits.ts';
import { containerOptions } from './create-options.ts';

const config = (seccomp: SeccompProfile): ContainerConfig => ({
  pod: { name: 'p', namespace: 'd', uid: 'u' },
  name: 'app',
  attempt: 0,
  image: 'i',
  hash: 'h',
  command: undefined,
  args: undefined,
  env: [],
  workingDir: undefined,
  mounts: [],
  stdin: false,
  stdinOnce: false,
  tty: false,
  namespaces: { hostNetwork: false, hostPid: false, hostIpc: false, sharePid: false },
  resources: { oomScoreAdj: 0, cpuQuotaUs: 800_000 },
  security: {
    groups: [],
    capabilitiesAdd: [],
    capabilitiesDrop: [],
    privileged: false,
    seccomp,
    readOnlyRootFilesystem: false,
    noNewPrivileges: true,
  },
});

test("Docker's SecurityOpt contains the seccomp profile's text, and disables labeling under SELinux", () => {
  const options = (seccomp: SeccompProfile, engine = {}) =>
    containerOptions('s', config(seccomp), 'node-1', engine).HostConfig?.SecurityOpt;
  assert.deepEqual(options({ type: 'unconfined' }), ['no-new-privileges', 'seccomp=unconfined']);
  assert.deepEqual(options({ type: 'runtime-default' }), ['no-new-privileges']);
  const own = options({ type: 'localhost', path: '/p.json' }, { profile: '{}', hasSelinux: true });
  assert.deepEqual(own, ['no-new-privileges', 'seccomp={}', 'label=disable']);
});

test("the kubelet's container log size and file limits are passed to Docker as max-size and max-file", () => {
  const limits = (flags = {}) =>
    containerOptions('s', config({ type: 'unconfined' }), 'n', logLimits(flags)).HostConfig?.LogConfig;
  assert.deepEqual(limits()?.Config, { 'max-size': '10m', 'max-file': '3' });
  assert.deepEqual(limits({ 'container-log-max-size': '1Mi', 'container-log-max-files': 2 })?.Config, {
    'max-size': '1048576',
    'max-file': '2',
  });
});

test("a CPU limit is set as CpuQuota, not NanoCpus, so that it may exceed the machine's CPU count", () => {
  const { CpuPeriod, CpuQuota, NanoCpus } =
    containerOptions('s', config({ type: 'unconfined' }), 'n').HostConfig ?? {};
  assert.deepEqual([CpuPeriod, CpuQuota, NanoCpus], [100_000, 800_000, undefined]);
});

test('mounts below a read-only volume stay writable, unless the pod requests otherwise', () => {
  const mount = { hostPath: '/a', containerPath: '/a', readOnly: true, propagation: 'private' } as const;
  const mounts = [mount, { ...mount, recursiveReadOnly: 'Enabled' } as const, { ...mount, readOnly: false }];
  const options = containerOptions('s', { ...config({ type: 'unconfined' }), mounts }, 'n').HostConfig
    ?.Mounts;
  const Propagation = 'rprivate';
  assert.deepEqual(
    options?.map(({ BindOptions }) => BindOptions),
    [
      { Propagation, ReadOnlyNonRecursive: true },
      { Propagation, ReadOnlyForceRecursive: true },
      { Propagation },
    ],
  );
});

test('/proc/interrupts is masked, unless the container is privileged or asks for an unmasked /proc', () => {
  const plain = config({ type: 'unconfined' });
  const masked = (more: object) =>
    containerOptions('s', { ...plain, security: { ...plain.security, ...more } }, 'n').HostConfig
      ?.MaskedPaths;
  assert.ok(masked({})?.includes('/proc/interrupts'));
  assert.deepEqual([masked({ privileged: true }), masked({ unmaskedProc: true })], [[], []]);
});
