/**
 * Remembers the objects that a controller has written until its cache shows them. Without this, the next pass
 * could decide from a status that the controller itself has already replaced.
 */
import { type KubeObject, objectKey } from '@kubelab/api';
import type { Informer, ObjectKey } from '@kubelab/client';
import type { Cached } from './objects.ts';

export interface OwnWrites<T extends KubeObject> {
  /** Records the API server's response to a write. */
  remember(written: T): void;
  /** Returns the cached object, or the result of the controller's last write if that is newer. */
  get(key: ObjectKey): Cached<T> | undefined;
}

export function ownWrites<T extends KubeObject>(informer: Informer<T>): OwnWrites<T> {
  const unseen = new Map<ObjectKey, Cached<T>>();
  const forgetIfCached = (key: ObjectKey) => {
    const [cached, written] = [informer.get(key), unseen.get(key)];
    if (cached === undefined || written === undefined || !isOlder(cached, written)) unseen.delete(key);
  };
  informer.addHandler({
    onUpdate: (_old, object) => forgetIfCached(objectKey(object)),
    onDelete: (object) => unseen.delete(objectKey(object)),
  });

  return {
    remember(written) {
      unseen.set(objectKey(written), written as Cached<T>);
      forgetIfCached(objectKey(written));
    },
    get: (key) => unseen.get(key) ?? informer.get(key),
  };
}

function isOlder(a: Cached<KubeObject>, b: Cached<KubeObject>): boolean {
  return BigInt(a.metadata.resourceVersion) < BigInt(b.metadata.resourceVersion);
}
