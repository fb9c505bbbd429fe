import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type Comparison,
  deletionMark,
  differences,
  keysOf,
  losesWork,
  podsUsing,
  withoutStaleEndpoints,
} from './differences.ts';
import { releasedLeases } from './leases.ts';
import { objectOf, type Objects, SLICES, toSave, valueOf } from './objects.ts';

const [POD, NODE, MAP] = ['/registry/pods/a/web', '/registry/minions/node-1', '/registry/configmaps/a/web'];

const objects = (table: Record<string, object | string>): Objects =>
  new Map(
    Object.entries(table).map(([key, one]) => [
      key,
      { value: typeof one === 'string' ? btoa(one) : valueOf(one), revision: 7 },
    ]),
  );

const metadata = { name: 'web', namespace: 'a', uid: '1' };
const status = {
  phase: 'Running',
  podIP: '10.0.0.2',
  conditions: [{ type: 'Ready', status: 'True' }],
  containerStatuses: [{ restartCount: 0 }],
};
const pod = { metadata, spec: { nodeName: 'node-1', containers: [{ name: 'web', image: 'web:1' }] }, status };

function compare(
  saved: Record<string, object | string>,
  live: Record<string, object | string>,
  more: Partial<Comparison> = {},
) {
  const sets = { nodes: new Set(['node-1']), restart: new Set<string>(), created: new Set<string>() };
  return differences({ saved: objects(saved), live: objects(live), ...sets, ...more });
}

const written = (found: ReturnType<typeof compare>) =>
  found.writes
    .flat()
    .map(({ key, value }) => [key, value === undefined ? 'deleted' : (objectOf({ value }) ?? atob(value))]);

test('RESET-1 a reset first deletes an object whose uid has changed, and creates a namespace before its contents', () => {
  const namespace = { metadata: { name: 'a', uid: '3' } };
  const found = compare(
    { [MAP]: { metadata }, '/registry/namespaces/a': namespace },
    { '/registry/namespaces/b': namespace, [MAP]: { metadata: { ...metadata, uid: '2' } } },
  );
  assert.deepEqual(written(found), [
    [MAP, 'deleted'],
    ['/registry/namespaces/b', 'deleted'],
    ['/registry/namespaces/a', namespace],
    [MAP, { metadata }],
  ]);
});

test('RESET-2 a pod whose labels or IP have changed keeps running, and keeps its current status', () => {
  const moved = { ...pod, status: { ...status, podIP: '10.0.0.3' } };
  assert.deepEqual(keysOf(compare({ [POD]: pod }, { [POD]: moved })), []);
  const found = compare(
    { [POD]: pod },
    { [POD]: { ...moved, metadata: { ...metadata, labels: { a: 'b' } } } },
  );
  assert.deepEqual(
    [written(found), found.ending, found.writes.flat()[0]?.ifRevision],
    [[[POD, moved]], [], 7],
  );
});

test('recreates a pod whose containers differ from the save, as if it had just been bound', () => {
  const changes = {
    'another uid': { ...pod, metadata: { ...metadata, uid: '2' } },
    'being deleted': { ...pod, metadata: { ...metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } },
    'another image': { ...pod, spec: { ...pod.spec, containers: [{ name: 'web', image: 'web:2' }] } },
    ended: { ...pod, status: { ...status, phase: 'Succeeded' } },
    'not Ready': { ...pod, status: { ...status, conditions: [] } },
    restarted: { ...pod, status: { ...status, containerStatuses: [{ restartCount: 1 }] } },
    'no object': 'rubbish',
    'no spec': { metadata },
  };
  for (const [what, live] of Object.entries(changes)) {
    const { ending, starting } = compare({ [POD]: pod }, { [POD]: live });
    const created = starting.map(({ value = '' }) => objectOf({ value }));
    assert.deepEqual(
      [ending, created],
      [[POD], [{ ...pod, status: { phase: 'Pending', conditions: [] } }]],
      what,
    );
  }
});

test('a reset does not recreate a pod a second time when the pod completes or finishes terminating', () => {
  const created = new Set([POD]);
  assert.deepEqual(
    keysOf(compare({ [POD]: pod }, { [POD]: { ...pod, status: { phase: 'Succeeded' } } }, { created })),
    [],
  );
  assert.deepEqual(
    keysOf(
      compare({ [POD]: { ...pod, metadata: { ...metadata, deletionTimestamp: 'then' } } }, {}, { created }),
    ),
    [],
  );
  assert.deepEqual(keysOf(compare({ [POD]: pod }, {}, { created })), [POD]);
});

test('RESET-2 does not restore node conditions, Lease holders, mirror pods or the taints of dead nodes', () => {
  const node = (ready: string, spec: object, gpus: string) => ({
    metadata: { name: 'node-1', uid: '4' },
    spec,
    status: { capacity: { gpus }, conditions: [{ type: 'Ready', status: ready }] },
  });
  const taints = [{ key: 'node.kubernetes.io/unreachable' }, { key: 'own' }];
  const lease = (holderIdentity: string) => ({ metadata, spec: { holderIdentity } });
  const found = compare(
    { [NODE]: node('Unknown', { taints }, '1'), '/registry/leases/a/web': lease('old') },
    {
      [NODE]: node('True', { unschedulable: true }, '2'),
      '/registry/leases/a/web': lease('new'),
      '/registry/leases/kube-node-lease/node-1': lease('node-1'),
      [POD]: { ...pod, metadata: { ...metadata, annotations: { 'kubernetes.io/config.mirror': '' } } },
    },
  );
  assert.deepEqual(
    [written(found), found.ending],
    [[[NODE, node('True', { taints: [{ key: 'own' }] }, '1')]], []],
  );
});

