/**
 * Tests the watch events that writes cause. The expected sequences are those of Kubernetes;
 * `npm run test:beside` compares the two.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { KubeObject } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { Harness, pod } from './testing/harness.ts';

let api: Harness;
const PODS = '/api/v1/namespaces/default/pods';
const MAPS = '/api/v1/namespaces/default/configmaps';
const NAMESPACES = '/api/v1/namespaces';
const BOUND = { nodeName: 'node-1' };

before(async () => {
  api = await Harness.start();
  await api.make('/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } });
});
after(() => api.stop());

const patch = (path: string, body: object) =>
  api.ask(`PATCH ${path}`, { body, type: 'application/merge-patch+json' });

/**
 * Sends the requests, and returns a summary of each watch event: its type, the grace period if the object is
 * being deleted, and the object's finalizers.
 */
async function eventsOf(
  collection: string,
  ...requests: readonly (string | (() => Promise<unknown>))[]
): Promise<string[]> {
  const { resourceVersion } = (await api.ask(`GET ${collection}`)).json.metadata;
  for (const request of requests) await (typeof request === 'string' ? api.ask(request) : request());
  await api.server.objects.upToDate();
  const response = await api.raw(`GET ${collection}?watch=true&resourceVersion=${resourceVersion}`);
  assert(response.kind === 'watch');
  const frames = response.watcher
    .take()
    .map((event) => Buffer.from(response.encoder.frame(event)).toString());
  response.watcher.close('stopped');
  return frames.map((frame) => {
    const { type, object } = JSON.parse(frame) as { type: string; object: KubeObject };
    const { deletionTimestamp, deletionGracePeriodSeconds = '-', finalizers = [] } = object.metadata;
    return [
      type,
      ...(deletionTimestamp === undefined ? [] : [deletionGracePeriodSeconds]),
      ...finalizers,
    ].join(' ');
  });
}

test('a pod gets its deletionTimestamp before it is removed, even without a grace period', async () => {
  const removal = ['MODIFIED 0', 'DELETED 0'];
  await api.make(PODS, pod('unscheduled'));
  assert.deepEqual(await eventsOf(PODS, `DELETE ${PODS}/unscheduled`), removal);
  await api.make(PODS, pod('forced', BOUND));
  assert.deepEqual(await eventsOf(PODS, `DELETE ${PODS}/forced?gracePeriodSeconds=0`), removal);
  await api.make(PODS, pod('finished', BOUND));
  await patch(`${PODS}/finished/status`, { status: { phase: 'Succeeded' } });
  assert.deepEqual(await eventsOf(PODS, `DELETE ${PODS}`), removal);
  await api.make(PODS, pod('evicted'));
  const evict = () => api.make(`${PODS}/evicted/eviction`, { metadata: { name: 'evicted' } });
  assert.deepEqual(await eventsOf(PODS, evict), ['MODIFIED', ...removal]);
});

test('deleting a terminating pod again has no effect unless the new grace period is shorter', async () => {
  await api.make(PODS, pod('slow', BOUND));
  const queries = [
    '',
    'propagationPolicy=Orphan',
    'gracePeriodSeconds=60',
    'gracePeriodSeconds=20',
    'gracePeriodSeconds=0',
  ];
  assert.deepEqual(await eventsOf(PODS, ...queries.map((query) => `DELETE ${PODS}/slow?${query}`)), [
    'MODIFIED 30',
    'MODIFIED 20',
    'MODIFIED 0',
    'DELETED 0',
  ]);
});

test('two concurrent deletes of a pod emit no duplicate watch events', async () => {
  await api.make(PODS, pod('twice'));
  const both = () => Promise.all([1, 2].map(() => api.ask(`DELETE ${PODS}/twice`)));
  assert.deepEqual(await eventsOf(PODS, both), ['MODIFIED 0', 'DELETED 0']);
});

test('a dry-run delete returns the pod with a deletionTimestamp, and emits no watch event', async () => {
  await api.make(PODS, pod('dry'));
  const dryRun = async () =>
    assert.ok((await api.ask(`DELETE ${PODS}/dry?dryRun=All`)).json.metadata.deletionTimestamp);
  assert.deepEqual(await eventsOf(PODS, dryRun), []);
});

test('deleting a ConfigMap emits a single DELETED event; if it has finalizers, their order is preserved', async () => {
  await api.make(MAPS, { metadata: { name: 'plain' } });
  assert.deepEqual(await eventsOf(MAPS, `DELETE ${MAPS}/plain`), ['DELETED']);
  await api.make(MAPS, { metadata: { name: 'held', finalizers: ['orphan', 'a.b/c'] } });
  const background = async () =>
    assert.equal((await api.ask(`DELETE ${MAPS}/held?orphanDependents=false`)).code, 202);
  const release = () => patch(`${MAPS}/held`, { metadata: { finalizers: null } });
  assert.deepEqual(await eventsOf(MAPS, `DELETE ${MAPS}/held`, `DELETE ${MAPS}/held`, background, release), [
    'MODIFIED 0 orphan a.b/c',
    'MODIFIED 0 a.b/c',
    'DELETED 0 a.b/c',
  ]);
});

