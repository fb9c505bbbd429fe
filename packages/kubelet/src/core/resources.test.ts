import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resourceFieldValue } from './field-ref.ts';
import { podCgroupSettings } from './pod-cgroup.ts';
import { containerResources } from './resources.ts';
import type { PodObject } from './types.ts';

const MIB = 2 ** 20;
const node = { cpuMillis: 4000, memoryBytes: 3000 * MIB };
const plain = { name: 'plain' };
const own = {
  name: 'own',
  resources: { requests: { cpu: '100m', memory: '100Mi' }, limits: { memory: '200Mi' } },
};
const resources = { requests: { cpu: '500m', memory: '300Mi' }, limits: { cpu: '1', memory: '400Mi' } };
const pod = { metadata: {}, spec: { resources, containers: [plain, own] } } as unknown as PodObject;

test('containers inherit pod-level limits, and the pod-level memory request affects their oom_score_adj', () => {
  assert.deepEqual(
    [plain, own].map((container) => containerResources(pod, container, node)),
    [
      { cpuShares: 1024, cpuQuotaUs: 100_000, memoryBytes: 400 * MIB, oomScoreAdj: 967 },
      { cpuShares: 102, cpuQuotaUs: 100_000, memoryBytes: 200 * MIB, oomScoreAdj: 934 },
    ],
  );
});

test('the downward API reports the pod-level limit for a container that has no limit', () => {
  const fields = { pod, podIps: [], hostIps: [], allocatable: node };
  assert.equal(resourceFieldValue({ resource: 'limits.memory', divisor: '1Mi' }, plain, fields), '400');
});

test("a container limit of zero leaves the pod's cgroup unlimited", () => {
  const containers = [own, { name: 'zero', resources: { limits: { memory: '0' } } }];
  assert.equal(podCgroupSettings({ ...pod, spec: { containers } }, node).memoryBytes, undefined);
});
