/**
 * Finds, creates and deletes the pods of an owner, such as a ReplicaSet or a Job. `claim` adopts the matching
 * pods that have no controller, and releases those that no longer match.
 *
 * A controller's cache shows a new pod only some time after it was created. A controller that counted in
 * between would create the pod again. `create` and `remove` therefore record expectations, and the controller
 * waits until `areMet` says that the cache has caught up.
 *
 * In Kubernetes: `ClaimPods` in pkg/controller/controller_ref_manager.go, and `ControllerExpectations` and
 * `RealPodControl` in pkg/controller/controller_utils.go.
 *
 * Invariants
 *   EXP-2  after a create or delete of an owner's pods, `areMet` is false until the cache shows the change or
 *          the request fails
 */
import {
  controllerOf,
  isStatus,
  isTerminating,
  type KubeObject,
  type LabelMatcher,
  newControllerRef,
  type NewObject,
  objectKey,
  Pod,
  type PodTemplateSpec,
  type ResourceType,
} from '@kubelab/api';
import { type ControllerDeps, Expectations, type Informer, type ObjectKey } from '@kubelab/client';
import { errorMessage } from '@kubelab/component-base';
import { CacheLag, LAG_CHECK_MS } from './cache-lag.ts';
import { type Claimer, claimer } from './claim.ts';
import { type Cached, copyOf, refOf } from './objects.ts';
import type { CachedPod } from './pods.ts';
import { slowStart } from './slow-start.ts';
import { type Enqueue, onOwned } from './watching.ts';
import { isNamespaceTerminating } from './writes.ts';

/** Describes a kind of object that owns pods. */
export interface PodOwners<O extends KubeObject> {
  readonly type: ResourceType<O>;
  readonly owners: Informer<O>;
  readonly matcherOf: (owner: Cached<O>) => LabelMatcher;
  /** A finalizer to add to adopted pods. */
  readonly finalizer?: string;
}

export class OwnedPods<O extends KubeObject> {
  readonly #deps: ControllerDeps;
  readonly #of: PodOwners<O>;
  readonly #pods: Informer<Pod>;
  readonly #claim: Claimer<Pod>;
  readonly #expectations: Expectations;
  readonly #lag: CacheLag<O>;
  /** Maps each pod that is being deleted to the owner that expects the deletion. */
  readonly #deleting = new Map<string, { readonly uid: string; readonly key: ObjectKey }>();
  #enqueue: Enqueue = () => undefined;

  constructor(deps: ControllerDeps, of: PodOwners<O>) {
    this.#deps = deps;
    this.#of = of;
    this.#pods = deps.informers.of(Pod);
    this.#expectations = new Expectations(deps.clock);
    this.#lag = new CacheLag(of.owners, this.#pods);
    this.#claim = claimer(deps, of.type, Pod, of.finalizer);
  }

