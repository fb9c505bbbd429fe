import type { KubeObject, ResourceType } from '@kubelab/api';
import { findResource, type ServedResource } from '@kubelab/api/server';
import { must, oncePer } from '@kubelab/component-base';
import type { ResourceCache } from '../cache/resource-cache.ts';
import type { Objects } from './objects.ts';

/**
 * Reads objects from the cache for the server's own use: admission, authorizers and allocators. Use `fresh`
 * where stale data could wrongly reject a request.
 */
export class Lookup {
  readonly #objects: Objects;

  constructor(objects: Objects) {
    this.#objects = objects;
  }

  cache(type: BuiltIn | ServedResource): ResourceCache {
    // Custom resources are not in the scheme, so for them the caller must pass the ServedResource.
    return this.#objects.of('storagePrefix' in type ? type : served(type));
  }

  /** Returns the cached object, which must not be modified, or undefined if it is not in the cache. */
  get<T extends KubeObject>(type: ResourceType<T>, key: string): T | undefined {
    // The cast is safe, because a resource's cache only holds objects of that resource's type.
    return this.cache(type).get(key)?.object as T | undefined;
  }

  list<T extends KubeObject>(type: ResourceType<T>, namespace = ''): T[] {
    const prefix = namespace === '' ? '' : `${namespace}/`;
    return this.cache(type)
      .list(prefix)
      .map((entry) => entry.object as T);
  }

  /**
   * Like `get`, but if the object is missing or fails `isGood`, waits for the cache to catch up with etcd and
   * checks again.
   */
  async fresh<T extends KubeObject>(
    type: ResourceType<T>,
    key: string,
    isGood: (object: T) => boolean = () => true,
  ): Promise<T | undefined> {
    const known = this.get(type, key);
    if (known !== undefined && isGood(known)) return known;
    await this.#objects.upToDate();
    const found = this.get(type, key);
    return found !== undefined && isGood(found) ? found : undefined;
  }
}

type BuiltIn = Pick<ResourceType, 'group' | 'version' | 'resource'>;

/**
 * Returns the ServedResource for a built-in type. The result is memoized, because admission looks it up many
 * times per request.
 */
export const served = oncePer(
  (type: BuiltIn): ServedResource =>
    must(findResource(type.group, type.version, type.resource), type.resource),
);
