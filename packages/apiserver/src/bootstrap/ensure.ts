/** Creates bootstrap objects by writing them directly, without an API request. */
import { type KubeObject, objectKey, type ResourceType } from '@kubelab/api';
import { applyDefaults, prepareForCreate, prepareForUpdate, type ServedResource } from '@kubelab/api/server';
import { rfc3339 } from '@kubelab/component-base';
import { served } from '../objects/lookup.ts';
import type { RelatedKeys, Objects } from '../objects/objects.ts';

/**
 * The number of objects to create per transaction. It keeps a transaction within etcd's limit of 128
 * operations.
 */
const TXN_OBJECTS_MAX = 60;

/**
 * An object that must exist. If it already exists, `complete` receives the stored object and returns it with
 * the missing parts added. `complete` returns undefined if nothing is missing.
 */
export interface Wanted<T extends KubeObject = KubeObject> {
  readonly resource: ServedResource;
  readonly object: T;
  readonly complete?: ((stored: T, wanted: T) => T | undefined) | undefined;
}

/**
 * Creates a `Wanted`, and checks at compile time that `object` and `complete` have the same type. The
 * `Wanted[]` type cannot enforce this, because such a list contains different kinds.
 */
export function wanted<T extends KubeObject>(
  type: ResourceType,
  object: T,
  complete?: (stored: T, wanted: T) => T | undefined,
): Wanted {
  // The cast is safe, because the object that is stored under this key has the type `T`.
  return { resource: served(type), object, complete } as unknown as Wanted;
}

/**
 * Creates the missing objects in batched transactions, and adds missing parts to existing ones. Other servers
 * may do this concurrently.
 */
export async function ensureAll(objects: Objects, list: readonly Wanted[]): Promise<void> {
  for (;;) {
    const missing = list.filter((one) => find(objects, one) === undefined);
    if (missing.length === 0) break;
    for (let i = 0; i < missing.length; i += TXN_OBJECTS_MAX) {
      const batch = missing.slice(i, i + TXN_OBJECTS_MAX);
      const items = batch.map((one) => ({
        ...one,
        key: objectKey(one.object),
        object: prepared(objects, one),
      }));
      // Another API server has created one of these objects, so check again which ones are missing.
      if (!(await objects.createAll(items))) break;
    }
    await objects.upToDate();
  }
  for (const one of list) await addMissingParts(objects, one);
}

/**
 * Creates an object if it does not exist. Also creates the etcd keys that reserve its unique values, such as
 * a cluster IP. Throws AlreadyExists or ClaimTakenError.
 */
export async function ensureOne<T extends KubeObject>(
  objects: Objects,
  resource: ServedResource,
  object: T,
  relatedKeys: (object: T) => RelatedKeys,
): Promise<void> {
  const one = { resource, object };
  if (find(objects, one) !== undefined) return;
  const fresh = prepared(objects, one);
  await objects.create(resource, objectKey(one.object), fresh, relatedKeys(fresh));
}

function find(objects: Objects, one: Wanted): KubeObject | undefined {
  return objects.of(one.resource).get(objectKey(one.object))?.object;
}

async function addMissingParts(objects: Objects, one: Wanted): Promise<void> {
  const { resource, object, complete } = one;
  const known = find(objects, one);
  if (complete === undefined || known === undefined || complete(known, object) === undefined) return;
  await objects.update(resource, objectKey(one.object), (current) => {
    const better = current && complete(current.copy(), object);
    if (better === undefined || current === undefined) return { type: 'none' };
    prepareForUpdate(resource, better, current.copy());
    return { type: 'put', object: better };
  });
}

/** Returns the object as it is first stored. */
export function prepared<T extends KubeObject>(
  objects: Pick<Objects, 'clock' | 'random'>,
  { resource, object }: Pick<Wanted<T>, 'resource' | 'object'>,
): T {
  const fresh = structuredClone(object);
  fresh.metadata.uid = objects.random.uuid();
  fresh.metadata.creationTimestamp = rfc3339(objects.clock.now());
  applyDefaults(resource, fresh);
  prepareForCreate(resource, fresh);
  // Restore the status that `prepareForCreate` cleared. Unlike users' objects, bootstrap objects may be
  // created with a status.
  if ('status' in object) Object.assign(fresh, { status: structuredClone(object.status) });
  return fresh;
}