test('an encrypted value is restored byte for byte, but saving fails if pods are encrypted', () => {
  assert.deepEqual(written(compare({ [MAP]: 'k8s:enc:one' }, { [MAP]: 'k8s:enc:two' })), [
    [MAP, 'k8s:enc:one'],
  ]);
  assert.throws(
    () => toSave(objects({ [POD]: 'k8s:enc:one' })),
    /stores \/registry\/pods\/a\/web encrypted or as protobuf/,
  );
});

test('a reset needs an undo save after any change other than Events, Lease renewals or the status of built-in kinds', () => {
  const loses = (key: string, then: object | string | undefined, now: object | string | undefined) =>
    losesWork(
      objects(then === undefined ? {} : { [key]: then }),
      objects(now === undefined ? {} : { [key]: now }),
      new Set(),
    );
  const reported = { metadata: { ...metadata, managedFields: [{ time: 'later' }] }, status: { replicas: 2 } };
  const lease = '/registry/leases/a/web';
  assert.ok(!loses('/registry/deployments/a/web', { metadata }, reported));
  assert.ok(!loses(POD, pod, { ...pod, status: { ...status, conditions: [] } }));
  assert.ok(!loses(lease, undefined, { metadata, spec: { renewTime: 'now' } }));
  assert.ok(!loses('/registry/events/a/web', undefined, { metadata }));
  assert.ok(loses(lease, undefined, { metadata }));
  assert.ok(loses('/registry/example.com/things/a/web', { metadata }, reported));
  assert.ok(loses(MAP, { metadata }, { metadata, data: { a: 'b' } }));
  assert.ok(loses(MAP, { metadata }, { metadata: { ...metadata, uid: '2' } }));
  assert.ok(loses(MAP, { metadata }, undefined));
  assert.ok(loses(MAP, 'k8s:enc:one', 'k8s:enc:two'));
});

test('a reset sets deletionTimestamp only on objects that have finalizers and are not already Terminating', () => {
  const marked = (more: object) =>
    deletionMark(MAP, { value: valueOf({ metadata: { ...metadata, ...more } }) }, 'now').map(
      ({ value = '' }) => objectOf({ value })?.metadata,
    );
  const finalizers = ['example.com/op'];
  assert.deepEqual(marked({ finalizers, generation: 1 }), [
    { ...metadata, finalizers, generation: 2, deletionTimestamp: 'now', deletionGracePeriodSeconds: 0 },
  ]);
  assert.deepEqual([marked({}), marked({ finalizers, deletionTimestamp: 'earlier' })], [[], []]);
});

test('a reset releases the Leases of pods that it removes or recreates', () => {
  const uuid = '0b7c2f1e-6d0a-4c53-9d55-3f2a1c9e8b70';
  const elsewhere = '/registry/pods/b/web';
  const isReleased = (
    holderIdentity: string,
    ended: string[],
    starting: string[] = [],
    running: string[] = [],
  ) => {
    const live = objects({
      '/registry/leases/a/web': { metadata, spec: { holderIdentity } },
      ...Object.fromEntries(running.map((key) => [key, pod])),
    });
    return releasedLeases(live, new Set(ended), new Set(starting)).length > 0;
  };
  for (const holder of ['web', `web_${uuid}`, `web-${uuid}`]) assert.ok(isReleased(holder, [POD]), holder);
  for (const holder of ['', 'web-2', 'webs_1', 'laptop_1']) assert.ok(!isReleased(holder, [POD]), holder);
  assert.ok(isReleased('web_1', [], [POD]));
  assert.ok(isReleased('web_1', [elsewhere]));
  assert.ok(isReleased('web_1', [POD], [], [elsewhere]));
  assert.ok(!isReleased('web_1', [elsewhere], [], [POD]));
  assert.ok(!isReleased('web', [POD], [POD]));
});

test('finds the pods that use a volume through their claims, including ephemeral volumes', () => {
  const volumeOf = (handle: string, name: string) => ({
    metadata,
    spec: { csi: { volumeHandle: handle }, claimRef: { namespace: 'a', name } },
  });
  const using = (volume: object) => ({
    ...pod,
    spec: { ...pod.spec, volumes: [{ name: 'files', ...volume }] },
  });
  const saved = objects({
    '/registry/persistentvolumes/one': volumeOf('pvc-1', 'data'),
    '/registry/persistentvolumes/two': volumeOf('pvc-2', 'web-files'),
    [`${POD}1`]: using({ persistentVolumeClaim: { claimName: 'data' } }),
    [`${POD}2`]: using({ ephemeral: {} }),
    [`${POD}3`]: using({ emptyDir: {} }),
  });
  assert.deepEqual(
    ['pvc-1', 'pvc-2'].map((handle) => podsUsing(saved, new Set([handle]))),
    [[`${POD}1`], [`${POD}2`]],
  );
});

test('deleted pods are removed from the EndpointSlices that the controller manages', () => {
  const slice = (manager: string, ...names: string[]) => ({
    kind: 'EndpointSlice',
    metadata: { ...metadata, labels: { 'endpointslice.kubernetes.io/managed-by': manager } },
    endpoints: names.map((name) => ({ targetRef: { namespace: 'a', name } })),
  });
  const controller = 'endpointslice-controller.k8s.io';
  const live = objects({
    [POD]: pod,
    [`${SLICES}a/stale`]: slice(controller, 'web', 'deleted'),
    [`${SLICES}a/current`]: slice(controller, 'web'),
    [`${SLICES}a/manual`]: slice('user', 'deleted'),
  });
  assert.deepEqual(withoutStaleEndpoints(live), [
    { key: `${SLICES}a/stale`, value: valueOf(slice(controller, 'web')), ifRevision: 7 },
  ]);
});
