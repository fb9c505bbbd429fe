import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { encodeProtobuf } from '@kubelab/api/server';
import { inOwnForm } from './upstream-values.ts';

/** Keys and values from the etcd of a lab of 0.8.0. */
const STORED = new Map(
  readFileSync(new URL('testdata/stored-by-0.8.0.txt', import.meta.url), 'utf8')
    .trim()
    .split('\n')
    .map((line) => line.split(/ (.*)/, 2) as [string, string]),
);

function read(resource: string, change = (text: string) => text) {
  const [key, text] = STORED.entries().find(([each]) => each.split('/')[2] === resource) ?? assert.fail();
  const { value } = inOwnForm({ key, value: Buffer.from(change(text)), modRevision: 1 });
  return JSON.parse(Buffer.from(value).toString());
}

test('every object is converted once, needs to be written again, and then names no removed version', () => {
  for (const [key, text] of STORED) {
    const converted = inOwnForm({ key, value: Buffer.from(text), modRevision: 1 });
    assert.equal(converted.isOutdated, true, key);
    assert.doesNotMatch(
      Buffer.from(converted.value).toString(),
      /v1alpha|(resource|storage)\.k8s\.io\/v1beta1/,
    );

    const written = { key, value: converted.value, modRevision: 2 };
    assert.equal(inOwnForm(written), written, key);
  }
});

test('objects whose kind has a new storage version are read in that version', () => {
  for (const resource of ['clustertrustbundles', 'devicetaintrules', 'storageversionmigrations'])
    assert.match(read(resource).apiVersion, /\/v1$/);
  assert.match(read('clustertrustbundles').spec.trustBundle, /BEGIN CERTIFICATE/);
});

test("a PodGroup and its Workload get v1beta1's fields, also in their managed fields", () => {
  const schedulingPolicy = { gang: { minCount: 2 } };
  const { spec, status, metadata } = read('podgroups');
  assert.deepEqual(spec, {
    workloadRef: { workloadName: 'old', templateName: 'workers' },
    schedulingPolicy,
    disruptionMode: { all: {} },
  });
  assert.equal(status.conditions[0].type, 'PodGroupInitiallyScheduled');

  const [applied, patched] = metadata.managedFields;
  assert.deepEqual(applied.fieldsV1['f:spec']['f:workloadRef'], {
    'f:templateName': {},
    'f:workloadName': {},
  });
  assert.match(JSON.stringify(patched.fieldsV1), /PodGroupInitiallyScheduled/);

  assert.deepEqual(read('workloads').spec.podGroupTemplates, [
    { name: 'workers', schedulingPolicy, disruptionMode: { all: {} } },
  ]);
});

test('a manager that wrote through v1beta1 and v1 keeps the fields of both', () => {
  const [, labeler, ...others] = read('deviceclasses').metadata.managedFields;
  assert.deepEqual(
    [labeler.fieldsV1, others],
    [{ 'f:metadata': { 'f:labels': { 'f:a': {}, 'f:b': {} } } }, []],
  );
});

test("a device's mappings to node resources are kept", () => {
  assert.deepEqual(read('resourceslices').spec.devices, [
    { name: 'gpu-0', nodeAllocatableResources: { cpu: { mapping: { deviceMultiplier: '2' } } } },
  ]);
});

test('an autoscaler that was active at zero replicas gets the condition that lets it scale up', () => {
  const last = (change?: (text: string) => string) =>
    read('horizontalpodautoscalers', change).status.conditions.at(-1).type;
  assert.equal(last(), 'ScaledToZero');
  assert.equal(
    last((text) => text.replace('FailedGetExternalMetric', 'ScalingDisabled')),
    'ScalingActive',
  );
  assert.equal(
    last((text) => text.replace('"desiredReplicas":0', '"currentReplicas":2')),
    'ScalingActive',
  );
});

test("a ServiceCIDR that Kubernetes' API server stored as v1beta1 is read as v1", () => {
  const field = (tag: number, bytes: Buffer) => Buffer.concat([Buffer.from([tag, bytes.length]), bytes]);
  const type = [
    field(0x0a, Buffer.from('networking.k8s.io/v1beta1')),
    field(0x12, Buffer.from('ServiceCIDR')),
  ];
  const spec = { cidrs: ['10.96.0.0/12'] };
  const raw = encodeProtobuf('ServiceCIDR', { metadata: { name: 'kubernetes' }, spec });
  const value = Buffer.concat([Buffer.from('k8s\0'), field(0x0a, Buffer.concat(type)), field(0x12, raw)]);

  const converted = inOwnForm({ key: '/registry/servicecidrs/kubernetes', value, modRevision: 1 });
  assert.partialDeepStrictEqual(JSON.parse(Buffer.from(converted.value).toString()), {
    apiVersion: 'networking.k8s.io/v1',
    spec,
  });
});

test('a trust bundle from v1alpha1 and a pod certificate request from v1beta1 keep all their fields', () => {
  const alpha = read('clustertrustbundles', (text) => text.replaceAll('k8s.io/v1beta1', 'k8s.io/v1alpha1'));
  assert.deepEqual(alpha, read('clustertrustbundles'));

  const request = {
    kind: 'PodCertificateRequest',
    metadata: { namespace: 'ns', name: 'old' },
    spec: { signerName: 'example.com/a', pkixPublicKey: 'AAAA', proofOfPossession: 'BBBB' },
    status: { certificateChain: 'PEM' },
  };
  const stored = JSON.stringify({ apiVersion: 'certificates.k8s.io/v1beta1', ...request });
  const key = '/registry/podcertificaterequests/ns/old';
  const { value } = inOwnForm({ key, value: Buffer.from(stored), modRevision: 1 });
  assert.partialDeepStrictEqual(JSON.parse(Buffer.from(value).toString()), {
    ...request,
    apiVersion: 'certificates.k8s.io/v1',
  });
});
