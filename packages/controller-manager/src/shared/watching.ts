import { controllerOf, type KubeObject, objectKey, parseGroupVersion, type ResourceType } from '@kubelab/api';
import type { Informer, ObjectKey } from '@kubelab/client';
import type { Cached } from './objects.ts';

/** The function that a controller calls to add a key to its queue. */
export type Enqueue = (key: ObjectKey, afterMs?: number) => void;
type CachedObject = Cached<KubeObject>;

/**
 * Calls `fn` for each object that is added, updated or deleted. For an update, `fn` is called twice: with the
 * old object and then with the new one.
 */
export function onAny<T extends KubeObject>(informer: Informer<T>, fn: (object: Cached<T>) => void): void {
  informer.addHandler({
    onAdd: (object) => fn(object),
    onUpdate: (old, object) => {
      fn(old);
      fn(object);
    },
    onDelete: (object) => fn(object),
  });
}

/** Calls `fn` with the latest state of each object that is added, changed or deleted. */
export function onLatest<T extends KubeObject>(informer: Informer<T>, fn: (object: Cached<T>) => void): void {
  informer.addHandler({ onAdd: fn, onUpdate: (_old, object) => fn(object), onDelete: fn });
}

/** Queues each changed object's own key, the simplest form of watching. */
export function enqueueSelf<T extends KubeObject>(informer: Informer<T>, enqueue: Enqueue): void {
  onLatest(informer, (object) => enqueue(objectKey(object)));
}

/**
 * When an object changes, queues its owner of type `ownerType`. If the owner has changed, also queues the
 * previous one. If the object has no controller, queues every owner that could adopt it.
 *
 * Owners are matched by uid, so a recreated owner is not queued for objects of the deleted owner with the
 * same name.
 */
export function onOwned<T extends KubeObject, O extends KubeObject>(
  informer: Informer<T>,
  owners: Informer<O>,
  ownerType: ResourceType,
  enqueue: Enqueue,
  mayAdopt?: (owner: Cached<O>, orphan: Cached<T>) => boolean,
): void {
  const ownerKeyOf = (object: CachedObject): ObjectKey | undefined => {
    const ref = controllerOf(object);
    if (ref === undefined || ref.kind !== ownerType.kind) return undefined;
    if (parseGroupVersion(ref.apiVersion).group !== ownerType.group) return undefined;
    const key = objectKey({ metadata: { name: ref.name, namespace: object.metadata.namespace } });
    const owner = owners.get(key) as CachedObject | undefined;
    return owner === undefined || owner.metadata.uid === ref.uid ? key : undefined;
  };
  const wake = (object: Cached<T>) => {
    const key = ownerKeyOf(object);
    if (key !== undefined) enqueue(key);
    else if (mayAdopt !== undefined && controllerOf(object) === undefined) {
      for (const owner of owners.byNamespace((object as CachedObject).metadata.namespace ?? ''))
        if (mayAdopt(owner, object)) enqueue(objectKey(owner));
    }
  };
  informer.addHandler({
    onAdd: wake,
    onUpdate: (old, object) => {
      const before = controllerOf(old)?.uid;
      if (before !== undefined && before !== controllerOf(object)?.uid) wake(old);
      wake(object);
    },
    onDelete: wake,
  });
}

/**
 * The result of a reconcile that has created an object. If the object is deleted again while the watch is
 * broken, no event ever reports it, so the key is checked again later.
 */
export const UNTIL_CACHED = { requeueAfterMs: 10_000 } as const;
