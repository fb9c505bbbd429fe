import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isStatus } from '../errors.ts';
import type { EndpointSlice, Node, Pod, Service, ServiceAccount, ServiceSpec } from '../generated/types.ts';
import type { KubeObject } from '../meta.ts';
import { gracePeriodOf, isReadyToRemove, planDeletion } from './delete.ts';
import { prepareForCreate, prepareForUpdate } from './prepare.ts';

const pods = { group: '', resource: 'pods', kind: 'Pod', hasStatus: true };
const deployments = { group: 'apps', resource: 'deployments', kind: 'Deployment', hasStatus: true };
const configMaps = { group: '', resource: 'configmaps', kind: 'ConfigMap', hasStatus: false };
const namespaces = { group: '', resource: 'namespaces', kind: 'Namespace', hasStatus: true };
const services = { group: '', resource: 'services', kind: 'Service', hasStatus: true };
const jobs = { group: 'batch', resource: 'jobs', kind: 'Job', hasStatus: true };
const NOW = Date.parse('2026-01-31T09:00:00Z');

const meta = {
  name: 'x',
  namespace: 'ns',
  uid: 'u1',
  resourceVersion: '1',
  creationTimestamp: '2026-01-01T00:00:00Z',
};
const object = (
  fields: object,
  metadata: object = {},
): KubeObject & { spec?: unknown; status?: unknown } => ({
  ...structuredClone(fields),
  metadata: { ...meta, ...metadata },
});
const pod = (spec: Partial<Pod['spec']> = {}, metadata: object = {}) =>
  object({ spec: { containers: [], terminationGracePeriodSeconds: 30, nodeName: 'n1', ...spec } }, metadata);

test("STR-1 create ignores the client's status and sets the initial one", () => {
  const created = pod();
  created.status = { phase: 'Running' };
  prepareForCreate(pods, created);
  assert.deepEqual(created.status, { phase: 'Pending', qosClass: 'BestEffort' });
  assert.equal(created.metadata.generation, 1);
  const map = object({ data: {} });
  prepareForCreate(configMaps, map);
  assert.equal('status' in map, false);
  assert.equal('generation' in map.metadata, false);
});

test('a pod with scheduling gates is created with the SchedulingGated condition', () => {
  const created = pod({ schedulingGates: [{ name: 'wait' }] });
  prepareForCreate(pods, created);
  assert.equal((created as unknown as Pod).status?.conditions?.[0]?.reason, 'SchedulingGated');
  assert.equal(
    (created as unknown as Pod).status?.conditions?.[0]?.lastTransitionTime,
    meta.creationTimestamp,
  );
});

test("a DaemonSet's template generation increases only when its template changes", () => {
  const daemonSets = { group: 'apps', resource: 'daemonsets', kind: 'DaemonSet', hasStatus: true };
  const set = (image: string, minReadySeconds = 0) =>
    object({ spec: { minReadySeconds, template: { spec: { containers: [{ image }] } } } });
  const [first, slower, newer] = [set('a'), set('a', 5), set('b', 5)];
  prepareForCreate(daemonSets, first);
  prepareForUpdate(daemonSets, slower, first);
  prepareForUpdate(daemonSets, newer, slower);
  const counts = [first, slower, newer].map(
    ({ metadata }) => metadata.annotations?.['deprecated.daemonset.template.generation'],
  );
  assert.deepEqual(counts, ['1', '1', '2']);
});

test('STR-1 STR-2 a regular update preserves the status, and a spec change increments the generation', () => {
  const old = object({ spec: { replicas: 1 }, status: { replicas: 1 } }, { generation: 4 });
  const same = object({ spec: { replicas: 1 }, status: { replicas: 9 } }, { labels: { a: 'b' } });
  prepareForUpdate(deployments, same, old);
  assert.deepEqual([same.status, same.metadata.generation], [{ replicas: 1 }, 4]);
  const changed = object({ spec: { replicas: 2 } });
  prepareForUpdate(deployments, changed, old);
  assert.deepEqual([changed.status, changed.metadata.generation], [{ replicas: 1 }, 5]);
});

