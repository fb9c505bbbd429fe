import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Harness } from '../testing/harness.ts';

let api: Harness;
before(async () => {
  api = await Harness.start();
  await api.namespace('ns');
});
after(() => api.stop());

test('an HPA can be read and written through both autoscaling/v1 and autoscaling/v2', async () => {
  const [v1, v2] = ['v1', 'v2'].map(
    (version) => `/apis/autoscaling/${version}/namespaces/ns/horizontalpodautoscalers`,
  );
  const scaleTargetRef = { kind: 'Deployment', name: 'web', apiVersion: 'apps/v1' };
  const made = await api.make(`${v1}`, {
    metadata: { name: 'web' },
    spec: { scaleTargetRef, maxReplicas: 4, targetCPUUtilizationPercentage: 60 },
  });
  assert.equal(made.apiVersion, 'autoscaling/v1');
  assert.deepEqual(made.spec, {
    scaleTargetRef,
    minReplicas: 1,
    maxReplicas: 4,
    targetCPUUtilizationPercentage: 60,
  });
  const newer = (await api.ask(`GET ${v2}/web`)).json;
  assert.equal(newer.spec.metrics[0].resource.target.averageUtilization, 60);
  newer.spec.metrics[0].resource.target.averageUtilization = 75;
  assert.equal((await api.ask(`PUT ${v2}/web`, { body: newer })).code, 200);
  const patch = { type: 'application/merge-patch+json', body: { spec: { maxReplicas: 9 } } };
  const patched = (await api.ask(`PATCH ${v1}/web`, patch)).json;
  assert.equal(patched.spec.targetCPUUtilizationPercentage, 75);
  assert.equal(patched.spec.maxReplicas, 9);
  const refused = await api.ask(`PATCH ${v1}/web`, { ...patch, body: { spec: { maxReplicas: 0 } } });
  assert.match(refused.json.message, /spec\.maxReplicas: Required value/);
});

test('events written to events.k8s.io/v1 are stored as core events, and need a reporter and an action', async () => {
  const path = '/apis/events.k8s.io/v1/namespaces/ns/events';
  const event = {
    metadata: { name: 'e' },
    eventTime: '2026-01-31T09:00:00.000000Z',
    reportingController: 'example.com/c',
    reportingInstance: 'c-1',
    action: 'Start',
    reason: 'Started',
    type: 'Normal',
    note: 'hello',
    regarding: { kind: 'Pod', namespace: 'ns', name: 'web' },
  };
  assert.equal((await api.make(path, event)).note, 'hello');
  const core = (await api.ask('GET /api/v1/namespaces/ns/events?fieldSelector=involvedObject.name=web')).json;
  assert.equal(core.items[0].message, 'hello');
  const newer = (await api.ask(`GET ${path}?fieldSelector=regarding.name=web`)).json;
  assert.equal(newer.items[0].regarding.name, 'web');
  const refused = await api.ask(`POST ${path}`, { body: { ...event, metadata: { name: 'f' }, action: '' } });
  assert.match(refused.json.message, /action: Required value/);
});

test('a request for a removed version gets a warning that names its successor', async () => {
  const answer = await api.ask('GET /apis/extensions/v1beta1/namespaces/ns/deployments');
  assert.equal(answer.code, 404);
  assert.deepEqual(answer.warnings, ['deployments of extensions/v1beta1 were removed in v1.16; use apps/v1']);
  assert.deepEqual((await api.ask('GET /apis/extensions/v1beta1/namespaces/ns/x')).warnings, []);
});

test('component statuses report the health of etcd and of the elected leaders', async () => {
  const table = await api.ask('GET /api/v1/componentstatuses', {
    headers: { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' },
  });
  assert.match(table.warnings.join(), /ComponentStatus is deprecated in v1\.19\+/);
  const rows = table.json.rows.map(({ cells }: { cells: string[] }) => cells.slice(0, 2));
  assert.deepEqual(rows, [
    ['controller-manager', 'Unhealthy'],
    ['etcd-0', 'Healthy'],
    ['scheduler', 'Unhealthy'],
  ]);
  assert.equal((await api.ask('GET /api/v1/componentstatuses/etcd-0')).json.conditions[0].status, 'True');
  assert.equal((await api.ask('GET /api/v1/componentstatuses/nobody')).code, 404);
});
