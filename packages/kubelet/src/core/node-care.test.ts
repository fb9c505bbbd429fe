import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  evictionMessage,
  metThresholds,
  type PodUsage,
  pressureRefusal,
  quantity,
  rankForEviction,
} from './eviction.ts';
import { storageProblem } from './eviction-for-storage.ts';
import { parseThresholds, reservedByThresholds, softThresholds } from './eviction-thresholds.ts';
import { deadContainersToRemove, type ImageUse, imagesToRemove } from './garbage.ts';
import { allocatableOf, parseReserved } from './node-status.ts';
import type { ContainerRecord } from './runtime.ts';
import type { PodObject } from './types.ts';

const MiB = 2 ** 20;

function pod(name: string, spec: Partial<PodObject['spec']> = {}, memory?: string): PodObject {
  const resources = memory === undefined ? {} : { resources: { requests: { memory } } };
  return {
    metadata: { name, uid: name, namespace: 'default', resourceVersion: '1', creationTimestamp: '' },
    spec: { containers: [{ name: 'app', ...resources }], ...spec },
  };
}

describe('eviction', () => {
  test('parses thresholds as quantities or percentages, treats 0 as disabled, and rejects invalid values', () => {
    assert.deepEqual(
      parseThresholds('f', ['memory.available<100Mi', 'nodefs.available<10%', 'pid.available<0%']),
      [
        { signal: 'memory.available', value: { amount: 100 * MiB }, graceMs: 0 },
        { signal: 'nodefs.available', value: { share: 0.1 }, graceMs: 0 },
      ],
    );
    for (const text of ['memory<1Mi', 'memory.available', 'memory.available<x', 'memory.available<120%']) {
      assert.throws(() => parseThresholds('eviction-hard', [text]), /--eviction-hard: "/, text);
    }
    assert.throws(() => softThresholds(['memory.available<1Gi'], new Map()), /eviction-soft-grace-period/);
  });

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
    assert.deepEqual([0, 500, 1024, MiB + 1, 3 * 2 ** 30].map(quantity), [
      '0',
      '500',
      '1Ki',
      '1024Ki',
      '3Gi',
    ]);
  });

  test('memory pressure rejects BestEffort pods, and disk pressure rejects all pods', () => {
    const memory = new Set(['MemoryPressure'] as const);
    assert.equal(pressureRefusal(pod('p'), memory, false), undefined);
    assert.equal(pressureRefusal(pod('p'), memory, true), 'The node had condition: [MemoryPressure]. ');
    assert.match(pressureRefusal(pod('p'), new Set(['DiskPressure'] as const), false) ?? '', /DiskPressure/);
    assert.equal(pressureRefusal(pod('p'), new Set(), true), undefined);
  });

  test('ephemeral storage is checked against the volume, container and pod limits', () => {
    const limits = { resources: { limits: { 'ephemeral-storage': '20Mi' } } };
    const writer = pod('p', {
      containers: [{ name: 'app', ...limits }],
      volumes: [{ name: 'scratch', emptyDir: { sizeLimit: '10Mi' } }],
    });
    const problem = (volume: number, container: number) =>
      storageProblem(writer, {
        volumeBytes: new Map([['scratch', volume * MiB]]),
        containerBytes: new Map([['app', container * MiB]]),
      });
    assert.equal(problem(9, 9), undefined);
    assert.equal(problem(11, 0), 'Usage of EmptyDir volume "scratch" exceeds the limit "10Mi". ');
    assert.equal(
      problem(9, 12),
      'Pod ephemeral local storage usage exceeds the total limit of containers 20Mi. ',
    );
  });
});

describe('allocatable resources', () => {
  test('allocatable is the capacity minus reserved resources and hard eviction thresholds', () => {
    const capacity = { cpu: '4', memory: '1Gi', pods: '110' };
    const thresholds = parseThresholds('f', ['memory.available<100Mi']);
    const held = reservedByThresholds(thresholds, { memory: 1024 * MiB });
    const reserved = parseReserved('kube-reserved', ['cpu=500m', 'memory=24Mi']);
    assert.deepEqual(allocatableOf(capacity, reserved, held), {
      cpu: '3500m',
      memory: '921600Ki',
      pods: '110',
    });
    assert.deepEqual(allocatableOf(capacity), capacity);
    assert.throws(() => parseReserved('kube-reserved', ['cpu']), /--kube-reserved: "cpu"/);
  });
});

describe('garbage collection', () => {
  const image = (id: string, lastUsedMs: number, more: Partial<ImageUse> = {}): ImageUse => ({
    id,
    names: [id],
    digests: [],
    sizeBytes: 10,
    isUsed: false,
    firstSeenMs: 0,
    lastUsedMs,
    ...more,
  });
  const policy = { highShare: 0.85, lowShare: 0.8, minAgeMs: 1_000, maxAgeMs: 0 };
  const ids = (
    images: readonly ImageUse[],
    available: number,
    over: Partial<typeof policy> & { removesUnnamed?: true } = {},
  ) =>
    imagesToRemove(images, { available, capacity: 100 }, { ...policy, ...over }, 10_000).remove.map(
      ({ id }) => id,
    );

  test('above the high threshold, image GC removes only as many images as needed, least recently used first', () => {
    const images = [
      image('used', 0, { isUsed: true }),
      image('pinned', 0, { isPinned: true }),
      image('young', 0, { firstSeenMs: 9_500 }),
      image('b', 200),
      image('a', 100),
    ];
    assert.deepEqual(ids(images, 20), []);
    assert.deepEqual(ids(images, 14), ['a']);
    assert.deepEqual(ids(images, 5), ['a', 'b']);
    assert.deepEqual(ids(images, 5, { highShare: 1 }), []);
    assert.deepEqual(ids(images, 90, { maxAgeMs: 9_850 }), ['a']);
  });

  test('in a lab, image GC removes unused images that have neither a name nor a digest', () => {
    const images = [
      image('named', 0, { names: ['web:1'] }),
      image('replaced', 0, { names: [] }),
      image('running', 0, { names: [], isUsed: true }),
      image('recent', 9_500, { names: [] }),
      image('pulled', 0, { names: [], digests: ['web@sha256:ab'] }),
    ];
    assert.deepEqual(ids(images, 90, { highShare: 1, removesUnnamed: true }), ['replaced']);
    assert.deepEqual(ids(images, 90), []);
  });

  test("container GC removes dead containers above the limit, and removes a container's latest instance last", () => {
    const run = (name: string, attempt: number, finishedAtMs: number): ContainerRecord => ({
      id: `${name}${attempt}`,
      pod: { name: 'p', namespace: 'd', uid: 'u' },
      name,
      attempt,
      sandboxId: 's',
      hash: '',
      state: 'exited',
      image: '',
      imageId: '',
      tty: false,
      createdAtMs: 0,
      finishedAtMs,
    });
    const runs = [run('a', 0, 5), run('a', 1, 6), run('b', 0, 1)];
    assert.deepEqual(
      deadContainersToRemove(runs, 2).map(({ id }) => id),
      ['a0'],
    );
    assert.deepEqual(
      deadContainersToRemove(runs, 1).map(({ id }) => id),
      ['a0', 'b0'],
    );
    assert.deepEqual(deadContainersToRemove(runs, 5), []);
  });
});
