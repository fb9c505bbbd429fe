import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ControllerRevision,
  errors,
  getCondition,
  type NewObject,
  PersistentVolumeClaim,
  Pod,
  StatefulSet,
} from '@kubelab/api';
import { rfc3339 } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { type Harness, makeReady, podSpec, startHarness } from '../testing/harness.ts';
import { statefulSetController } from './controller.ts';

const labels = { app: 'db' };
const db = (spec: Partial<StatefulSet['spec']> = {}): NewObject<StatefulSet> => ({
  metadata: { name: 'db', namespace: 'default' },
  spec: {
    replicas: 3,
    serviceName: 'db',
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: podSpec },
    ...spec,
  },
});
const start = (spec: Partial<StatefulSet['spec']> = {}): Promise<Harness> =>
  startHarness((deps) => [statefulSetController(deps)], {
    prepare: (client) => void client.seed(StatefulSet, db(spec)),
  });
const names = ({ client }: Harness) =>
  client
    .objects(Pod)
    .map(({ metadata }) => metadata.name)
    .toSorted((a, b) => (a < b ? -1 : 1));
const images = ({ client }: Harness) =>
  client
    .objects(Pod)
    .toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
    .map(({ spec }) => spec.containers[0]?.image);
const ready = async (harness: Harness, name: string) => {
  const pod = harness.client.find(Pod, `default/${name}`);
  assert(pod !== undefined, name);
  makeReady(harness.client, pod, rfc3339(harness.clock.now()));
  await harness.quiet();
};
const allReady = async (harness: Harness) => {
  for (let round = 0; round < 20; round++) {
    for (const pod of harness.client.objects(Pod))
      if (pod.status?.phase !== 'Running') await ready(harness, pod.metadata.name);
  }
};
const setImage = async (harness: Harness, image: string) => {
  harness.client.mutate(StatefulSet, 'default/db', (set) => {
    set.spec.template.spec.containers = [{ name: 'web', image }];
  });
  await harness.quiet();
};

test('SS-2 pods are created in order, each after the previous one is ready, with a stable identity and claims', async (t) => {
  const harness = await start({ volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: {} }] });
  t.after(harness.stop);
  assert.deepEqual(names(harness), ['db-0']);
  await ready(harness, 'db-0');
  assert.deepEqual(names(harness), ['db-0', 'db-1']);
  await allReady(harness);
  assert.deepEqual(names(harness), ['db-0', 'db-1', 'db-2']);
  const pod = harness.client.find(Pod, 'default/db-1');
  assert.deepEqual([pod?.spec.hostname, pod?.spec.subdomain], ['db-1', 'db']);
  assert.equal(pod?.metadata.labels?.['apps.kubernetes.io/pod-index'], '1');
  assert.equal(pod?.spec.volumes?.[0]?.persistentVolumeClaim?.claimName, 'data-db-1');
  assert.equal(harness.client.objects(PersistentVolumeClaim).length, 3);
  const { status } = harness.client.find(StatefulSet, 'default/db') ?? {};
  assert.deepEqual(
    [status?.replicas, status?.readyReplicas, status?.currentRevision],
    [3, 3, status?.updateRevision],
  );
});

test('conditions that other writers added to the status are preserved', async (t) => {
  const harness = await start();
  t.after(harness.stop);
  const condition = { type: 'Checked', status: 'True' };
  harness.client.mutate(StatefulSet, 'default/db', (set) => {
    if (set.status !== undefined) set.status.conditions = [condition];
  });
  await allReady(harness);
  const { status } = harness.client.find(StatefulSet, 'default/db') ?? {};
  assert.deepEqual([status?.readyReplicas, status?.conditions], [3, [condition]]);
});

test('SS-1 SS-2 a deleted pod is recreated with the same name, and scaling down starts at the highest ordinal', async (t) => {
  const harness = await start();
  t.after(harness.stop);
  await allReady(harness);
  harness.client.removeNow(Pod, 'default/db-1');
  await harness.quiet();
  assert.deepEqual(names(harness), ['db-0', 'db-1', 'db-2']);
  await ready(harness, 'db-1');
  harness.client.mutate(StatefulSet, 'default/db', (set) => {
    set.spec.replicas = 1;
  });
  await harness.quiet();
  assert.deepEqual(names(harness), ['db-0']);
});

test("SS-1 a recreated StatefulSet creates db-0 as soon as the previous StatefulSet's db-0 is deleted", async (t) => {
  const former = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'former', controller: true };
  const harness = await startHarness((deps) => [statefulSetController(deps)], {
    prepare(client) {
      const metadata = { name: 'db-0', namespace: 'default', labels, ownerReferences: [former] };
      client.seed(Pod, { metadata, spec: podSpec });
      client.seed(StatefulSet, db());
    },
  });
  t.after(harness.stop);
  harness.client.removeNow(Pod, 'default/db-0');
  await harness.quiet();
  assert.deepEqual(names(harness), ['db-0']);
});