  /** Queues owners when their pods change, or when there are orphans that they may adopt. */
  watch(enqueue: Enqueue): void {
    this.#enqueue = enqueue;
    const { owners, type, matcherOf } = this.#of;
    owners.addHandler({ onDelete: (owner) => this.#expectations.forget(uidOf(owner)) });
    // When a pod is deleted, find the matching expectation by the pod itself. Its current owner cannot be
    // used, because the pod may have been orphaned in the meantime.
    this.#pods.addHandler({
      onAdd: (pod) => this.#expectations.creationObserved(controllerOf(pod)?.uid ?? ''),
      onUpdate: (_old, pod) => isTerminating(pod) && this.#gone(pod),
      onDelete: (pod) => this.#gone(pod),
    });
    onOwned(this.#pods, owners, type, enqueue, (owner, pod) => matcherOf(owner).matches(pod.metadata.labels));
  }

  /**
   * Reports whether the owner's expectations are met. Call this before `claim`. Otherwise a pod that arrives
   * between the two calls would count as observed but be missing from `claim`'s result.
   */
  areMet(owner: Cached<O>): boolean {
    // Expectations expire, even if the cache is still stale.
    return this.#expectations.areMet(uidOf(owner)) && !this.#lag.isBehind(owner);
  }

  /**
   * Returns the shortest of `delaysMs` and the time until the owner's expectations expire. If a pod is
   * created and deleted while the watch is broken, the cache never shows it, and no event would queue its
   * owner again.
   */
  nextCheckMs(owner: Cached<O>, ...delaysMs: (number | undefined)[]): number | undefined {
    const lagMs = this.#lag.isBehind(owner) ? LAG_CHECK_MS : undefined;
    const all = [...delaysMs, this.#expectations.msUntilExpiry(uidOf(owner)) ?? lagMs].filter(
      (ms) => ms !== undefined,
    );
    return all.length === 0 ? undefined : Math.min(...all);
  }

  /** Adopts and releases pods, and returns the owner's pods. */
  async claim(owner: Cached<O>): Promise<CachedPod[]> {
    const matcher = this.#of.matcherOf(owner);
    return await this.#claim(owner, (pod) => matcher.matches(pod.metadata.labels));
  }

  /** Creates `count` pods with slow start. Returns the first error. */
  async create(owner: Cached<O>, count: number, make: (index: number) => NewObject<Pod>): Promise<unknown> {
    if (count === 0) return undefined;
    const uid = uidOf(owner);
    this.#expectations.expectCreations(uid, count);
    const { succeeded, error } = await slowStart(count, async (index) => {
      if (!(await this.#createOne(owner, make(index)))) this.#expectations.creationObserved(uid);
    });
    this.#expectations.creationObserved(uid, count - succeeded);
    return error;
  }

  /** Deletes all of the pods at the same time. Returns the first error. */
  async remove(owner: Cached<O>, pods: readonly CachedPod[]): Promise<unknown> {
    if (pods.length === 0) return undefined;
    const uid = uidOf(owner);
    const key = objectKey(owner);
    for (const { metadata } of pods) this.#deleting.set(metadata.uid, { uid, key });
    this.#expectations.expectDeletions(
      uid,
      pods.map(({ metadata }) => metadata.uid),
    );
    const outcomes = await Promise.allSettled(
      pods.map(async (pod) => {
        let isDeleted = false;
        try {
          isDeleted = await this.#deleteOne(owner, pod);
        } finally {
          // Do not queue the owner, which would repeat the request at once, without backoff.
          if (!isDeleted) this.#stopExpecting(pod);
        }
      }),
    );
    return outcomes.find((outcome) => outcome.status === 'rejected')?.reason;
  }

  /**
   * Creates one pod. Returns false if the namespace is being deleted, in which case the pod is not needed.
   */
  async #createOne(owner: Cached<KubeObject>, pod: NewObject<Pod>): Promise<boolean> {
    try {
      const created = await this.#deps.client.create(Pod, pod);
      this.#lag.created(owner, created);
      this.#deps.events.event(owner, 'Normal', 'SuccessfulCreate', `Created pod: ${created.metadata.name}`);
      return true;
    } catch (error) {
      if (isNamespaceTerminating(error)) return false;
      this.#deps.events.event(owner, 'Warning', 'FailedCreate', `Error creating: ${errorMessage(error)}`);
      throw error;
    }
  }

  /** Deletes one pod. Returns false if it had already been deleted. */
  async #deleteOne(owner: Cached<KubeObject>, pod: CachedPod): Promise<boolean> {
    try {
      await this.#deps.client.delete(Pod, refOf(pod), { preconditions: { uid: pod.metadata.uid } });
      this.#deps.events.event(owner, 'Normal', 'SuccessfulDelete', `Deleted pod: ${pod.metadata.name}`);
      return true;
    } catch (error) {
      // A conflict means that another pod has this name now.
      if (isStatus(error, 'NotFound', 'Conflict')) return false;
      this.#deps.events.event(owner, 'Warning', 'FailedDelete', `Error deleting: ${errorMessage(error)}`);
      throw error;
    }
  }

  #gone(pod: CachedPod): void {
    const key = this.#stopExpecting(pod);
    if (key !== undefined) this.#enqueue(key);
  }

  /** Returns the key of the owner that expected the pod's deletion, if any. */
  #stopExpecting({ metadata: { uid } }: CachedPod): ObjectKey | undefined {
    const owner = this.#deleting.get(uid);
    if (owner === undefined) return undefined;
    this.#deleting.delete(uid);
    this.#expectations.deletionObserved(owner.uid, uid);
    return owner.key;
  }
}

/** Builds a pod from its owner's template. The server completes the name from `generateName`. */
export function podFromTemplate(
  owner: Cached<KubeObject>,
  ownerType: ResourceType,
  template: Cached<PodTemplateSpec>,
): NewObject<Pod> {
  const { labels, annotations, finalizers } = template.metadata ?? {};
  return {
    metadata: {
      namespace: owner.metadata.namespace,
      generateName: `${owner.metadata.name}-`,
      ...(labels === undefined ? {} : { labels: { ...labels } }),
      ...(annotations === undefined ? {} : { annotations: { ...annotations } }),
      ...(finalizers === undefined ? {} : { finalizers: [...finalizers] }),
      ownerReferences: [newControllerRef(owner, ownerType)],
    },
    spec: copyOf<Pod['spec']>(template.spec),
  };
}

function uidOf(owner: { readonly metadata: unknown }): string {
  return (owner.metadata as { readonly uid: string }).uid;
}
