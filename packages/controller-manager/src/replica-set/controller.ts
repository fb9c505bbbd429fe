/**
 * The ReplicaSet controller keeps `spec.replicas` pods that match a selector. It does not react to single
 * events: each `reconcile` counts the pods again, so it does not matter why one is missing. plan.ts decides
 * how many to create and which to delete, and shared/owned-pods.ts does it.
 *
 * In Kubernetes: `syncReplicaSet` in pkg/controller/replicaset/replica_set.go.
 *
 * Reads: replicasets, pods (cache). Writes: pods, replicasets/status.
 * Invariants
 *   RS-1  a pod belongs to the set if its controllerRef has the set's uid and the selector matches; matching
 *         orphans are adopted, and owned pods that no longer match are released
 *   RS-2  no pod is created or deleted until the cache shows the set's earlier creates and deletes
 *         (expectations)
 *   RS-3  at most BURST_PODS_MAX writes per pass
 */
import {
  controllerOf,
  type LabelMatcher,
  labelSelectorMatcher,
  Pod,
  ReplicaSet,
  type ResourceType,
  semanticEqual,
} from '@kubelab/api';
import {
  type ControllerDeps,
  type ControllerSpec,
  done,
  type Informer,
  type ObjectKey,
  type ReconcileContext,
  type Result,
} from '@kubelab/client';
import { errorMessage, rfc3339 } from '@kubelab/component-base';
import type { Cached } from '../shared/objects.ts';
import { OwnedPods, podFromTemplate } from '../shared/owned-pods.ts';
import type { CachedPod } from '../shared/pods.ts';
import { restAfter } from '../shared/rest.ts';
import { enqueueSelf } from '../shared/watching.ts';
import {
  planReplicas,
  type ReplicaFailure,
  type ReplicaOwner,
  type ReplicaPlan,
  replicaStatus,
  type CachedOwner,
} from './plan.ts';

export interface ReplicaKind {
  readonly name: string;
  readonly type: ResourceType<ReplicaOwner>;
  readonly matcherOf: (owner: CachedOwner) => LabelMatcher;
}

const WORKERS = 5;

export function replicaSetController(deps: ControllerDeps): ControllerSpec {
  return replicaController(deps, {
    name: 'replicaset',
    type: ReplicaSet,
    matcherOf: (owner) => labelSelectorMatcher((owner as Cached<ReplicaSet>).spec.selector),
  });
}

/**
 * Creates the controller for ReplicaSets or ReplicationControllers. The two kinds differ only in their
 * selector format.
 */
export function replicaController(deps: ControllerDeps, kind: ReplicaKind): ControllerSpec {
  const { client, informers, clock } = deps;
  const sets: Informer<ReplicaOwner> = informers.of(kind.type);
  const pods = informers.of(Pod);
  const ownedPods = new OwnedPods<ReplicaOwner>(deps, { ...kind, owners: sets });

  return {
    name: kind.name,
    workers: WORKERS,
    watch(enqueue) {
      enqueueSelf(sets, enqueue);
      ownedPods.watch(enqueue);
    },
    reconcile,
  };

  async function reconcile(key: ObjectKey, { log }: ReconcileContext): Promise<Result> {
    const set = sets.get(key);
    if (set === undefined) return done;
    let isResizing = !ownedPods.areMet(set);
    const mayWrite = !isResizing && set.metadata.deletionTimestamp === undefined; // RS-2
    const owned = await ownedPods.claim(set);
    let failed: { failure: ReplicaFailure; error: unknown } | undefined;
    if (mayWrite) {
      const plan = planReplicas(set, owned, relatedPods(set, owned), clock.now());
      isResizing = plan.createCount > 0 || plan.toDelete.length > 0;
      if (isResizing) log.info('plan', { create: plan.createCount, delete: plan.toDelete.length });
      failed = await carryOut(set, plan);
    }
    const nextCheckMs = await writeStatus(set, owned, failed?.failure);
    if (failed !== undefined) throw failed.error;
    // While a ReplicaSet is scaling, reconcile it again without a pause, as soon as the cache reflects the
    // controller's latest writes.
    return restAfter(isResizing ? 0 : owned.length, ownedPods.nextCheckMs(set, nextCheckMs));
  }

  /**
   * Returns the pods of all ReplicaSets that have the same owner as `set`. Scaling down considers all of
   * these pods, so that the Deployment as a whole stays spread across the nodes.
   */
  function relatedPods(set: CachedOwner, owned: readonly CachedPod[]): readonly CachedPod[] {
    const controller = controllerOf(set);
    if (controller === undefined) return owned;
    return sets.ownedBy(controller.uid).flatMap((sibling) => pods.ownedBy(sibling.metadata.uid));
  }

  async function carryOut(
    set: CachedOwner,
    plan: ReplicaPlan,
  ): Promise<{ failure: ReplicaFailure; error: unknown } | undefined> {
    const { template } = set.spec;
    if (template !== undefined && plan.createCount > 0) {
      const pod = podFromTemplate(set, kind.type, template);
      const error = await ownedPods.create(set, plan.createCount, () => pod);
      if (error !== undefined)
        return { failure: { reason: 'FailedCreate', message: errorMessage(error) }, error };
    }
    const error = await ownedPods.remove(set, plan.toDelete);
    if (error === undefined) return undefined;
    return { failure: { reason: 'FailedDelete', message: errorMessage(error) }, error };
  }

  async function writeStatus(
    set: CachedOwner,
    owned: readonly CachedPod[],
    failure: ReplicaFailure | undefined,
  ): Promise<number | undefined> {
    const ms = clock.now();
    const { status, nextCheckMs } = replicaStatus(set, owned, failure, { ms, text: rfc3339(ms) });
    if (!semanticEqual(set.status, status)) await client.updateStatus(kind.type, { ...set, status });
    return nextCheckMs;
  }
}