test('a pod that is deleted before the cache shows it is created again', async (t) => {
  // The pod exists only while the watch is broken, so the controller gets no event for it.
  let isNameTaken = true;
  const harness = await startHarness((deps) => [statefulSetController(deps)], {
    prepare(client) {
      client.seed(StatefulSet, db());
      client.intercept(({ verb, resource }) =>
        isNameTaken && verb === 'create' && resource === 'pods'
          ? errors.alreadyExists(Pod, 'db-0')
          : undefined,
      );
    },
  });
  t.after(harness.stop);
  await harness.pass(60_000);
  assert.deepEqual(names(harness), []);

  isNameTaken = false;
  await harness.pass(60_000);
  assert.deepEqual(names(harness), ['db-0']);
});

test('SS-2 scaling down pauses while more than one pod is unhealthy', async (t) => {
  const harness = await start();
  t.after(harness.stop);
  await allReady(harness);
  for (const name of ['db-0', 'db-1', 'db-2']) {
    harness.client.mutate(Pod, `default/${name}`, ({ status }) => {
      for (const condition of status?.conditions ?? [])
        if (condition.type === 'Ready') condition.status = 'False';
    });
  }
  await harness.quiet();
  harness.client.mutate(StatefulSet, 'default/db', (set) => {
    set.spec.replicas = 0;
  });
  await harness.quiet();
  assert.deepEqual(names(harness), ['db-0', 'db-1', 'db-2']);
  await ready(harness, 'db-2');
  assert.deepEqual(names(harness), ['db-0', 'db-1']);
});

test('Parallel pod management does not wait for other pods', async (t) => {
  const harness = await start({ podManagementPolicy: 'Parallel' });
  t.after(harness.stop);
  assert.deepEqual(names(harness), ['db-0', 'db-1', 'db-2']);
});

test('SS-3 an update proceeds from the highest ordinal down to the partition, one healthy pod at a time', async (t) => {
  const harness = await start({ updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 1 } } });
  t.after(harness.stop);
  await allReady(harness);
  await setImage(harness, 'web:2');
  assert.deepEqual(images(harness), ['web:1', 'web:1', 'web:2']);
  await ready(harness, 'db-2');
  assert.deepEqual(images(harness), ['web:1', 'web:2', 'web:2']);
  await allReady(harness);
  assert.deepEqual(images(harness), ['web:1', 'web:2', 'web:2']);
  // A pod below the partition keeps the old revision when it is recreated.
  harness.client.removeNow(Pod, 'default/db-0');
  await harness.quiet();
  assert.deepEqual(images(harness), ['web:1', 'web:2', 'web:2']);
});

test('rolling back to an old template renumbers its revision, and unused revisions beyond the limit are deleted', async (t) => {
  const harness = await start({ replicas: 1, revisionHistoryLimit: 1 });
  t.after(harness.stop);
  for (const image of ['web:2', 'web:3', 'web:4', 'web:3']) {
    await allReady(harness);
    await setImage(harness, image);
  }
  await allReady(harness);
  assert.deepEqual(images(harness), ['web:3']);
  const revisions = harness.client.objects(ControllerRevision).map(({ revision }) => revision);
  assert.deepEqual(
    revisions.toSorted((a, b) => a - b),
    [4, 5],
  );
  const { status } = harness.client.find(StatefulSet, 'default/db') ?? {};
  assert.equal(status?.currentRevision, status?.updateRevision);
});

test('maxUnavailable allows several pods to be updated at once', async (t) => {
  const harness = await start({
    podManagementPolicy: 'Parallel',
    updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 2 } },
  });
  t.after(harness.stop);
  await allReady(harness);
  await setImage(harness, 'web:2');
  assert.deepEqual(images(harness), ['web:1', 'web:2', 'web:2']);
  await allReady(harness);
  assert.deepEqual(images(harness), ['web:2', 'web:2', 'web:2']);
});

test('with a Delete retention policy, a claim is owned by the StatefulSet, or by its pod during a scale-down', async (t) => {
  const harness = await start({
    replicas: 2,
    podManagementPolicy: 'Parallel',
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: {} }],
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' },
  });
  t.after(harness.stop);
  await allReady(harness);
  const owners = () =>
    harness.client
      .objects(PersistentVolumeClaim)
      .map(({ metadata }) => metadata.ownerReferences?.map(({ kind, name }) => `${kind}/${name}`).join());
  assert.deepEqual(owners(), ['StatefulSet/db', 'StatefulSet/db']);
  harness.client.mutate(StatefulSet, 'default/db', (set) => {
    set.spec.replicas = 1;
  });
  await harness.quiet();
  assert.deepEqual(owners(), ['StatefulSet/db', 'Pod/db-1']);
});

