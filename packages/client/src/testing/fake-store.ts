/**
 * The state of the fake API: objects by resource, one revision counter, the whole history, and the watchers.
 * All of it is frozen, so that a test fails if code changes an object that it does not own.
 */
import { errors, type KubeObject, objectKey, type ResourceType } from '@kubelab/api';
import type { ObjectKey } from '../types.ts';

export type ChangeType = 'ADDED' | 'MODIFIED' | 'DELETED';
export interface Change {
  readonly revision: number;
  readonly resource: string;
  readonly type: ChangeType;
  readonly object: KubeObject;
  readonly old: KubeObject | undefined;
}

export function resourceId(type: Pick<ResourceType, 'group' | 'resource'>): string {
  return `${type.resource}.${type.group}`;
}

export class FakeStore {
  revision = 1;
  /** The oldest revision that a watch can start from. Earlier revisions fail with Expired. */
  historyFrom = 0;
  readonly history: Change[] = [];
  readonly #objects = new Map<string, Map<ObjectKey, KubeObject>>();
  readonly #listeners = new Set<(change: Change) => void>();

  of(type: ResourceType): Map<ObjectKey, KubeObject> {
    const id = resourceId(type);
    return this.#objects.getOrInsertComputed(id, () => new Map());
  }
  get(type: ResourceType, key: ObjectKey): KubeObject {
    const object = this.of(type).get(key);
    if (object === undefined) throw errors.notFound(type, key.split('/').at(-1) ?? key);
    return object;
  }

  /** Stores the object with the next revision and notifies the watchers. */
  put(type: ResourceType, object: KubeObject): KubeObject {
    const key = objectKey(object);
    const old = this.of(type).get(key);
    const stored = this.#stamp(object);
    this.of(type).set(key, stored);
    this.#notify(type, old === undefined ? 'ADDED' : 'MODIFIED', stored, old);
    return stored;
  }
  remove(type: ResourceType, key: ObjectKey): KubeObject {
    const old = this.get(type, key);
    this.of(type).delete(key);
    const last = this.#stamp(structuredClone(old));
    this.#notify(type, 'DELETED', last, old);
    return last;
  }
  onChange(listener: (change: Change) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #stamp(object: KubeObject): KubeObject {
    object.metadata.resourceVersion = String(++this.revision);
    return deepFreeze(object);
  }
  #notify(resource: ResourceType, type: ChangeType, object: KubeObject, old: KubeObject | undefined): void {
    const change = { type, resource: resourceId(resource), object, old, revision: this.revision };
    this.history.push(change);
    for (const listener of this.#listeners) listener(change);
  }
}

function deepFreeze<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  Object.freeze(value);
  for (const inner of Object.values(value)) deepFreeze(inner);
  return value;
}
