import assert from 'node:assert/strict';
import { test } from 'node:test';
import { containerEnv } from './env.ts';
import { serviceEnv } from './service-env.ts';
import type { ContainerSpec } from './types.ts';

const metadata = { name: 'p', uid: 'u', resourceVersion: '1', creationTimestamp: '', labels: {} };

test('a zero limit means no limit, spec.host is the node, and only real keys have values', () => {
  const container: ContainerSpec = {
    name: 'c',
    resources: { limits: { cpu: '0' } },
    env: [
      { name: 'CPU', valueFrom: { resourceFieldRef: { resource: 'limits.cpu' } } },
      { name: 'HOST', valueFrom: { fieldRef: { fieldPath: 'spec.host' } } },
      { name: 'LABEL', valueFrom: { fieldRef: { fieldPath: "metadata.labels['constructor']" } } },
      { name: 'KEY', valueFrom: { configMapKeyRef: { name: 'c', key: 'toString', optional: true } } },
    ],
  };
  const pod = { metadata, spec: { nodeName: 'n', containers: [container] } };
  const fields = { pod, podIps: [], hostIps: [], allocatable: { cpuMillis: 4000, memoryBytes: 1 } };
  const env = containerEnv({ container, services: new Map(), objects: () => ({}), fields });
  assert.deepEqual(Object.fromEntries(env), { CPU: '4', HOST: 'n', LABEL: '' });
});

test("a Service named kubernetes in the pod's namespace replaces the API server's", () => {
  const services = ['shop', 'default'].map((namespace, index) => ({
    metadata: { ...metadata, name: 'kubernetes', namespace },
    spec: { clusterIP: `10.0.0.${index}`, ports: [{ port: 80 + index }] },
  }));
  for (const list of [services, services.toReversed()])
    assert.deepEqual(serviceEnv(list, 'shop', true), serviceEnv(services.slice(0, 1), 'shop', true));
});
