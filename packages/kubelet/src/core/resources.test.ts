import assert from 'node:assert/strict';
import { test } from 'node:test';
import { samplePod } from '../testing/sample-objects.ts';
import { resourceFieldValue } from './field-ref.ts';
import { podCgroupSettings } from './pod-cgroup.ts';
import { containerResources, containerSecurity, nonRootProblem } from './resources.ts';
import type { ContainerSpec, PodObject } from './types.ts';

const MIB = 2 ** 20;
const node = { cpuMillis: 4000, memoryBytes: 3000 * MIB };
const plain = { name: 'plain' };
const own = {
  name: 'own',
  resources: { requests: { cpu: '100m', memory: '100Mi' }, limits: { memory: '200Mi' } },
};
const podLevel = { requests: { cpu: '500m', memory: '300Mi' }, limits: { cpu: '1', memory: '400Mi' } };
const limitedPod = {
  metadata: {},
  spec: { resources: podLevel, containers: [plain, own] },
} as unknown as PodObject;

test('containers inherit pod-level limits, and the pod-level memory request affects their oom_score_adj', () => {
  assert.deepEqual(
    [plain, own].map((container) => containerResources(limitedPod, container, node)),
    [
      { cpuShares: 1024, cpuQuotaUs: 100_000, memoryBytes: 400 * MIB, oomScoreAdj: 967 },
      { cpuShares: 102, cpuQuotaUs: 100_000, memoryBytes: 200 * MIB, oomScoreAdj: 934 },
    ],
  );
});

test('the downward API reports the pod-level limit for a container that has no limit', () => {
  const fields = { pod: limitedPod, podIps: [], hostIps: [], allocatable: node };
  assert.equal(resourceFieldValue({ resource: 'limits.memory', divisor: '1Mi' }, plain, fields), '400');
});

test("a container limit of zero leaves the pod's cgroup unlimited", () => {
  const containers = [own, { name: 'zero', resources: { limits: { memory: '0' } } }];
  assert.equal(podCgroupSettings({ ...limitedPod, spec: { containers } }, node).memoryBytes, undefined);
});

const memory = 4 * 2 ** 30;
const resources = (container: Partial<ContainerSpec>) =>
  containerResources(
    samplePod({ containers: [{ name: 'web', ...container }] }),
    { name: 'web', ...container },
    { cpuMillis: 4000, memoryBytes: memory },
  );

test('requests become CPU shares, limits become cgroup limits, and no value is negative', () => {
  assert.deepEqual(resources({}), { cpuShares: 2, oomScoreAdj: 1000 });
  const limits = { cpu: '500m', memory: '64Mi' };
  assert.deepEqual(resources({ resources: { limits, requests: limits } }), {
    cpuShares: 512,
    cpuQuotaUs: 50_000,
    memoryBytes: 64 * 2 ** 20,
    oomScoreAdj: 0, // Guaranteed
  });
  assert.equal(resources({ resources: { limits: { cpu: '64' } } }).cpuQuotaUs, 400_000, 'all of the node');
  assert.equal(resources({ resources: { requests: { memory: '2Gi' } } }).oomScoreAdj, 500);
  const least = resources({ resources: { limits: { memory: '1Mi' } } });
  assert.equal(least.memoryBytes, 6 * 2 ** 20, 'engines refuse less');
  assert.equal(resources({ resources: { requests: { memory: '4Gi' } } }).oomScoreAdj, 3);
});

test('Guaranteed and node-critical pods are OOM-killed last, and a sidecar is not killed before the main containers', () => {
  const size = { cpuMillis: 4000, memoryBytes: memory, oomScoreMin: -1000 };
  const asks = (bytes: string) => ({ resources: { requests: { memory: bytes } } });
  const score = (spec: Partial<PodObject['spec']>, container: ContainerSpec) =>
    containerResources(samplePod({ containers: [container], ...spec }), container, size).oomScoreAdj;
  const limits = { cpu: '1', memory: '64Mi' };
  assert.equal(score({}, { name: 'web', resources: { limits, requests: limits } }), -997);
  assert.equal(score({ priority: 2_000_001_000 }, { name: 'web' }), -997);
  const sidecar = { name: 'proxy', restartPolicy: 'Always', ...asks('1Gi') };
  const containers = [
    { name: 'web', ...asks('3Gi') },
    { name: 'db', ...asks('2Gi') },
  ];
  assert.equal(score({ containers, initContainers: [sidecar] }, sidecar), 500);
});

test("the container's security context overrides the pod's", () => {
  const security = containerSecurity(
    samplePod({ securityContext: { runAsUser: 1, runAsGroup: 2, fsGroup: 3, supplementalGroups: [4] } }),
    {
      name: 'web',
      securityContext: { runAsUser: 9, allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    },
  );
  assert.equal(security.user, '9:2');
  assert.deepEqual(security.groups, ['4', '3']);
  assert.deepEqual(security.capabilitiesDrop, ['ALL']);
  assert.equal(security.noNewPrivileges, true);
});

test('without runAsUser, the user comes from the image', () => {
  const user = (runAs: object, imageUser: string) =>
    containerSecurity(samplePod({ securityContext: runAs }), { name: 'web' }, imageUser).user;
  assert.equal(user({ runAsGroup: 3000 }, '1000:1000'), '1000:3000');
  assert.equal(user({ runAsGroup: 3000 }, 'app'), 'app:3000');
  assert.equal(user({ runAsGroup: 3000 }, ''), '0:3000');
  assert.equal(user({}, '1000'), '1000');
});

test('seccomp is off by default and for privileged containers, and otherwise uses the requested profile', () => {
  const seccomp = (own: object, isDefaultOn = false) =>
    containerSecurity(samplePod(), { name: 'web', securityContext: own }, '', isDefaultOn).seccomp;
  assert.deepEqual(seccomp({}), { type: 'unconfined' });
  assert.deepEqual(seccomp({}, true), { type: 'runtime-default' });
  assert.deepEqual(seccomp({ seccompProfile: { type: 'RuntimeDefault' } }), { type: 'runtime-default' });
  assert.deepEqual(seccomp({ seccompProfile: { type: 'Localhost', localhostProfile: 'a.json' } }), {
    type: 'localhost',
    path: 'a.json',
  });
  assert.deepEqual(seccomp({ privileged: true }, true), { type: 'unconfined' });
});

test("runAsNonRoot is checked against the pod's runAsUser, or else the image's user", () => {
  const check = (user: number | undefined, imageUser: string) =>
    nonRootProblem(
      samplePod({
        securityContext: { runAsNonRoot: true, ...(user === undefined ? {} : { runAsUser: user }) },
      }),
      { name: 'web' },
      imageUser,
    );
  assert.equal(check(1000, ''), undefined);
  assert.match(check(0, '') ?? '', /breaks non-root policy/);
  assert.match(
    check(undefined, '') ?? '',
    /image will run as root \(pod: "\S+_\S+\(\S+\)", container: web\)/,
  );
  for (const name of ['app', 'root']) assert.match(check(undefined, name) ?? '', /non-numeric user/);
  assert.equal(check(undefined, '1000:1000'), undefined);
});
