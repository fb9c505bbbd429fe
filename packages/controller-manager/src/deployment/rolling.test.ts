import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Deployment, ReplicaSet } from '@kubelab/api';
import { type Random, seededRandom } from '@kubelab/component-base';
import { repetitions } from '@kubelab/component-base/testing';
import * as fc from 'fast-check';
import { sum } from '../shared/objects.ts';
import { draftOf } from './draft.ts';
import { rolloutLimits } from './limits.ts';
import { planDeployment } from './plan.ts';
import { newSetReplicas, planRolling } from './rolling.ts';
import { planScaling } from './scaling.ts';

fc.configureGlobal({ seed: 1 });

const labels = { app: 'web' };
const deploymentOf = (
  replicas: number,
  maxSurge: number | string,
  maxUnavailable: number | string,
): Deployment => ({
  metadata: {
    name: 'web',
    namespace: 'default',
    uid: 'u',
    resourceVersion: '1',
    creationTimestamp: '',
    generation: 1,
  },
  spec: {
    replicas,
    selector: { matchLabels: labels },
    strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge, maxUnavailable } },
    template: { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'web:0' }] } },
  },
});

const limitCases: [
  replicas: number,
  surge: number | string,
  unavailable: number | string,
  want: [number, number],
][] = [
  [10, '25%', '25%', [3, 2]],
  [3, '25%', '25%', [1, 0]],
  [1, '25%', '25%', [1, 0]],
  [4, 0, '10%', [0, 1]],
  [0, '25%', '25%', [0, 0]],
  [2, 1, 5, [1, 2]],
];
for (const [replicas, surge, unavailable, [maxSurge, maxUnavailable]] of limitCases) {
  test(`with ${replicas} replicas, maxSurge ${surge} resolves to ${maxSurge} and maxUnavailable ${unavailable} to ${maxUnavailable}`, () => {
    assert.deepEqual(rolloutLimits(deploymentOf(replicas, surge, unavailable)), { maxSurge, maxUnavailable });
  });
}

test('the new ReplicaSet scales up as far as maxSurge allows', () => {
  const deployment = deploymentOf(10, 3, 2);
  assert.equal(newSetReplicas(deployment, 0, 10), 3);
  assert.equal(newSetReplicas(deployment, 3, 13), 3);
  assert.equal(newSetReplicas(deployment, 3, 15), 3, 'it does not shrink if there are too many pods');
  assert.equal(newSetReplicas(deployment, 0, 0), 10);
});

test("if no ReplicaSet matches the Deployment's template yet, scaling up adds to the newest ReplicaSet first", () => {
  const setOf = (name: string, hour: number) =>
    draftOf({
      metadata: {
        name,
        uid: name,
        resourceVersion: '1',
        creationTimestamp: `2026-01-01T0${hour}:00:00Z`,
        annotations: {
          'deployment.kubernetes.io/desired-replicas': '4',
          'deployment.kubernetes.io/max-replicas': '4',
        },
      },
      spec: { replicas: 2, selector: {} },
    });
  const sets = [setOf('newer', 2), setOf('older', 1)];
  planScaling(deploymentOf(5, 0, 0), undefined, sets);
  assert.deepEqual(
    sets.map(({ replicas }) => replicas),
    [3, 2],
  );
});

/**
 * A simulated cluster that applies each Deployment plan immediately. Between passes, ReplicaSets and pods
 * change and fail at random.
 */
class Rollout {
  readonly deployment: Deployment;
  readonly #random: Random;
  sets: ReplicaSet[] = [];
  #images = 0;
  #nowMs = 0;

  constructor(deployment: Deployment, random: Random) {
    this.deployment = deployment;
    this.#random = random;
  }

  size(): number {
    return sum(this.sets, (set) => set.spec.replicas ?? 0);
  }
  /**
   * Returns how many pods will still be available once each ReplicaSet has scaled down. Assumes that a
   * ReplicaSet deletes its unavailable pods first.
   */
  available(): number {
    return sum(this.sets, (set) => Math.min(set.spec.replicas ?? 0, set.status?.availableReplicas ?? 0));
  }