test('STR-1 STR-2 /status keeps the spec and the generation', () => {
  const old = object(
    { spec: { replicas: 1 }, status: { replicas: 1 } },
    { generation: 4, labels: { a: '1' } },
  );
  const update = object(
    { spec: { replicas: 7 }, status: { replicas: 2 } },
    { generation: 9, labels: { a: '2' } },
  );
  prepareForUpdate(deployments, update, old, 'status');
  assert.deepEqual(update, {
    ...old,
    status: { replicas: 2 },
    metadata: old.metadata,
  });
});

test('STR-3 an update cannot change uid, creationTimestamp, deletionTimestamp or deletionGracePeriodSeconds', () => {
  const old = object({}, { deletionTimestamp: '2026-01-31T09:00:00Z', deletionGracePeriodSeconds: 30 });
  const update = object({}, { uid: 'other', creationTimestamp: '2000-01-01T00:00:00Z' });
  prepareForUpdate(configMaps, update, old);
  assert.deepEqual(update.metadata, old.metadata);
});

test('a new namespace gets the kubernetes finalizer and the kubernetes.io/metadata.name label', () => {
  const namespace = object({});
  prepareForCreate(namespaces, namespace);
  assert.deepEqual(namespace.spec, { finalizers: ['kubernetes'] });
  assert.deepEqual(namespace.metadata.labels, { 'kubernetes.io/metadata.name': 'x' });
  const emptied = object({ spec: { finalizers: [] } });
  prepareForUpdate(namespaces, emptied, namespace);
  assert.deepEqual(emptied.spec, { finalizers: ['kubernetes'] });
  prepareForUpdate(namespaces, Object.assign(emptied, { spec: { finalizers: [] } }), namespace, 'finalize');
  assert.deepEqual(emptied.spec, { finalizers: [] });
});

test('a job without a selector gets a generated one', () => {
  const job = object({ spec: { template: { spec: { containers: [] } } } });
  prepareForCreate(jobs, job);
  assert.deepEqual((job.spec as { selector: unknown }).selector, {
    matchLabels: { 'batch.kubernetes.io/controller-uid': 'u1' },
  });
});

test('a Service update preserves allocated IPs and ports, unless the new type does not use them', () => {
  const stored: ServiceSpec = {
    type: 'NodePort',
    clusterIP: '10.96.0.5',
    clusterIPs: ['10.96.0.5'],
    ipFamilies: ['IPv4'],
    ipFamilyPolicy: 'SingleStack',
    externalTrafficPolicy: 'Cluster',
    ports: [{ name: 'http', port: 80, protocol: 'TCP', nodePort: 30_001 }],
  };
  const update = (spec: ServiceSpec) => {
    const service = object({ spec }) as Service;
    prepareForUpdate(services, service, object({ spec: stored }));
    return service.spec;
  };
  const kept = update({ type: 'NodePort', ports: [{ name: 'http', port: 81, protocol: 'TCP' }] });
  assert.deepEqual(
    [kept.clusterIP, kept.clusterIPs, kept.ports?.[0]?.nodePort],
    ['10.96.0.5', ['10.96.0.5'], 30_001],
  );
  const inside = update({ ...structuredClone(stored), type: 'ClusterIP' });
  assert.deepEqual(
    [inside.clusterIP, inside.ports?.[0]?.nodePort, inside.externalTrafficPolicy],
    ['10.96.0.5', undefined, undefined],
  );
  const alias = update({ ...structuredClone(stored), type: 'ExternalName', externalName: 'a.b' });
  assert.deepEqual([alias.clusterIP, alias.clusterIPs, alias.ipFamilies], [undefined, undefined, undefined]);
});

