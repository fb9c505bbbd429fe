import { deepEqual, equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import { Harness } from '../testing/harness.ts';

const template = {
  metadata: { labels: { app: 'db' } },
  spec: {
    hostnameOverride: 'db',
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
  const api = await start(t, ['HostnameOverride=false']);
  const made = await api.make(sets, statefulSet);
  equal(made.spec.updateStrategy.rollingUpdate.maxUnavailable, undefined);
  equal(made.spec.template.spec.hostnameOverride, undefined);
  deepEqual(made.spec.template.spec.containers[0].lifecycle, {});

  const lenient = await start(t, ['MaxUnavailableStatefulSet=true']);
  const kept = await lenient.make(sets, statefulSet);
  equal(kept.spec.updateStrategy.rollingUpdate.maxUnavailable, 2);
  equal(kept.spec.template.spec.hostnameOverride, 'db');
});

test('a field dropped by a disabled feature gate changes neither the generation nor the resourceVersion', async (t) => {
  const api = await start(t, []);
  const body = { apiVersion: 'apps/v1', kind: 'StatefulSet', ...statefulSet };
  const apply = async () =>
    (await api.ask(`PATCH ${sets}/db?fieldManager=operator`, { body, type: 'application/apply-patch+yaml' }))
      .json;
  const first = await apply();
  equal(first.metadata.generation, 1);
  deepEqual((await apply()).metadata, first.metadata);
  equal((await api.ask(`PUT ${sets}/db`, { body })).json.metadata.generation, 1);
});

test("a dropped field does not affect a new pod's QoS class", async (t) => {
  const api = await start(t, ['PodLevelResources=false']);
  await api.make('/api/v1/namespaces/ns/serviceaccounts', { metadata: { name: 'db' } });
  const resources = { limits: { cpu: '1', memory: '1Gi' } };
  const spec = { ...template.spec, serviceAccountName: 'db', resources };
  const pod = await api.make('/api/v1/namespaces/ns/pods', { metadata: { name: 'db' }, spec });
  equal(pod.status.qosClass, 'BestEffort');
});

test('the MutatingAdmissionPolicy, WatchList and HPAScaleToZero feature gates take effect', async (t) => {
  const api = await start(t, ['MutatingAdmissionPolicy=false', 'WatchList=false', 'HPAScaleToZero=true']);
  const admission = await api.ask('GET /apis/admissionregistration.k8s.io/v1');
  const names = admission.json.resources.map(({ name }: { name: string }) => name);
  equal(names.includes('mutatingadmissionpolicies'), false);
  equal(names.includes('validatingadmissionpolicies'), true);
  const query = 'watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan';
  const watch = await api.ask(`GET /api/v1/pods?${query}`);
  equal(watch.code, 422);
  match(watch.json.message, /unless the WatchList feature gate is enabled/);
  match(
    (await api.ask('GET /metrics')).text,
    /kubernetes_feature_enabled\{name="WatchList",stage="BETA"\} 0/,
  );

  equal((await api.make(autoscalers, autoscaler('External'))).spec.minReplicas, 0);
  const blind = await api.ask(`POST ${autoscalers}`, { body: autoscaler('Resource') });
  match(blind.json.message, /spec\.metrics: Forbidden: must specify at least one Object or External metric/);
});

test('names of Services may begin with a digit unless the gate is off', async (t) => {
  const service = { metadata: { name: '1st' }, spec: { ports: [{ port: 80 }] } };
  const api = await start(t, []);
  equal((await api.make('/api/v1/namespaces/ns/services', service)).metadata.name, '1st');
  const strict = await start(t, ['RelaxedServiceNameValidation=false']);
  const refused = await strict.ask('POST /api/v1/namespaces/ns/services', { body: service });
  match(refused.json.message, /metadata\.name: Invalid value: "1st": a DNS-1035 label must/);
});
