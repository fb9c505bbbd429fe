import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContainerConfig, NamespaceOptions } from '../../core/runtime.ts';
import { containerMessage, sandboxMessage } from './configs.ts';

const namespaces: NamespaceOptions = { hostNetwork: false, hostPid: false, hostIpc: false, sharePid: false };
const config: ContainerConfig = {
  pod: { name: 'p', namespace: 'd', uid: 'u' },
  name: 'app',
  attempt: 2,
  image: 'i',
  hash: 'h',
  command: undefined,
  args: ['a'],
  env: ['A=b=c'],
  workingDir: undefined,
  mounts: [],
  stdin: false,
  stdinOnce: false,
  tty: false,
  namespaces,
  resources: { oomScoreAdj: 0, cpuQuotaUs: 50_000 },
  security: {
    groups: ['5'],
    capabilitiesAdd: [],
    capabilitiesDrop: ['ALL'],
    privileged: false,
    user: 'app:3000',
    readOnlyRootFilesystem: false,
    noNewPrivileges: false,
    seccomp: { type: 'unconfined' },
  },
};

test("userSpecifiedImage is set for a container's image and for image volumes, because CRI-O checks signatures against it", () => {
  const image = { name: 'files:1', subPath: 'etc' };
  const mounts = [
    { hostPath: '', image, containerPath: '/files', readOnly: true, propagation: 'private' as const },
  ];
  const message = containerMessage({ ...config, mounts }, 'node-1');
  assert.deepEqual(message.image, { image: 'i', userSpecifiedImage: 'i' });
  assert.deepEqual(message.mounts[0]?.image, { image: 'files:1', userSpecifiedImage: 'files:1' });
  assert.equal(message.mounts[0]?.imageSubPath, 'etc');
});

test('the CRI config sets user and group separately, and splits env variables at the first "="', () => {
  const message = containerMessage(config, 'node-1');
  const { securityContext, resources } = message.linux;
  assert.equal(securityContext.runAsUsername, 'app');
  assert.deepEqual(securityContext.runAsGroup, { value: 3000 });
  assert.deepEqual(message.envs, [{ key: 'A', value: 'b=c' }]);
  assert.equal(message.logPath, 'app/2.log');
  assert.equal(resources.cpuQuota, 50_000);
  const debug = containerMessage({ ...config, targetContainerId: 'x' }, 'node-1');
  assert.deepEqual(debug.linux.securityContext.namespaceOptions, {
    network: 0,
    pid: 3,
    ipc: 0,
    targetId: 'x',
  });
});

test("a sandbox has both the pod’s labels and the kubelet's", () => {
  const { pod, namespaces: shared } = config;
  const labels = { app: 'web', 'io.kubernetes.pod.uid': 'forged' };
  const message = sandboxMessage(
    {
      pod,
      labels,
      annotations: { note: 'x' },
      attempt: 1,
      hostname: 'p',
      dns: undefined,
      hostAliases: [],
      namespaces: shared,
      sysctls: {},
    },
    { logRoot: '/var/log/pods', cgroupParent: undefined, nodeName: 'node-1' },
  );
  assert.equal(message.labels['app'], 'web');
  assert.equal(message.labels['io.kubernetes.pod.uid'], 'u');
  assert.deepEqual(message.annotations, { note: 'x' });
  assert.equal(containerMessage(config, 'node-1').annotations['io.kubernetes.container.restartCount'], '2');
  assert.equal(message.linux.securityContext.privileged, false);
});

test('a container with a memory limit is an OOM group from its start', () => {
  const unified = (resources: object) =>
    containerMessage({ ...config, resources: { oomScoreAdj: 0, ...resources } }, 'node-1').linux.resources
      .unified;
  assert.deepEqual(unified({ isOomGroup: true, memoryBytes: 2 ** 25 }), { 'memory.oom.group': '1' });
  assert.equal(unified({ isOomGroup: false, memoryBytes: 2 ** 25 }), undefined);
  assert.equal(unified({ isOomGroup: true }), undefined);
});
