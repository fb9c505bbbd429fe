import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, type NewObject, Pod, ReplicaSet, ReplicationController } from '@kubelab/api';
import { failing } from '@kubelab/client/testing';
import { rfc3339 } from '@kubelab/component-base';
import { replicationController } from '../replication-controller/controller.ts';
import { type Harness, makeReady, podSpec, startHarness } from '../testing/harness.ts';
import { replicaSetController } from './controller.ts';

const labels = { app: 'web' };
const webSet = (replicas: number): NewObject<ReplicaSet> => ({
  metadata: { name: 'web', namespace: 'default' },
  spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } },
});

async function start(replicas: number, gracefulPods = false): Promise<Harness> {
  const harness = await startHarness((deps) => [replicaSetController(deps)], {
    gracefulPods,
    prepare: (client) => void client.seed(ReplicaSet, webSet(replicas)),
  });
  return harness;
}

test('a ReplicaSet creates and owns pods from its template, and records events', async (t) => {
  const { client, events, stop } = await start(3);
  t.after(stop);
  const pods = client.objects(Pod);
  assert.equal(pods.length, 3);
  for (const pod of pods) {
    assert.match(pod.metadata.name, /^web-/);
    assert.deepEqual(pod.metadata.labels, labels);
    assert.equal(pod.metadata.ownerReferences?.[0]?.kind, 'ReplicaSet');
    assert.equal(pod.metadata.ownerReferences?.[0]?.controller, true);
  }
  assert.deepEqual(
    events.map((event) => event.reason),
    ['SuccessfulCreate', 'SuccessfulCreate', 'SuccessfulCreate'],
  );
  assert.equal(client.find(ReplicaSet, 'default/web')?.status?.replicas, 3);
});

test('a ReplicaSet replaces a terminating or failed pod without waiting for its removal', async (t) => {
  const { client, quiet, stop } = await start(2, true);
  t.after(stop);
  const [first, second] = client.objects(Pod);
  assert(first !== undefined && second !== undefined);
  client.mutate(Pod, `default/${first.metadata.name}`, (pod) => {
    pod.metadata.deletionTimestamp = '2026-01-01T00:00:00Z';
  });
  client.mutate(Pod, `default/${second.metadata.name}`, (pod) => {
    pod.status = { phase: 'Failed' };
  });
  await quiet();
  assert.equal(client.objects(Pod).length, 4);
  assert.equal(client.find(ReplicaSet, 'default/web')?.status?.replicas, 2);
});

test('RS-1 adopts a matching orphan instead of creating a pod, and releases a pod that no longer matches', async (t) => {
  const { client, quiet, stop } = await startHarness((deps) => [replicaSetController(deps)], {
    prepare: (fake) => {
      fake.seed(ReplicaSet, webSet(1));
      fake.seed(Pod, { metadata: { name: 'orphan', namespace: 'default', labels }, spec: podSpec });
    },
  });
  t.after(stop);
  assert.equal(client.objects(Pod).length, 1);
  assert.equal(client.find(Pod, 'default/orphan')?.metadata.ownerReferences?.[0]?.name, 'web');
  client.mutate(Pod, 'default/orphan', (pod) => {
    pod.metadata.labels = { app: 'other' };
  });
  await quiet();
  assert.equal(client.objects(Pod).length, 2);
  assert.equal(client.find(Pod, 'default/orphan')?.metadata.ownerReferences?.length ?? 0, 0);
});

test('RS-2 EXP-2 no duplicate pods are created while the pod cache has not seen the earlier creations', async (t) => {
  const { client, quiet, stop } = await start(0);
  t.after(stop);
  // Only the pod watch fails; the ReplicaSet watch continues.
  client.intercept(failing({ verb: 'watch', resource: 'pods' }, undefined, 1000));
  client.intercept(failing({ verb: 'list', resource: 'pods' }, undefined, 1000));
  client.dropWatches();
  await quiet();
  client.mutate(ReplicaSet, 'default/web', (set) => {
    set.spec.replicas = 2;
  });
  await quiet();
  client.mutate(ReplicaSet, 'default/web', (set) => {
    set.metadata.annotations = { again: 'yes' };
  });
  await quiet();
  const creates = client.writes().filter(({ verb, resource }) => verb === 'create' && resource === 'pods');
  assert(creates.length <= 2, `created ${creates.length}`);
});

test('a rejected create is reported in an event and a condition, and retried', async (t) => {
  const harness = await startHarness((deps) => [replicaSetController(deps)], {
    prepare: (client) => {
      client.seed(ReplicaSet, webSet(2));
      client.intercept(
        failing({ verb: 'create', resource: 'pods' }, errors.forbidden(Pod, 'web', 'quota'), 2),
      );
    },
  });
  t.after(harness.stop);
  const failed = harness.events.find(({ reason }) => reason === 'FailedCreate');
  assert.equal(failed?.type, 'Warning');
  assert.equal(
    harness.client.find(ReplicaSet, 'default/web')?.status?.conditions?.[0]?.type,
    'ReplicaFailure',
  );
  await harness.pass(5_000);
  assert.equal(harness.client.objects(Pod).length, 2);
  assert.equal(harness.client.find(ReplicaSet, 'default/web')?.status?.conditions?.length ?? 0, 0);
});

