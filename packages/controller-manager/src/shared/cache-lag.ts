/**
 * Tells a controller whether the cache shows the pods that it has created for an owner. Unlike expectations,
 * this never expires: it compares resourceVersions, so it also works for a pod that the cache never contains.
 *
 * In Kubernetes: `ConsistencyStore` in staging/src/k8s.io/client-go/util/consistency.
 */
import type { KubeObject, Pod } from '@kubelab/api';
import type { Informer } from '@kubelab/client';
import type { Cached } from './objects.ts';

/** How soon a waiting owner is checked again, in case the cache catches up without an event for it. */
export const LAG_CHECK_MS = 10_000;

export class CacheLag<O extends KubeObject> {
  readonly #pods: Informer<Pod>;
  /** The resourceVersion of each owner's newest pod, by the owner's uid. */
  readonly #awaited = new Map<string, string>();

  constructor(owners: Informer<O>, pods: Informer<Pod>) {
    this.#pods = pods;
    owners.addHandler({ onDelete: (owner: Cached<KubeObject>) => this.#awaited.delete(owner.metadata.uid) });
  }

  created({ metadata: { uid } }: Cached<KubeObject>, { metadata: { resourceVersion } }: Pod): void {
    if (Number(resourceVersion) > Number(this.#awaited.get(uid) ?? 0))
      this.#awaited.set(uid, resourceVersion);
  }

  isBehind({ metadata: { uid } }: Cached<KubeObject>): boolean {
    const awaited = this.#awaited.get(uid);
    if (awaited !== undefined && this.#pods.hasReached(awaited)) this.#awaited.delete(uid);
    return this.#awaited.has(uid);
  }
}