test('only scheduled, non-terminal pods get a grace period', () => {
  const cases: [given: KubeObject, asked: number | undefined, want: number][] = [
    [pod(), undefined, 30],
    [pod(), 5, 5],
    [pod(), 0, 0],
    [pod(), -1, 1],
    [pod({ nodeName: '' }), 5, 0],
    [object({ spec: { nodeName: 'n1' }, status: { phase: 'Failed' } }), 5, 0],
  ];
  for (const [given, asked, want] of cases) assert.equal(gracePeriodOf(pods, given, asked), want);
  assert.equal(gracePeriodOf(configMaps, object({}), 5), 0);
});

test("DEL-1 the first delete sets a pod's deletionTimestamp, and a second can only shorten the grace period", () => {
  const first = planDeletion(pods, pod({}, { generation: 1 }), {}, NOW);
  assert(first.action === 'mark');
  assert.equal(first.object.metadata.deletionTimestamp, '2026-01-31T09:00:30Z');
  assert.equal(first.object.metadata.generation, 2);
  assert.equal(planDeletion(pods, first.object, { gracePeriodSeconds: 60 }, NOW).action, 'none');
  const second = planDeletion(pods, first.object, { gracePeriodSeconds: 10 }, NOW);
  assert(second.action === 'mark');
  assert.equal(second.object.metadata.deletionTimestamp, '2026-01-31T09:00:10Z');
  assert.equal(planDeletion(pods, first.object, { gracePeriodSeconds: 0 }, NOW).action, 'remove');
});

test('DEL-1 shortening the grace period never moves deletionTimestamp into the past', () => {
  const deleted = pod({}, { deletionTimestamp: '2026-01-31T09:00:10Z', deletionGracePeriodSeconds: 30 });
  const plan = planDeletion(pods, deleted, { gracePeriodSeconds: 5 }, NOW);
  assert(plan.action === 'mark');
  const { deletionTimestamp, deletionGracePeriodSeconds } = plan.object.metadata;
  assert.deepEqual([deletionTimestamp, deletionGracePeriodSeconds], ['2026-01-31T09:00:00Z', 1]);
});

test('DEL-2 finalizers block removal, regardless of the grace period', () => {
  const held = object({}, { finalizers: ['example.com/x'] });
  const plan = planDeletion(configMaps, held, { gracePeriodSeconds: 0 }, NOW);
  assert(plan.action === 'mark');
  assert.equal(plan.object.metadata.deletionGracePeriodSeconds, 0);
  assert.equal(isReadyToRemove(configMaps, plan.object), false);
  assert.equal(isReadyToRemove(configMaps, object({}, { ...plan.object.metadata, finalizers: [] })), true);
  assert.equal(planDeletion(configMaps, object({}), {}, NOW).action, 'remove');
});

test('deleting with propagationPolicy Orphan or Foreground adds the matching finalizer, and Background adds none', () => {
  const finalizers = (rt: typeof jobs, options: object) => {
    const plan = planDeletion(rt, object({}), options, NOW);
    return plan.action === 'mark' ? plan.object.metadata.finalizers : plan.action;
  };
  assert.deepEqual(finalizers(deployments, { propagationPolicy: 'Orphan' }), ['orphan']);
  assert.deepEqual(finalizers(deployments, { propagationPolicy: 'Foreground' }), ['foregroundDeletion']);
  assert.equal(finalizers(deployments, { propagationPolicy: 'Background' }), 'remove');
  assert.equal(finalizers(deployments, {}), 'remove');
  assert.deepEqual(finalizers(jobs, {}), ['orphan']);
  assert.deepEqual(finalizers(deployments, { orphanDependents: true }), ['orphan']);
  assert.throws(
    () => finalizers(deployments, { orphanDependents: true, propagationPolicy: 'Orphan' }),
    (err) => isStatus(err, 'Invalid'),
  );
});

test('a deleted namespace becomes Terminating, and is only removed once it is empty', () => {
  const namespace = object({ spec: { finalizers: ['kubernetes'] }, status: { phase: 'Active' } });
  const plan = planDeletion(namespaces, namespace, {}, NOW);
  assert(plan.action === 'mark');
  assert.deepEqual((plan.object as typeof namespace).status, { phase: 'Terminating' });
  assert.equal(isReadyToRemove(namespaces, plan.object), false);
  assert.equal(planDeletion(namespaces, plan.object, {}, NOW).action, 'none');
  assert.equal(isReadyToRemove(namespaces, object({ spec: {} }, plan.object.metadata)), true);
});