test('a claim that is deleted together with its pod is recreated, no matter which of the two is removed first', async (t) => {
  const harness = await start({
    replicas: 1,
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: {} }],
  });
  t.after(harness.stop);
  const { client, clock } = harness;
  const key = 'default/data-db-0';
  await ready(harness, 'db-0');
  client.mutate(PersistentVolumeClaim, key, ({ metadata }) => {
    metadata.deletionTimestamp = rfc3339(clock.now());
  });
  client.removeNow(Pod, 'default/db-0');
  await harness.quiet();
  assert.deepEqual(names(harness), []);
  client.removeNow(PersistentVolumeClaim, key);
  await clock.advance(5000);
  await harness.quiet();
  assert.deepEqual([names(harness), client.find(PersistentVolumeClaim, key) !== undefined], [['db-0'], true]);
  client.removeNow(PersistentVolumeClaim, key);
  client.mutate(Pod, 'default/db-0', (pod) => {
    pod.status = { phase: 'Pending', conditions: [{ type: 'PodScheduled', status: 'False' }] };
  });
  await harness.quiet();
  assert.ok(client.find(PersistentVolumeClaim, key) !== undefined);
});

test('with whenDeleted: Delete, a StatefulSet takes ownership of claims that have no other controller', async (t) => {
  const harness = await start({
    replicas: 1,
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: {} }],
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
  });
  t.after(harness.stop);
  const owners = () =>
    harness.client.find(PersistentVolumeClaim, 'default/data-db-0')?.metadata.ownerReferences;
  assert.deepEqual(
    owners()?.map(({ kind, controller, blockOwnerDeletion }) => [kind, controller, blockOwnerDeletion]),
    [['StatefulSet', true, true]],
  );
  const other = {
    apiVersion: 'example.com/v1',
    kind: 'Database',
    name: 'db',
    uid: 'other',
    controller: true,
  };
  harness.client.mutate(
    PersistentVolumeClaim,
    'default/data-db-0',
    ({ metadata }) => void (metadata.ownerReferences = [other]),
  );
  await ready(harness, 'db-0');
  assert.deepEqual(owners(), [other]);
});

const progressing = ({ client }: Harness) => {
  const { status, message } =
    getCondition(client.find(StatefulSet, 'default/db')?.status?.conditions, 'Progressing') ?? {};
  return status && `${status}: ${message}`;
};

test('SS-4 Recreate deletes all old pods, waits until they are gone, and then creates the new ones in order', async (t) => {
  const harness = await start({ updateStrategy: { type: 'Recreate' } });
  t.after(harness.stop);
  await allReady(harness);
  assert.equal(progressing(harness), undefined);
  const setFinalizers = async (finalizers: string[]) => {
    const patch = { metadata: { finalizers } };
    await harness.client.patch(Pod, { namespace: 'default', name: 'db-2' }, patch, { type: 'merge' });
    await harness.quiet();
  };

  await setFinalizers(['example.com/slow']);
  await setImage(harness, 'web:2');
  assert.deepEqual([names(harness), progressing(harness)], [['db-2'], 'True: Deleting old revision pods']);

  await setFinalizers([]);
  assert.deepEqual(images(harness), ['web:2']);
  assert.equal(progressing(harness), 'True: Waiting for new-revision pods to be created');

  // Unlike a rolling update, Recreate also replaces a pod that never became ready.
  await setImage(harness, 'web:3');
  assert.deepEqual(images(harness), ['web:3']);
  await allReady(harness);
  assert.deepEqual(images(harness), ['web:3', 'web:3', 'web:3']);
  assert.equal(progressing(harness), 'False: All pods recreated successfully');
});

test('without its feature gate, a StatefulSet with Recreate gets a warning and no pods', async (t) => {
  const gates = new FeatureGates(['StatefulSetRecreateStrategy=false']);
  const harness = await startHarness((deps) => [statefulSetController(deps, gates)], {
    prepare: (client) => void client.seed(StatefulSet, db({ updateStrategy: { type: 'Recreate' } })),
  });
  t.after(harness.stop);
  assert.deepEqual([names(harness), harness.events[0]?.reason], [[], 'UnknownStrategy']);
});

test('with OnDelete, the update is complete when the user has replaced every pod', async (t) => {
  const harness = await start({ replicas: 1, updateStrategy: { type: 'OnDelete' } });
  t.after(harness.stop);
  const isComplete = () => {
    const { currentRevision, updateRevision } = harness.client.find(StatefulSet, 'default/db')?.status ?? {};
    return currentRevision === updateRevision;
  };
  await allReady(harness);
  await setImage(harness, 'web:2');
  assert.equal(isComplete(), false);

  await harness.client.delete(Pod, { namespace: 'default', name: 'db-0' });
  await harness.quiet();
  await allReady(harness);
  assert.equal(isComplete(), true);
});

test('a pod whose ordinal has a leading zero is not adopted', async (t) => {
  const harness = await startHarness((deps) => [statefulSetController(deps)], {
    prepare(client) {
      client.seed(Pod, { metadata: { name: 'db-00', namespace: 'default', labels }, spec: podSpec });
      client.seed(StatefulSet, db({ replicas: 1 }));
    },
  });
  t.after(harness.stop);
  assert.deepEqual(names(harness), ['db-0', 'db-00']);
  assert.equal(harness.client.find(Pod, 'default/db-00')?.metadata.ownerReferences, undefined);
});