test('the first delete of a namespace only marks it as terminating, and later deletes have no effect until it is empty', async () => {
  await api.make(NAMESPACES, { metadata: { name: 'full' } });
  const policies = ['Foreground', 'Orphan'].map(
    (policy) => `DELETE ${NAMESPACES}/full?propagationPolicy=${policy}`,
  );
  assert.deepEqual(await eventsOf(NAMESPACES, ...policies), ['MODIFIED - foregroundDeletion']);
  const empty = await api.make(NAMESPACES, { metadata: { name: 'empty' } });
  await api.ask(`PUT ${NAMESPACES}/empty/finalize`, { body: { ...empty, spec: {} } });
  assert.deepEqual(await eventsOf(NAMESPACES, `DELETE ${NAMESPACES}/empty`, `DELETE ${NAMESPACES}/empty`), [
    'MODIFIED -',
    'DELETED -',
  ]);
});

test('the AlreadyExists message mentions that the existing object is being deleted', async () => {
  const body = { metadata: { name: 'taken', finalizers: ['a.b/c'] } };
  await api.make(MAPS, body);
  const message = async (query = '') => (await api.ask(`POST ${MAPS}${query}`, { body })).json.message;
  assert.equal(await message(), 'configmaps "taken" already exists');
  await api.ask(`DELETE ${MAPS}/taken`);
  await api.server.objects.upToDate();
  for (const query of ['', '?dryRun=All'])
    assert.equal(await message(query), 'object is being deleted: configmaps "taken" already exists');
});

test('an apply that drops the last owned finalizer removes the whole list', async () => {
  const apply = (metadata: object) => () =>
    api.ask(`PATCH ${MAPS}/applied?fieldManager=m`, {
      type: 'application/apply-patch+yaml',
      body: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'applied', ...metadata } },
    });
  assert.deepEqual(
    await eventsOf(
      MAPS,
      apply({ finalizers: ['a.b/c'] }),
      `DELETE ${MAPS}/applied?propagationPolicy=Orphan`,
      apply({}),
    ),
    ['ADDED a.b/c', 'MODIFIED 0 a.b/c orphan', 'DELETED 0 a.b/c orphan'],
  );
});

test('the metadata that a status write can change depends on the kind', async () => {
  const metadata = { ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name: 'n', uid: 'u' }] };
  const attachment = {
    spec: { attacher: 'a.example.com', nodeName: 'n', source: { persistentVolumeName: 'v' } },
  };
  for (const [collection, object, events] of [
    ['/api/v1/nodes', {}, ['MODIFIED']],
    [PODS, pod('reported'), []],
    ['/apis/storage.k8s.io/v1/volumeattachments', attachment, []],
  ] as const) {
    await api.make(collection, { ...object, metadata: { name: 'reported' } });
    assert.deepEqual(
      await eventsOf(collection, () => patch(`${collection}/reported/status`, { metadata })),
      events,
      collection,
    );
  }
});

test("a Service's load balancer status is cleared when its type changes", async () => {
  const services = '/api/v1/namespaces/default/services';
  await api.make(services, {
    metadata: { name: 'lb' },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
  });
  const given = await patch(`${services}/lb/status`, {
    status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } },
  });
  assert.equal(given.json.status.loadBalancer.ingress.length, 1);
  assert.deepEqual((await patch(`${services}/lb`, { spec: { type: 'ClusterIP' } })).json.status, {
    loadBalancer: {},
  });
});

test('a VolumeAttributesClass is created with its finalizer', async () => {
  const classes = '/apis/storage.k8s.io/v1/volumeattributesclasses';
  const body = { metadata: { name: 'fast' }, driverName: 'd.example.com', parameters: { a: 'b' } };
  assert.deepEqual(await eventsOf(classes, () => api.make(classes, body)), [
    'ADDED kubernetes.io/vac-protection',
  ]);
});

test('managed fields can be reset through a version that is not the stored one', async () => {
  const schema = { openAPIV3Schema: { type: 'object' } };
  const versions = ['v1', 'v2'].map((name) => ({ name, served: true, storage: name === 'v2', schema }));
  const spec = {
    group: 'example.com',
    scope: 'Cluster',
    names: { plural: 'gizmos', kind: 'Gizmo' },
    versions,
  };
  await api.make('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: 'gizmos.example.com' },
    spec,
  });
  const gizmos = '/apis/example.com/v1/gizmos';
  await eventually('the kind is served', async () => (await api.ask(`GET ${gizmos}`)).code === 200);
  const made = await api.make(gizmos, {
    apiVersion: 'example.com/v1',
    kind: 'Gizmo',
    metadata: { name: 'a', labels: { a: 'b' } },
  });
  assert.equal(made.metadata.managedFields.length, 1);
  const reset = await patch(`${gizmos}/a`, { metadata: { managedFields: [{}] } });
  assert.deepEqual([reset.code, reset.json.metadata.managedFields], [200, undefined]);
});
