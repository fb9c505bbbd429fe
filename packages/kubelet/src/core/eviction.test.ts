import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  evictionMessage,
  metThresholds,
  type PodUsage,
  pressureRefusal,
  quantity,
  rankForEviction,
} from './eviction.ts';
import { parseThresholds } from './eviction-thresholds.ts';
import type { PodObject } from './types.ts';

const metadata = { name: 'p', uid: 'u', resourceVersion: '1', creationTimestamp: '' };

test('a BestEffort pod can tolerate memory pressure, but not disk pressure', () => {
  const pod = { metadata, spec: { containers: [], tolerations: [{ operator: 'Exists' }] } };
  assert.equal(pressureRefusal(pod, new Set(['MemoryPressure']), true), undefined);
  assert.equal(
    pressureRefusal(pod, new Set(['MemoryPressure', 'DiskPressure']), true),
    'The node had condition: [MemoryPressure DiskPressure]. ',
  );
});

test('an eviction message names a sidecar that exceeds its request', () => {
  const pod = {
    metadata,
    spec: { containers: [], initContainers: [{ name: 'proxy', restartPolicy: 'Always' }] },
  };
  const threshold = { signal: 'memory.available', value: { amount: 2 }, graceMs: 0 } as const;
  const used = { memoryBytes: 1024, diskBytes: 0, processCount: 1 };
  const met = { threshold, measured: { available: 1, capacity: 9 } };
  assert.match(
    evictionMessage(pod, met, { ...used, containers: new Map([['proxy', used]]) }),
    /proxy was using 1Ki/,
  );
});

const MiB = 2 ** 20;

function pod(name: string, spec: Partial<PodObject['spec']> = {}, memory?: string): PodObject {
  const resources = memory === undefined ? {} : { resources: { requests: { memory } } };
  return {
    metadata: { name, uid: name, namespace: 'default', resourceVersion: '1', creationTimestamp: '' },
    spec: { containers: [{ name: 'app', ...resources }], ...spec },
  };
}

test('a threshold is met when the available amount falls below its quantity or percentage', () => {
  const thresholds = parseThresholds('f', ['memory.available<100Mi', 'nodefs.available<10%']);
  const met = metThresholds(thresholds, {
    'memory.available': { available: 99 * MiB, capacity: 1024 * MiB },
    'nodefs.available': { available: 11, capacity: 100 },
  });
  assert.deepEqual(
    met.map(({ threshold }) => threshold.signal),
    ['memory.available'],
  );
});

test('EVICT-1 eviction skips critical pods and ranks the rest by whether they exceed requests, priority, then usage', () => {
  const usage: Record<string, number> = {
    modest: 90,
    greedy: 150,
    greedier: 400,
    important: 900,
    critical: 999,
  };
  const usageOf = ({ metadata }: PodObject): PodUsage => ({
    memoryBytes: (usage[metadata.name] ?? 0) * MiB,
    diskBytes: 0,
    processCount: 0,
    containers: new Map(),
  });
  const pods = [
    pod('modest', {}, '100Mi'),
    pod('greedy', {}, '100Mi'),
    pod('greedier', {}, '100Mi'),
    pod('important', { priority: 1000 }, '100Mi'),
    pod('critical', { priority: 2_000_000_000 }),
  ];
  const ranked = rankForEviction(pods, 'memory.available', usageOf).map(({ metadata }) => metadata.name);
  assert.deepEqual(ranked, ['greedier', 'greedy', 'important', 'modest']);
});

test("the eviction message includes the resource, the threshold and each container's usage", () => {
  const [threshold] = parseThresholds('f', ['memory.available<100Mi']);
  assert.ok(threshold !== undefined);
  const measured = { available: 50 * MiB, capacity: 1024 * MiB };
  const containers = new Map([['app', { memoryBytes: 200 * MiB, diskBytes: 0 }]]);
  const usage = { memoryBytes: 200 * MiB, diskBytes: 0, processCount: 0, containers };
  const modest = { ...usage, containers: new Map([['app', { memoryBytes: 5 * MiB, diskBytes: 0 }]]) };
  assert.doesNotMatch(evictionMessage(pod('p', {}, '10Mi'), { threshold, measured }, modest), /Container/);
  assert.equal(
    evictionMessage(pod('p', {}, '10Mi'), { threshold, measured }, usage),
    'The node was low on resource: memory. Threshold quantity: 100Mi, available: 50Mi. ' +
      'Container app was using 200Mi, request is 10Mi, has larger consumption of memory. ',
  );
  assert.deepEqual([0, 500, 1024, MiB + 1, 3 * 2 ** 30].map(quantity), ['0', '500', '1Ki', '1024Ki', '3Gi']);
});

test('memory pressure rejects BestEffort pods, and disk pressure rejects all pods', () => {
  const memory = new Set(['MemoryPressure'] as const);
  assert.equal(pressureRefusal(pod('p'), memory, false), undefined);
  assert.equal(pressureRefusal(pod('p'), memory, true), 'The node had condition: [MemoryPressure]. ');
  assert.match(pressureRefusal(pod('p'), new Set(['DiskPressure'] as const), false) ?? '', /DiskPressure/);
  assert.equal(pressureRefusal(pod('p'), new Set(), true), undefined);
});
