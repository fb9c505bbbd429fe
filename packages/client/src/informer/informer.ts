/**
 * Informer — a cache of one collection. A reflector updates it, and it reports the changes to handlers.
 * Invariants
 *   INF-1  for every object, a handler gets one add, then the updates in order, then the removal,
 *          no matter how often the watch breaks; the cache is updated before the handler is called
 *   INF-2  hasSynced is true only when every handler has received the whole first list
 */
import { Indexer, type KubeObject, objectKey, type ResourceType } from '@kubelab/api';
import { contain, type Logger, reportInternalError } from '@kubelab/component-base';
import { Origin } from '../trace.ts';
import type {
  DeepReadonly,
  Handlers,
  Informer,
  KubeClient,
  ListOptions,
  ObjectKey,
  RuntimeDeps,
} from '../types.ts';
import { Reflector, type ReflectorStore } from './reflector.ts';
import { shareParts } from './share-parts.ts';

export class CachedInformer<T extends KubeObject> implements Informer<T>, ReflectorStore<T> {
  readonly #cache = new Indexer<T>();
  readonly #handlers: Handlers<T>[] = [];
  readonly #reflector: Reflector<T>;
  /**
   * The most recently stored object. The next object probably resembles it, so the two can share identical
   * parts to save memory.
   */
  #newest: T | undefined;
  readonly #isOptional: boolean;
  readonly #log: Logger;
  #isSynced = false;
  #resourceVersion = '0';
  #onSynced: (() => void)[] = [];

  constructor(
    client: KubeClient,
    type: ResourceType<T>,
    options: RuntimeDeps & { readonly scope?: ListOptions; readonly isOptional?: boolean },
  ) {
    this.#isOptional = options.isOptional === true;
    this.#log = options.log.child({ resource: type.resource });
    this.#reflector = new Reflector(client, type, this, options);
  }

  run(signal: AbortSignal): Promise<void> {
    return this.#reflector.run(signal);
  }

  addHandler(handlers: Handlers<T>): void {
    this.#handlers.push(handlers);
    for (const object of this.#cache.list())
      this.#notify(object, (one) => one.onAdd?.(readOnly(object), true), [handlers]);
  }
  addIndex(name: string, values: (object: DeepReadonly<T>) => readonly string[]): void {
    this.#cache.addIndex(
      name,
      (object) => contain(this.#log, 'indexing', () => values(readOnly(object))) ?? [],
    );
  }
  hasSynced(): boolean {
    return this.#isSynced;
  }
  hasReached(resourceVersion: string): boolean {
    return Number(this.#resourceVersion) >= Number(resourceVersion);
  }
  /** Calls `fn` once the cache has synced, or immediately if it already has. */
  whenSynced(fn: () => void): void {
    if (this.#isSynced) fn();
    else this.#onSynced.push(fn);
  }

  get(key: ObjectKey): DeepReadonly<T> | undefined {
    return this.#cache.get(key) as DeepReadonly<T> | undefined;
  }
  list(): DeepReadonly<T>[] {
    return readOnlyAll(this.#cache.list());
  }
  byNamespace(namespace: string): DeepReadonly<T>[] {
    return readOnlyAll(this.#cache.byNamespace(namespace));
  }
  byIndex(index: string, value: string): DeepReadonly<T>[] {
    return readOnlyAll(this.#cache.byIndex(index, value));
  }
  ownedBy(uid: string): DeepReadonly<T>[] {
    return readOnlyAll(this.#cache.byOwner(uid));
  }

  replace(objects: readonly T[]): void {
    const isFirst = !this.#isSynced;
    const gone = new Set(this.#cache.keys());
    for (const object of objects) {
      gone.delete(objectKey(object));
      Origin.handling(object.metadata.resourceVersion, undefined, () => this.upsert(object, isFirst));
    }
    for (const key of gone) this.#removeKey(key);
    this.#isSynced = true;
    for (const fn of this.#onSynced.splice(0)) fn();
  }

  reached(resourceVersion: string): void {
    this.#resourceVersion = resourceVersion;
  }

  /** Marks an optional resource as synced with an empty cache while the server does not serve it. */
  notServed(): void {
    if (this.#isOptional && !this.#isSynced) this.replace([]);
  }

  upsert(object: T, inInitialList = false): void {
    const known = this.#cache.get(objectKey(object));
    if (known !== undefined && known.metadata.resourceVersion === object.metadata.resourceVersion) return;
    if (known !== undefined && known.metadata.uid !== object.metadata.uid) {
      // The object was deleted and recreated between two watches, so report a deletion and then an addition.
      this.#removeKey(objectKey(object));
      this.upsert(object, inInitialList);
      return;
    }
    shareParts(object, known ?? this.#newest);
    this.#newest = object;
    this.#cache.upsert(object);
    if (known === undefined) this.#notify(object, (one) => one.onAdd?.(readOnly(object), inInitialList));
    else this.#notify(object, (one) => one.onUpdate?.(readOnly(known), readOnly(object)));
  }

  remove(object: T): void {
    const key = objectKey(object);
    if (this.#cache.get(key) === undefined) return;
    this.#cache.delete(key);
    this.#notify(object, (one) => one.onDelete?.(readOnly(object)));
  }

  /** A handler that throws misses this one event. The other handlers still get it. */
  #notify(object: T, call: (handlers: Handlers<T>) => void, all = this.#handlers): void {
    for (const handlers of all) {
      try {
        call(handlers);
      } catch (error) {
        reportInternalError(this.#log, 'event handler', error, { key: objectKey(object) });
      }
    }
  }

  #removeKey(key: ObjectKey): void {
    const last = this.#cache.get(key);
    if (last !== undefined) this.remove(last);
  }
}

function readOnly<T>(object: T): DeepReadonly<T> {
  return object as DeepReadonly<T>;
}

function readOnlyAll<T>(objects: T[]): DeepReadonly<T>[] {
  return objects as DeepReadonly<T>[];
}
