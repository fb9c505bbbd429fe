import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseThresholds, reservedByThresholds } from './eviction-thresholds.ts';
import { allocatableOf, nodeStatus, parseCapacity, parseReserved } from './node-status.ts';

const MiB = 2 ** 20;

test('configured node capacity overrides the capacity detected on the machine', () => {
  assert.deepEqual(parseCapacity(['cpu=2', 'example.com/gpu=1'], { cpu: '8', pods: '110' }), {
    cpu: '2',
    pods: '110',
    'example.com/gpu': '1',
  });
  assert.throws(() => parseCapacity(['cpu'], {}), /not in the form name=quantity/);
});

test('the Ready condition reports why the node is not ready, and preserves lastTransitionTime', () => {
  const base = {
    nodeName: 'node-1',
    addresses: ['192.0.2.1'],
    capacity: { cpu: '4' },
    allocatable: { cpu: '4' },
    pressures: new Set<string>(),
    port: 10250,
    system: {
      machineId: '',
      systemUuid: '',
      bootId: '',
      kernelVersion: '6',
      osImage: 'D',
      os: 'linux',
      arch: 'amd64',
    },
    kubeletVersion: 'v1.35.0',
    declaredFeatures: [],
    runtimeVersion: undefined,
    hasPodCidr: false,
    images: [],
    previous: undefined,
    nowMs: 0,
  };
  const first = nodeStatus(base);
  const ready = first.conditions?.find(({ type }) => type === 'Ready');
  assert.equal(ready?.reason, 'KubeletNotReady');
  assert.match(ready?.message ?? '', /^\[container runtime is down, container runtime network not ready/);
  const second = nodeStatus({
    ...base,
    previous: first,
    nowMs: 60_000,
    hasPodCidr: true,
    runtimeVersion: 'docker://1',
  });
  const pressure = second.conditions?.find(({ type }) => type === 'MemoryPressure');
  assert.equal(pressure?.lastTransitionTime, '1970-01-01T00:00:00Z');
  assert.equal(pressure?.lastHeartbeatTime, '1970-01-01T00:01:00Z');
  assert.equal(second.conditions?.at(-1)?.lastTransitionTime, '1970-01-01T00:01:00Z');
  assert.deepEqual(second.nodeInfo?.containerRuntimeVersion, 'docker://1');
  const capacity = { ...second.capacity, 'example.com/dongle': '4', 'old.kubernetes.io/x': '1' };
  const advertised = nodeStatus({ ...base, previous: { ...second, capacity } });
  assert.equal(advertised.allocatable?.['example.com/dongle'], '4', 'what others advertise can be had');
  assert.equal(advertised.allocatable?.['old.kubernetes.io/x'], undefined);
  const { images } = nodeStatus({
    ...base,
    images: [0, 5].map((sizeBytes) => ({ names: ['a'], sizeBytes })),
  });
  assert.deepEqual(
    images,
    [{ names: ['a'], sizeBytes: 5 }, { names: ['a'] }],
    'as the API server stores them',
  );
  const memory = { capacity: { memory: '4096Mi' }, allocatable: { memory: '4091904Ki' } };
  const { capacity: all, allocatable: left } = nodeStatus({ ...base, ...memory });
  assert.deepEqual([all, left], [{ memory: '4Gi' }, { memory: '3996Mi' }], 'as the API server stores them');
});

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
