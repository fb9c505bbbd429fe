import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type NewObject, Pod, PodDisruptionBudget, type Scale } from '@kubelab/api';
import type { FakeKubeClient } from '@kubelab/client/testing';
import { rfc3339 } from '@kubelab/component-base';
import { podSpec, startHarness } from '../testing/harness.ts';
import { disruptionController } from './controller.ts';

const labels = { app: 'web' };
const budget = (spec: PodDisruptionBudget['spec']): NewObject<PodDisruptionBudget> => ({
  metadata: { name: 'web', namespace: 'default' },
  spec: { selector: { matchLabels: labels }, ...spec },
});
const pod = (name: string, owner?: { apiVersion: string; kind: string }): NewObject<Pod> => ({
  metadata: {
    name,
    namespace: 'default',
    labels,
    ...(owner === undefined
      ? {}
      : { ownerReferences: [{ ...owner, name: 'owner', uid: 'owner', controller: true }] }),
  },
  spec: podSpec,
  status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
});
const start = (prepare: (client: FakeKubeClient) => void) =>
  startHarness((deps) => [disruptionController(deps)], { prepare });

test('a PDB with maxUnavailable allows no disruptions of pods that have no controller', async (t) => {
  const { client, events, stop } = await start((fake) => {
    fake.seed(PodDisruptionBudget, budget({ maxUnavailable: 1 }));
    fake.seed(Pod, pod('a'), pod('b'));
  });
  t.after(stop);
  const { disruptionsAllowed, expectedPods } = client.find(PodDisruptionBudget, 'default/web')?.status ?? {};
  assert.deepEqual([disruptionsAllowed, expectedPods], [0, 0]);
  assert.equal(events[0]?.reason, 'UnmanagedPods');
});

test("PDB-2 expected pods come from the owner's scale subresource; an unknown owner kind allows no disruptions", async (t) => {
  const scaled = { apiVersion: 'apps/v1', kind: 'Deployment' };
  const { client, stop } = await start((fake) => {
    const get = fake.get.bind(fake);
    fake.get = (type, ref, options) => {
      const scale = { metadata: { name: ref.name }, spec: { replicas: 3 } } as Scale;
      return options?.subresource === 'scale' ? Promise.resolve(scale as never) : get(type, ref, options);
    };
    fake.seed(PodDisruptionBudget, budget({ maxUnavailable: 1 }));
    fake.seed(Pod, pod('a', scaled), pod('b', scaled), pod('c', scaled));
  });
  t.after(stop);
  assert.equal(client.find(PodDisruptionBudget, 'default/web')?.status?.disruptionsAllowed, 1);

  const unknown = await start((fake) => {
    fake.seed(PodDisruptionBudget, budget({ maxUnavailable: 1 }));
    fake.seed(Pod, pod('a', { apiVersion: 'example.com/v1', kind: 'Nothing' }));
  });
  t.after(unknown.stop);
  const status = unknown.client.find(PodDisruptionBudget, 'default/web')?.status;
  assert.deepEqual([status?.disruptionsAllowed, status?.conditions?.[0]?.reason], [0, 'SyncFailed']);
});

test('a PDB whose pod has lost its controller reports SyncFailed and no observedGeneration', async (t) => {
  const { client, stop } = await start((fake) => {
    fake.seed(PodDisruptionBudget, budget({ maxUnavailable: 1 }));
    fake.seed(Pod, pod('a', { apiVersion: 'apps/v1', kind: 'ReplicaSet' }));
  });
  t.after(stop);
  const { observedGeneration, conditions } = client.find(PodDisruptionBudget, 'default/web')?.status ?? {};
  assert.deepEqual(
    [observedGeneration, conditions?.[0]?.message],
    [undefined, 'found no controllers for pod "a"'],
  );
});

test('DisruptionTarget is reset after two minutes, unless the pod has failed or its kubelet is terminating it', async (t) => {
  const { client, clock, pass, stop } = await start(() => undefined);
  t.after(stop);
  const target = (name: string, phase: string, reason: string): NewObject<Pod> => {
    const condition = {
      type: 'DisruptionTarget',
      status: 'True',
      reason,
      lastTransitionTime: rfc3339(clock.now()),
    };
    return { ...pod(name), status: { phase, conditions: [condition] } };
  };
  client.seed(
    Pod,
    target('a', 'Running', 'PreemptionByScheduler'),
    target('b', 'Failed', 'PreemptionByScheduler'),
    target('c', 'Running', 'TerminationByKubelet'),
  );
  const states = () => client.objects(Pod).map(({ status }) => status?.conditions?.[0]?.status);
  await pass(110_000);
  assert.deepEqual(states(), ['True', 'True', 'True']);
  await pass(20_000);
  assert.deepEqual(states(), ['False', 'True', 'True']);
});

test('a finished pod counts as healthy for as long as its Ready condition is true', async (t) => {
  const { client, stop } = await start((fake) => {
    fake.seed(PodDisruptionBudget, budget({ minAvailable: 1 }));
    fake.seed(Pod, { ...pod('a'), status: { ...pod('a').status, phase: 'Succeeded' } });
  });
  t.after(stop);
  assert.equal(client.find(PodDisruptionBudget, 'default/web')?.status?.currentHealthy, 1);
});

test('a pod that two PDBs select gets a warning that names both', async (t) => {
  const { client, events, quiet, stop } = await start((fake) => {
    for (const name of ['b', 'a'])
      fake.seed(PodDisruptionBudget, {
        ...budget({ minAvailable: 1 }),
        metadata: { name, namespace: 'default' },
      });
  });
  t.after(stop);
  await client.create(Pod, pod('web'));
  await quiet();
  const warning = events.find(({ reason }) => reason === 'MultiplePodDisruptionBudgets');
  assert.match(
    warning?.message ?? '',
    /^Pod "default"\/"web" matches multiple PodDisruptionBudgets \["a" "b"\]\./,
  );
});
