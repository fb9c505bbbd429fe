import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '@kubelab/component-base';
import { containerMemoryFiles, podMemoryFiles } from './memory-controls.ts';
import type { PodObject } from './types.ts';

const MIB = 2 ** 20;
const node = { throttlingFactor: 0.5, protectsRequests: true, swapRatio: 0.25, allocatableBytes: 1000 * MIB };
const sized = (request: string, limit?: string) => ({
  requests: { cpu: '1', memory: request },
  limits: { cpu: '1', ...(limit && { memory: limit }) },
});
const podWith = (resources: object, spec = {}) =>
  ({ metadata: {}, spec: { containers: [{ name: 'c', resources }], ...spec } }) as unknown as PodObject;
const inMib = (files: object) =>
  Object.entries(files)
    .map(([name, value]) => `${name.slice('memory.'.length)}=${value === 'max' ? value : value / MIB}`)
    .join(' ');
const filesOf = (pod: PodObject, controls = node) =>
  inMib(containerMemoryFiles(pod, must(pod.spec.containers[0]), controls));

test("a container's throttling, protection and swap depend on its QoS class", () => {
  assert.equal(filesOf(podWith(sized('100Mi', '100Mi'))), 'high=max min=100 swap.max=0');
  assert.equal(filesOf(podWith(sized('100Mi', '200Mi'))), 'high=150 low=100 swap.max=25');
  assert.equal(filesOf(podWith(sized('100Mi'))), 'high=550 low=100 swap.max=25');
  assert.equal(filesOf(podWith({})), 'high=500 low=0 swap.max=0');
  assert.match(filesOf(podWith(sized('100Mi'), { priority: 2_000_000_000 })), /swap.max=0/);
});

test('a pod-level limit moves the throttling to the pod', () => {
  const pod = podWith({}, { resources: sized('100Mi', '300Mi') });
  assert.equal(filesOf(pod), 'high=max low=0 swap.max=0');
  assert.equal(inMib(podMemoryFiles(pod, node)), 'high=200 low=100');
});
