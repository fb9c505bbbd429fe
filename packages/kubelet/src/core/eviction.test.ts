import assert from 'node:assert/strict';
import { test } from 'node:test';
import { evictionMessage, pressureRefusal } from './eviction.ts';
import { parseThresholds } from './eviction-thresholds.ts';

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

test('a threshold of 100% is disabled', () => {
  assert.deepEqual(parseThresholds('eviction-hard', ['nodefs.available<100%']), []);
});
