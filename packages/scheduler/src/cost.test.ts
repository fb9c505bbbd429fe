/** The scheduler's optimizations save work, and change no decision. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Node, objectKey, PersistentVolume, PersistentVolumeClaim, Pod, StorageClass } from '@kubelab/api';
import { createInformerFactory } from '@kubelab/client';
import { FakeKubeClient, startInformers } from '@kubelab/client/testing';
import { seededRandom, silentLogger } from '@kubelab/component-base';
import { FakeClock, repetitions } from '@kubelab/component-base/testing';
import { planPreemption } from './core/preemption.ts';
import { findFeasible } from './core/select-node.ts';
import { buildProfile } from './profile.ts';
import { Scheduler } from './scheduler.ts';
import { current, decide } from './testing/decide.ts';
import { clusterOf, newNode, newPod, node, type Placed, pod } from './testing/fixtures.ts';
import { randomCluster } from './testing/random-cluster.ts';

const labels = { app: 'web' };
const term = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: labels } };
const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };

test('adjusting the filters for each victim gives the same result as preparing them again', () => {
  const naive = {
    ...current,
    buildProfile: (...args: Parameters<typeof buildProfile>) => {
      const profile = buildProfile(...args);
      return { ...profile, filters: profile.filters.map((plugin) => ({ ...plugin, isPreparedOnce: false })) };
    },
  };
  for (let seed = 0; seed < repetitions(1000); seed++)
    assert.deepEqual(decide(seed), decide(seed, naive), `seed ${seed}`);
});

test('the work of one preemption grows linearly with the cluster', () => {
  const matchesAmong = (nodeCount: number) => {
    let count = 0;
    const nodes = Array.from(
      { length: nodeCount },
      (_, index): Placed => [
        node(`node-${index}`),
        ...[1, 2, 3, 4].map((each) => pod(`low-${index}-${each}`, { cpu: '1', namespace: 'other' })),
      ],
    );
    // A term looks up the namespace of each pod from another namespace that it is matched against.
    const cluster = clusterOf(nodes, { namespaceLabels: () => void count++ });
    const incoming = pod('web', { cpu: '1', labels, spec: { priority: 1, affinity } });
    const input = { profile: buildProfile(), cluster, nominations: new Map() };
    const { diagnosis } = findFeasible(incoming, input.profile, input);
    assert.ok(diagnosis && planPreemption(incoming, { ...input, diagnosis }).nodeName);
    return count;
  };
  assert.equal(matchesAmong(50), 10 * matchesAmong(5));
});

async function start() {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock });
  const deps = { clock, random: seededRandom(1), log: silentLogger };
  const informers = createInformerFactory(client, deps);
  const reasons: string[] = [];
  const events = { event: (_about: unknown, _type: string, reason: string) => void reasons.push(reason) };
  const scheduler = new Scheduler({ client, informers, events, ...deps }, { profiles: [buildProfile()] });
  const stop = await startInformers(informers);
  const settle = async () => {
    for (let turn = 0; turn < 6; turn++) await clock.advance(0);
  };
  return { client, clock, reasons, settle, stop, run: () => void scheduler.run(stop.signal) };
}

test('pending pods are not tried again when unrelated pods and claims come and go', async () => {
  const { client, reasons, settle, stop, run } = await start();
  const topologySpreadConstraints = [
    { ...term, maxSkew: 1, minDomains: 2, whenUnsatisfiable: 'DoNotSchedule' },
  ];
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'missing' } }];
  client.seed(Node, newNode('node-1'));
  client.seed(
    Pod,
    newPod('first', { labels, spec: { nodeName: 'node-1' } }),
    newPod('repelled', { labels, spec: { affinity } }),
    newPod('skewed', { labels, spec: { topologySpreadConstraints } }),
    newPod('oversized', { cpu: '100' }),
    newPod('unclaimed', { spec: { volumes } }),
  );
  await settle();
  run();
  await settle();
  assert.equal(reasons.splice(0).length, 4);
  for (const change of [
    () => client.seed(Pod, newPod('other', { cpu: '1' })),
    () =>
      client.mutate(
        Pod,
        'default/other',
        ({ metadata }) => (metadata.deletionTimestamp = '2026-01-01T00:00:00Z'),
      ),
    () => client.removeNow(Pod, 'default/other'),
    () => client.seed(PersistentVolumeClaim, { metadata: { name: 'other', namespace: 'default' }, spec: {} }),
  ]) {
    change();
    await settle();
  }
  assert.deepEqual(reasons, ['Scheduled']);
  stop.abort();
});

test('SCHQ-2 after random changes, retrying a pod that is still pending does not help it', async () => {
  let retries = 0;
  for (let seed = 0; seed < repetitions(200); seed++) {
    const { nodes, pods, claims, volumes, storageClass, pick, ...random } = randomCluster(seed);
    const { client, clock, reasons, settle, stop, run } = await start();
    client.seed(Node, ...nodes);
    client.seed(Pod, ...(pods as Pod[]));
    client.seed(PersistentVolumeClaim, ...claims);
    client.seed(PersistentVolume, ...volumes);
    client.seed(StorageClass, storageClass);
    await settle();
    run();
    const bound = () => client.objects(Pod).filter(({ spec }) => spec.nodeName);
    const some = () => objectKey(pick(...bound()));
    for (let step = 0; step < 10 && bound().length > 0; step++) {
      const key = objectKey(
        client.objects(Pod).find(({ spec }) => !spec.nodeName) ?? { metadata: { name: '' } },
      );
      if (key === '') client.seed(Pod, random.randomPod(`pending-${step}`) as Pod);
      else
        await pick<() => unknown>(
          () => client.removeNow(Pod, some()),
          () => client.removeNow(Pod, some()),
          () => client.seed(Pod, random.randomPod(`added-${step}`, { nodeName: random.nodeName() }) as Pod),
          () => client.mutate(Pod, some(), ({ metadata }) => (metadata.labels = random.labels())),
          () =>
            client.mutate(
              Pod,
              some(),
              ({ metadata }) => (metadata.deletionTimestamp = '2026-01-01T00:00:00Z'),
            ),
          () => {
            // The pod garbage collector would remove the pods of a deleted node.
            const name = random.nodeName();
            for (const each of bound())
              if (each.spec.nodeName === name) client.removeNow(Pod, objectKey(each));
            return settle().then(() => client.find(Node, name) && client.removeNow(Node, name));
          },
        )();
      await settle();
      const isPending = client.find(Pod, key)?.status?.conditions?.some(({ status }) => status === 'False');
      if (isPending !== true || client.find(Pod, key)?.status?.nominatedNodeName) continue;
      // The five-minute flush retries the pod without an event.
      reasons.length = 0;
      await clock.advance(5 * 60_000);
      await settle();
      assert.deepEqual([...new Set(reasons)], ['FailedScheduling'], `seed ${seed}, step ${step}`);
      retries++;
    }
    stop.abort();
  }
  assert.ok(retries > 30, `only ${retries} pods were retried`);
});