  /** Runs one pass, and checks `maxSurge` and `maxUnavailable` (DEP-2). */
  pass(): void {
    const { maxSurge, maxUnavailable } = rolloutLimits(this.deployment);
    const wanted = this.deployment.spec.replicas ?? 0;
    const before = { size: this.size(), available: this.available() };
    const plan = planDeployment(
      { deployment: this.deployment, sets: this.sets, podsOf: () => [] },
      (this.#nowMs += 1000),
    );
    for (const draft of plan.updates) {
      const set = this.sets.find(({ metadata }) => metadata.uid === draft.set.metadata.uid);
      assert(set !== undefined);
      set.spec.replicas = draft.replicas;
      set.metadata.annotations = draft.annotations;
    }
    if (plan.create !== undefined) {
      const uid = `set-${this.sets.length}`;
      const metadata = {
        ...plan.create.metadata,
        uid,
        resourceVersion: '1',
        creationTimestamp: new Date(this.#nowMs).toISOString(),
      };
      this.sets.push({ ...plan.create, metadata, status: { replicas: 0 } });
    }
    this.deployment.status = plan.status;
    assert(
      this.size() <= Math.max(before.size, wanted + maxSurge),
      `DEP-2: ${this.size()} pods of ${wanted} + ${maxSurge}`,
    );
    assert(
      this.available() >= Math.min(before.available, wanted - maxUnavailable),
      `DEP-2: ${this.available()} available of ${wanted} - ${maxUnavailable}, before ${before.available}`,
    );
  }

  /**
   * Simulates one step of the ReplicaSet controller and the kubelets, in which they complete a random part of
   * their pending work. If `mayFail` is true, a pod may also become unavailable.
   */
  world(mayFail: boolean): void {
    for (const set of this.sets) {
      const wanted = set.spec.replicas ?? 0;
      const status = set.status ?? { replicas: 0 };
      const { availableReplicas: was = 0 } = status;
      const replicas = this.#random.float() < 0.7 ? wanted : status.replicas;
      let available = Math.min(was, replicas);
      if (available < replicas && this.#random.float() < 0.6)
        available += 1 + this.#random.int(replicas - available);
      if (mayFail && available > 0 && this.#random.float() < 0.2) available--;
      set.status = {
        replicas,
        availableReplicas: available,
        readyReplicas: available,
        observedGeneration: 0,
      };
    }
  }

  newImage(): void {
    this.deployment.spec.template = {
      metadata: { labels },
      spec: { containers: [{ name: 'web', image: `web:${++this.#images}` }] },
    };
  }

  isDone(): boolean {
    const { status, spec } = this.deployment;
    const image = spec.template.spec.containers[0]?.image;
    const fresh = this.sets.find((set) => set.spec.template?.spec.containers[0]?.image === image);
    return (
      (status?.availableReplicas ?? 0) === spec.replicas &&
      fresh?.spec.replicas === spec.replicas &&
      this.size() === spec.replicas
    );
  }
}

test('DEP-2 a rollout stays within maxSurge and maxUnavailable despite random failures, and completes', async () => {
  const share = fc.oneof(
    fc.integer({ min: 0, max: 5 }),
    fc.integer({ min: 0, max: 100 }).map((n) => `${n}%`),
  );
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 20 }),
      share,
      share,
      fc.integer(),
      (replicas, surge, unavailable, seed) => {
        const random = seededRandom(seed);
        const rollout = new Rollout(deploymentOf(replicas, surge, unavailable), random);
        for (let step = 0; step < 60; step++) {
          if (random.float() < 0.08) rollout.newImage();
          rollout.pass();
          rollout.world(true);
        }
        let calm = 0;
        for (; calm < 400 && !rollout.isDone(); calm++) {
          rollout.pass();
          rollout.world(false);
        }
        assert(rollout.isDone(), `not done after ${calm} calm steps`);
      },
    ),
    { numRuns: repetitions(500) },
  );
});

/** Each ReplicaSet is `available/replicas`. They are listed from the oldest to the new one. */
const steps: [title: string, sets: string, want: number[]][] = [
  ['the new ReplicaSet grows first', '10/10 0/0', [10, 3]],
  ['it grows by the last free place', '9/9 0/3', [9, 4]],
  ['a new ReplicaSet that is too large shrinks', '2/2 12/12', [2, 10]],
  ['old pods go as far as maxUnavailable allows', '10/10 0/3', [8, 3]],
  ['nothing goes while the new pods are unavailable', '8/8 0/5', [8, 5]],
  ['each available new pod replaces an old one', '8/8 1/5', [7, 5]],
  ['the oldest ReplicaSet shrinks first', '1/1 9/9 0/3', [0, 8, 3]],
  ['a newer old ReplicaSet waits for its turn', '5/5 5/5 0/3', [3, 5, 3]],
  ['unavailable old pods go before available ones', '5/5 4/5 0/3', [4, 4, 3]],
  ['unavailable old pods only make room for as many new ones as may be missing', '4/5 0/5 0/3', [4, 4, 3]],
];
for (const [title, text, want] of steps) {
  test(`in a rollout of 10 replicas with maxSurge 3 and maxUnavailable 2, ${title}`, () => {
    const deployment = deploymentOf(10, 3, 2);
    const sets = text.split(' ').map((set) => set.split('/').map(Number));
    const drafts = sets.map(([availableReplicas = 0, replicas = 0], age) =>
      draftOf({
        metadata: { ...deployment.metadata, creationTimestamp: `2026-01-01T00:00:0${age}Z` },
        spec: { replicas, selector: {} },
        status: { replicas, availableReplicas },
      }),
    );
    const [newSet, ...oldSets] = drafts.toReversed();
    planRolling(deployment, newSet ?? assert.fail(), oldSets);

    assert.deepEqual(
      drafts.map(({ replicas }) => replicas),
      want,
    );
    // Only a ReplicaSet that is scaled gets new annotations, and therefore a write.
    const isAnnotated = drafts.map(({ annotations }) => Object.keys(annotations).length > 0);
    assert.deepEqual(
      isAnnotated,
      sets.map(([, replicas], index) => replicas !== want[index]),
    );
  });
}