test('a ready pod becomes available after minReadySeconds, even if no watch event arrives', async (t) => {
  const { client, clock, quiet, pass, stop } = await start(1);
  t.after(stop);
  client.mutate(ReplicaSet, 'default/web', (set) => {
    set.spec.minReadySeconds = 10;
  });
  const [pod] = client.objects(Pod);
  assert(pod !== undefined);
  makeReady(client, pod, rfc3339(clock.now()));
  await quiet();
  const status = () => client.find(ReplicaSet, 'default/web')?.status;
  assert.deepEqual([status()?.readyReplicas, status()?.availableReplicas ?? 0], [1, 0]);
  await pass(10_500);
  assert.equal(status()?.availableReplicas, 1);
});

test('scaling down a ReplicationController deletes unready pods before ready ones', async (t) => {
  const { client, clock, quiet, stop } = await startHarness((deps) => [replicationController(deps)], {
    prepare: (fake) =>
      void fake.seed(ReplicationController, {
        metadata: { name: 'rc', namespace: 'default' },
        spec: { replicas: 3, selector: labels, template: { metadata: { labels }, spec: podSpec } },
      }),
  });
  t.after(stop);
  const [ready] = client.objects(Pod);
  assert(ready !== undefined);
  makeReady(client, ready, rfc3339(clock.now()));
  await quiet();
  client.mutate(ReplicationController, 'default/rc', (rc) => {
    rc.spec.replicas = 1;
  });
  await quiet();
  assert.deepEqual(
    client.objects(Pod).map(({ metadata }) => metadata.name),
    [ready.metadata.name],
  );
});

test("RS-1 adoption replaces the set's existing reference instead of adding a second one", async (t) => {
  const { client, quiet, stop } = await start(1);
  t.after(stop);
  const [pod] = client.objects(Pod);
  client.mutate(Pod, `default/${pod?.metadata.name}`, ({ metadata }) => {
    metadata.ownerReferences = (metadata.ownerReferences ?? []).map((ref) => ({ ...ref, controller: false }));
  });
  await quiet();
  assert.deepEqual(
    client.objects(Pod).map(({ metadata }) => metadata.ownerReferences),
    [pod?.metadata.ownerReferences],
  );
});

test("a ReplicationController's status has no terminatingReplicas", async (t) => {
  const { metadata, spec } = webSet(1);
  const { client, stop } = await startHarness((deps) => [replicationController(deps)], {
    prepare: (fake) =>
      void fake.seed(ReplicationController, { metadata, spec: { ...spec, selector: labels } }),
  });
  t.after(stop);
  const { status = { replicas: 0 } } = client.find(ReplicationController, 'default/web') ?? {};
  assert.deepEqual([status.replicas, 'terminatingReplicas' in status], [1, false]);
});

test('a ReplicaSet that is being deleted, or is gone, does not replace its pods', async (t) => {
  const { client, quiet, stop } = await start(1);
  t.after(stop);
  client.mutate(
    ReplicaSet,
    'default/web',
    ({ metadata }) => void (metadata.deletionTimestamp = '2026-01-01T00:00:00Z'),
  );
  await quiet();
  await client.deleteCollection(Pod);
  await quiet();
  client.removeNow(ReplicaSet, 'default/web');
  await quiet();
  assert.deepEqual(client.objects(Pod), []);
});

test('a rejected delete is reported in a condition, which keeps its time while the delete is retried with backoff', async (t) => {
  const { client, pass, stop } = await start(2);
  t.after(stop);
  const conditions = () => client.find(ReplicaSet, 'default/web')?.status?.conditions;
  const other = { type: 'Other', status: 'True' };
  client.intercept(failing({ verb: 'delete' }, errors.forbidden(Pod, 'web', 'policy'), 1_000));
  client.mutate(ReplicaSet, 'default/web', (set) => {
    set.spec.replicas = 1;
    set.status = { replicas: 2, conditions: [other] };
  });
  await pass(0);
  const first = conditions();
  assert.deepEqual(
    first?.map(({ type, reason }) => reason ?? type),
    ['Other', 'FailedDelete'],
  );

  await pass(5_000);
  assert.deepEqual(conditions(), first);
  assert.ok(client.writes().filter(({ verb }) => verb === 'delete').length < 20);
});

test('deleting a pod that is gone but still in the cache is not repeated in a loop', async (t) => {
  const { client, pass, stop } = await start(1);
  t.after(stop);
  client.intercept(failing({ verb: 'delete' }, errors.notFound(Pod, 'web'), 1_000));
  client.mutate(ReplicaSet, 'default/web', ({ spec }) => void (spec.replicas = 0));
  await pass(1_000);
  assert.ok(client.writes().filter(({ verb }) => verb === 'delete').length < 20);
});

test('a large ReplicaSet scales without pauses, and only batches its status updates while it is stable', async (t) => {
  const { client, clock, pass, stop } = await start(210);
  t.after(stop);
  const status = () => client.find(ReplicaSet, 'default/web')?.status;
  for (const replicas of [211, 210]) {
    await pass(1_000);
    client.mutate(ReplicaSet, 'default/web', ({ spec }) => void (spec.replicas = replicas));
    await pass(0);
    assert.equal(status()?.replicas, replicas);
  }

  await pass(1_000);
  client.clearActions();
  for (const pod of client.objects(Pod).slice(0, 5)) {
    makeReady(client, pod, rfc3339(clock.now()));
    await pass(0);
  }
  await pass(1_000);
  assert.equal(status()?.readyReplicas, 5);
  assert.ok(client.writes().length < 5);
});
