import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeObject } from '../meta.ts';
import { everyResource } from '../scheme.ts';

const conversionOf = (version: string, plural: string) =>
  everyResource.find(({ apiVersion, resource }) => apiVersion === version && resource === plural)?.rules
    .conversions?.[version];
const autoscalers = conversionOf('autoscaling/v1', 'horizontalpodautoscalers');
const events = conversionOf('events.k8s.io/v1', 'events');
assert.ok(autoscalers && events);

const plain = (value: unknown): unknown => JSON.parse(JSON.stringify(value));

const scaleTargetRef = { kind: 'Deployment', name: 'web', apiVersion: 'apps/v1' };
const stored = {
  kind: 'HorizontalPodAutoscaler',
  apiVersion: 'autoscaling/v2',
  metadata: { name: 'web', annotations: { own: 'x' } },
  spec: {
    scaleTargetRef,
    minReplicas: 1,
    maxReplicas: 5,
    metrics: [
      {
        type: 'Resource',
        resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 70 } },
      },
      {
        type: 'Resource',
        resource: { name: 'memory', target: { type: 'AverageValue', averageValue: '1Gi' } },
      },
      {
        type: 'Pods',
        pods: { metric: { name: 'hits' }, target: { type: 'AverageValue', averageValue: '5' } },
      },
      {
        type: 'Object',
        object: {
          describedObject: scaleTargetRef,
          metric: { name: 'queue' },
          target: { type: 'Value', value: '9' },
        },
      },
    ],
    behavior: { scaleDown: { stabilizationWindowSeconds: 60 } },
  },
  status: {
    currentReplicas: 2,
    desiredReplicas: 3,
    conditions: [{ type: 'AbleToScale', status: 'True' }],
    currentMetrics: [
      {
        type: 'Resource',
        resource: { name: 'cpu', current: { averageUtilization: 55, averageValue: '10m' } },
      },
    ],
  },
} as unknown as KubeObject;

test('an HPA converted to autoscaling/v1 has its CPU target, and round-trips without loss', () => {
  const old = autoscalers.fromStored(stored) as KubeObject & { spec: object; status: object };
  assert.deepEqual(old.spec, {
    scaleTargetRef,
    minReplicas: 1,
    maxReplicas: 5,
    targetCPUUtilizationPercentage: 70,
  });
  assert.deepEqual(old.status, {
    currentReplicas: 2,
    desiredReplicas: 3,
    currentCPUUtilizationPercentage: 55,
  });
  assert.equal(old.apiVersion, 'autoscaling/v1');
  assert.deepEqual(plain(autoscalers.toStored(plain(old) as KubeObject)), plain(stored));
});

test('autoscaler annotations with invalid JSON are ignored', () => {
  const annotations = {
    'autoscaling.alpha.kubernetes.io/metrics': '{',
    'autoscaling.alpha.kubernetes.io/behavior': '7',
  };
  const old = {
    apiVersion: 'autoscaling/v1',
    metadata: { name: 'x', annotations },
    spec: { maxReplicas: 1, scaleTargetRef },
  };
  const made = autoscalers.toStored(old as unknown as KubeObject) as KubeObject & { spec: object };
  assert.deepEqual(made.spec, { maxReplicas: 1, scaleTargetRef });
});

test('an event uses the new field names in events.k8s.io/v1, and round-trips without loss', () => {
  const core = {
    kind: 'Event',
    apiVersion: 'v1',
    metadata: { name: 'e', namespace: 'ns' },
    involvedObject: { kind: 'Pod', name: 'web' },
    message: 'Started',
    reportingComponent: 'kubelet',
    source: { component: 'kubelet' },
    count: 2,
    firstTimestamp: 'a',
    lastTimestamp: 'b',
    reason: 'Started',
  } as unknown as KubeObject;
  const event = events.fromStored(core);
  assert.deepEqual(event, {
    kind: 'Event',
    apiVersion: 'events.k8s.io/v1',
    metadata: { name: 'e', namespace: 'ns' },
    regarding: { kind: 'Pod', name: 'web' },
    note: 'Started',
    reportingController: 'kubelet',
    deprecatedSource: { component: 'kubelet' },
    deprecatedCount: 2,
    deprecatedFirstTimestamp: 'a',
    deprecatedLastTimestamp: 'b',
    reason: 'Started',
  });
  assert.deepEqual(events.toStored(event), core);
});
