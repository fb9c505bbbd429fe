import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resourceClaimQuota } from './quota.ts';

test('a claim is charged for the most devices that it can get from each class', () => {
  const firstAvailable = [
    { name: 'two', deviceClassName: 'gpu', count: 2 },
    { name: 'four', deviceClassName: 'gpu', count: 4 },
    { name: 'all', deviceClassName: 'tpu', allocationMode: 'All' },
  ];
  const metadata = { name: 'c', uid: 'u', resourceVersion: '1', creationTimestamp: '2026-01-01T00:00:00Z' };
  const requests = [
    { name: 'a', exactly: { deviceClassName: 'gpu' } },
    { name: 'b', firstAvailable },
  ];
  assert.deepEqual(resourceClaimQuota.usage?.({ metadata, spec: { devices: { requests } } }, 0), {
    'gpu.deviceclass.resource.k8s.io/devices': '5',
    'tpu.deviceclass.resource.k8s.io/devices': '32',
  });
});
