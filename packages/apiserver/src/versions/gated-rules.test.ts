import { deepEqual, equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import { Harness } from '../testing/harness.ts';
import { SAMPLES } from '../testing/samples.ts';

const template = {
  metadata: { labels: { app: 'db' } },
  spec: {
    os: { name: 'linux' },
    containers: [{ name: 'db', image: 'db', lifecycle: { stopSignal: 'SIGINT' } }],
  },
};
const statefulSet = {
  metadata: { name: 'db' },
  spec: {
    selector: { matchLabels: { app: 'db' } },
    serviceName: 'db',
    updateStrategy: { rollingUpdate: { maxUnavailable: 2 } },
    template,
  },
};
const sets = '/apis/apps/v1/namespaces/ns/statefulsets';
const autoscalers = '/apis/autoscaling/v2/namespaces/ns/horizontalpodautoscalers';
const autoscaler = (type: string) => ({
  metadata: { generateName: 'a-' },
  spec: {
    minReplicas: 0,
    maxReplicas: 3,
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' },
    metrics: [
      type === 'External'
        ? { type, external: { metric: { name: 'queue' }, target: { type: 'Value', value: '3' } } }
        : { type, resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } } },
    ],
  },
});

async function start(t: { after(end: () => Promise<void>): void }, featureGates: readonly string[]) {
  const api = await Harness.start({ flags: { 'feature-gates': featureGates } });
  t.after(() => api.stop());
  await api.namespace('ns');
  return api;
}

test('fields behind a disabled feature gate are dropped, unless the stored object already has them', async (t) => {
  const api = await start(t, ['MaxUnavailableStatefulSet=false', 'ContainerStopSignals=false']);
  const made = await api.make(sets, statefulSet);
  equal(made.spec.updateStrategy.rollingUpdate.maxUnavailable, undefined);
  deepEqual(made.spec.template.spec.containers[0].lifecycle, {});

  const lenient = await start(t, []);
  const kept = await lenient.make(sets, statefulSet);
  equal(kept.spec.updateStrategy.rollingUpdate.maxUnavailable, 2);
  equal(kept.spec.template.spec.containers[0].lifecycle.stopSignal, 'SIGINT');
});

test('a field dropped by a disabled feature gate changes neither the generation nor the resourceVersion', async (t) => {
  const api = await start(t, ['MaxUnavailableStatefulSet=false']);
  const body = { apiVersion: 'apps/v1', kind: 'StatefulSet', ...statefulSet };
  const apply = async () =>
    (await api.ask(`PATCH ${sets}/db?fieldManager=operator`, { body, type: 'application/apply-patch+yaml' }))
      .json;
  const first = await apply();
  equal(first.metadata.generation, 1);
  deepEqual((await apply()).metadata, first.metadata);
  equal((await api.ask(`PUT ${sets}/db`, { body })).json.metadata.generation, 1);
});

test('the MutatingAdmissionPolicy feature gate takes effect', async (t) => {
  const api = await start(t, ['MutatingAdmissionPolicy=false']);
  const admission = await api.ask('GET /apis/admissionregistration.k8s.io/v1');
  const names = admission.json.resources.map(({ name }: { name: string }) => name);
  equal(names.includes('mutatingadmissionpolicies'), false);
  equal(names.includes('validatingadmissionpolicies'), true);
});

test('values that need a feature gate are only accepted while it is enabled', async (t) => {
  const podCertificate = { signerName: 'example.com/a', keyType: 'MLDSA44', keyPath: 'key' };
  const withPod = (spec: object) => ({
    metadata: { generateName: 'a-' },
    spec: { ...statefulSet.spec, template: { ...template, spec: { ...template.spec, ...spec } } },
  });
  const cases = [
    [autoscalers, autoscaler('External'), /minReplicas: .* greater than or equal to 1$/],
    [
      sets,
      { ...statefulSet, spec: { ...statefulSet.spec, updateStrategy: { type: 'Recreate' } } },
      /'OnDelete'$/,
    ],
    [sets, withPod({ volumes: [{ name: 'v', projected: { sources: [{ podCertificate }] } }] }), /"MLDSA44"/],
    [sets, withPod({ securityContext: { seLinuxChangePolicy: 'MountOption' } }), /values: "Recursive"$/],
    [sets, withPod({ podNetwork: 'Isolated' }), /NetworkIsolatedPods feature gate is disabled$/],
  ] as const;
  const gates = [
    'HPAScaleToZero',
    'StatefulSetRecreateStrategy',
    'PodCertificateMLDSA',
    'SELinuxMount',
    'NetworkIsolatedPods',
  ];
  const on = await start(
    t,
    gates.map((gate) => `${gate}=true`),
  );
  const off = await start(
    t,
    gates.map((gate) => `${gate}=false`),
  );
  for (const [path, body, message] of cases) {
    await on.make(path, body);
    match((await off.ask(`POST ${path}`, { body })).json.message, message);
  }

  const blind = await on.ask(`POST ${autoscalers}`, { body: autoscaler('Resource') });
  match(blind.json.message, /spec\.metrics: Forbidden: must specify at least one Object or External metric/);
});

test('podNetwork: Default is dropped, and the client owns the default time of a taint', async (t) => {
  const api = await start(t, []);
  const spec = {
    ...statefulSet.spec,
    template: { ...template, spec: { ...template.spec, podNetwork: 'Default' } },
  };
  equal((await api.make(sets, { ...statefulSet, spec })).spec.template.spec.podNetwork, undefined);

  const body = { metadata: { name: 'r' }, spec: { taint: { key: 'k', effect: 'NoSchedule' } } };
  const { metadata } = await api.make('/apis/resource.k8s.io/v1/devicetaintrules', body);
  deepEqual(metadata.managedFields[0].fieldsV1['f:spec']['f:taint']['f:timeAdded'], {});
});

test("a dropped field increments a ResourceSlice's generation, as in Kubernetes", async (t) => {
  const api = await start(t, []);
  const path = '/apis/resource.k8s.io/v1/resourceslices';
  const slice = await api.make(path, {
    metadata: { name: 's' },
    ...SAMPLES['resourceslices.resource.k8s.io'],
  });
  const body = { ...slice, spec: { ...slice.spec, partitionTypeAttribute: 'a' } };
  const { json } = await api.ask(`PUT ${path}/s`, { body });
  deepEqual([json.spec, json.metadata.generation], [slice.spec, 2]);
});

test('names of Services may begin with a digit', async (t) => {
  const service = { metadata: { name: '1st' }, spec: { ports: [{ port: 80 }] } };
  const api = await start(t, []);
  equal((await api.make('/api/v1/namespaces/ns/services', service)).metadata.name, '1st');
});

test('CSINodes have a status subresource, and pods have no dynamic one', async (t) => {
  const api = await start(t, []);
  const path = '/apis/storage.k8s.io/v1/csinodes';
  const node = await api.make(path, { metadata: { name: 'n' }, spec: { drivers: [] } });
  const body = {
    ...node,
    metadata: { ...node.metadata, labels: { a: 'b' } },
    status: { storageHealth: [{ name: 'd' }] },
  };
  deepEqual((await api.ask(`PUT ${path}/n/status`, { body })).json, node);
  const { resources } = (await api.ask('GET /api/v1')).json;
  deepEqual(
    resources.filter(({ name }: { name: string }) => /^pods\/(dynamic|resize)$/.test(name)).length,
    1,
  );
});