test('the approval subresource sets conditions of any type, but not the certificate', () => {
  const csrs = { group: 'certificates.k8s.io', resource: 'certificatesigningrequests', hasStatus: true };
  const request = (status: object) =>
    ({ metadata: { name: 'a', uid: 'u', resourceVersion: '1' }, spec: {}, status }) as unknown as KubeObject;
  const checked = { type: 'Checked', status: 'True', reason: 'ByHand' };
  const sent = request({ certificate: 'forged', conditions: [checked] });
  prepareForUpdate(csrs, sent, request({ certificate: 'signed' }), 'approval');
  assert.deepEqual((sent as unknown as { status: object }).status, {
    certificate: 'signed',
    conditions: [checked],
  });
});

test('deprecated fields are dropped, unless the stored object already has them', () => {
  const slices = {
    group: 'discovery.k8s.io',
    resource: 'endpointslices',
    kind: 'EndpointSlice',
    hasStatus: false,
  };
  const topology = (host: string) => ({ deprecatedTopology: { 'kubernetes.io/hostname': host } });
  const stored = object({ endpoints: [{ addresses: ['10.0.0.1'], ...topology('n1') }] });
  const created = structuredClone(stored);
  prepareForCreate(slices, created);
  assert.deepEqual((created as object as EndpointSlice).endpoints, [{ addresses: ['10.0.0.1'] }]);
  const same = structuredClone(stored);
  prepareForUpdate(slices, same, stored);
  assert.deepEqual(same, stored);
  const endpoints = [
    { addresses: ['10.0.0.2'], ...topology('n1') },
    { addresses: ['10.0.0.3'], ...topology('n2') },
  ];
  const changed = object({ endpoints });
  prepareForUpdate(slices, changed, stored);
  assert.deepEqual((changed as object as EndpointSlice).endpoints, [
    { addresses: ['10.0.0.2'], nodeName: 'n1' },
    { addresses: ['10.0.0.3'] },
  ]);
  const nodes = { group: '', resource: 'nodes', kind: 'Node', hasStatus: true };
  const node = object({ spec: { configSource: {} }, status: { config: {}, phase: 'Running' } });
  const before = structuredClone(node);
  prepareForUpdate(nodes, node, before, 'status');
  assert.partialDeepStrictEqual(node.status, { config: {}, phase: 'Running' });
  prepareForCreate(nodes, node);
  assert.deepEqual([node.spec, (node as Node).status?.config], [{}, undefined]);
});

test("a ServiceAccount's secret references are stripped of every field except the name", () => {
  const accounts = { group: '', resource: 'serviceaccounts', kind: 'ServiceAccount', hasStatus: false };
  const account = object({ secrets: [{ name: 'a', namespace: 'other', uid: 'x' }] });
  prepareForCreate(accounts, account);
  assert.deepEqual((account as object as ServiceAccount).secrets, [{ name: 'a' }]);
});

test("clients cannot set the generation of a CRD, or change an APIService's owners through /status", () => {
  const owner = { apiVersion: 'v1', kind: 'Namespace', name: 'n', uid: 'o' };
  for (const [group, resource, generation, owners] of [
    ['apiextensions.k8s.io', 'customresourcedefinitions', 1, [owner]],
    ['apiregistration.k8s.io', 'apiservices', 7, undefined],
  ] as const) {
    const rt = { group, resource, hasStatus: true };
    const created = object({ spec: {} }, { generation: 7 });
    prepareForCreate(rt, created);
    const reported = object({ spec: {} }, { ownerReferences: [owner] });
    prepareForUpdate(rt, reported, created, 'status');
    assert.deepEqual([reported.metadata.generation, reported.metadata.ownerReferences], [generation, owners]);
  }
});
