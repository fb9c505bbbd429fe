import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resourceClaimQuota } from './quota.ts';

test('a claim is charged for the maximum number of devices that it can get from each class', () => {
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
    'requests.deviceclass.resource.kubernetes.io/gpu': '5',
    'requests.deviceclass.resource.kubernetes.io/tpu': '32',
  });
});

test('a claim counts against the extended resource quota, except for the amount already counted for its pod', () => {
  const meta = (name: string) => ({
    name,
    uid: name,
    resourceVersion: '1',
    creationTimestamp: '2026-01-01T00:00:00Z',
  });
  const resources = { requests: { 'example.com/gpu': '3' } };
  const pod = { metadata: meta('pod'), spec: { containers: [{ name: 'app', resources }] } };
  const ofPod = {
    annotations: { 'resource.kubernetes.io/extended-resource-claim': 'true' },
    ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: 'pod', uid: 'pod', controller: true }],
  };
  const claim = (name: string, more = {}) => ({
    metadata: { ...meta(name), ...more },
    spec: { devices: { requests: [{ name: 'a', exactly: { deviceClassName: 'gpu', count: 4 } }] } },
  });
  const related = {
    deviceClasses: () => [{ metadata: meta('gpu'), spec: { extendedResourceName: 'example.com/gpu' } }],
    claims: () => [claim('first', ofPod)],
    pod: () => pod,
  };
  const charged = (counted: ReturnType<typeof claim>) =>
    resourceClaimQuota.usage?.(counted, 0, related)['requests.example.com/gpu'];
  assert.equal(charged(claim('plain')), '4');
  assert.equal(charged(claim('first', ofPod)), '1');
  assert.equal(charged(claim('second', ofPod)), '4');
});
