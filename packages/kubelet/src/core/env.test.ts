import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sampleFields, samplePod } from '../testing/sample-objects.ts';
import { ConfigError, containerEnv, expandPath } from './env.ts';
import { resourceFieldValue } from './field-ref.ts';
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

const known: Record<string, Record<string, string>> = {
  'ConfigMap/conf': { a: '1', b: '2' },
  'Secret/pass': { word: 'w' },
};
const objects = (kind: string, name: string) => known[`${kind}/${name}`];
const env = (container: Partial<ContainerSpec>) =>
  Object.fromEntries(
    containerEnv({
      container: { name: 'web', ...container },
      services: new Map([['X', 'service']]),
      objects,
      fields: sampleFields,
    }),
  );

test('env overrides envFrom, which overrides service variables', () => {
  assert.deepEqual(
    env({
      envFrom: [{ configMapRef: { name: 'conf' }, prefix: 'C_' }, { secretRef: { name: 'pass' } }],
      env: [
        { name: 'X', value: 'own' },
        { name: 'SUM', value: '$(C_a)+$(word)+$(X)' },
      ],
    }),
    { X: 'own', C_a: '1', C_b: '2', word: 'w', SUM: '1+w+own' },
  );
});

test('a missing reference is an error unless it is optional', () => {
  const missing = (ref: object) =>
    env({ env: [{ name: 'A', valueFrom: { configMapKeyRef: ref as never } }] });
  assert.throws(() => missing({ name: 'no', key: 'a' }), new ConfigError('configmap "no" not found'));
  assert.throws(
    () => missing({ name: 'conf', key: 'z' }),
    new ConfigError("couldn't find key z in ConfigMap shop/conf"),
  );
  assert.deepEqual(missing({ name: 'no', key: 'a', optional: true }), { X: 'service' });
  assert.throws(() => env({ envFrom: [{ secretRef: { name: 'no' } }] }), /secret "no" not found/);
});

test('a variable can refer to the resources of another container', () => {
  const valueFrom = { resourceFieldRef: { containerName: 'web', resource: 'limits.ephemeral-storage' } };
  const resources = { limits: { 'ephemeral-storage': '7' } };
  const pods = samplePod({ containers: [{ name: 'web', resources }, { name: 'other' }] });
  const found = containerEnv({
    container: { name: 'other', env: [{ name: 'SIZE', valueFrom }] },
    services: new Map(),
    objects,
    fields: { ...sampleFields, pod: pods },
  });
  assert.equal(found.get('SIZE'), '7');
  const allocatable = { ...sampleFields.allocatable, ephemeralStorageBytes: 9 };
  const ofNode = resourceFieldValue(
    valueFrom.resourceFieldRef,
    { name: 'web' },
    { ...sampleFields, allocatable },
  );
  assert.equal(ofNode, '9');
});

test('expandPath rejects a missing or empty variable, because the result would point to the wrong folder', () => {
  const variables = new Map([
    ['A', '1'],
    ['EMPTY', ''],
  ]);
  assert.equal(expandPath('logs/$(A)', variables), 'logs/1');
  assert.throws(
    () => expandPath('$(NONE)/$(EMPTY)', variables),
    new ConfigError('missing value for EMPTY, NONE'),
  );
});
