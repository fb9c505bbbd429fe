import type { ResourceCache } from './resource-cache.ts';

export const REGISTRY = '/registry/';

interface Prefix {
  readonly prefix: string;
  readonly cache: ResourceCache;
}

/** Finds the cache for a store key: `/registry/pods/default/web` → pods, `default/web`. */
export class KeyMap {
  /**
   * Keyed by the first segment after `/registry/`. `services` has two prefixes (`services/specs/`,
   * `services/endpoints/`).
   */
  readonly #bySegment = new Map<string, Prefix[]>();

  add(prefix: string, cache: ResourceCache): void {
    const segment = firstSegment(prefix);
    const list = this.#bySegment.get(segment) ?? [];
    list.push({ prefix, cache });
    list.sort((a, b) => b.prefix.length - a.prefix.length);
    this.#bySegment.set(segment, list);
  }

  remove(prefix: string): ResourceCache | undefined {
    const list = this.#bySegment.get(firstSegment(prefix)) ?? [];
    const at = list.findIndex((known) => known.prefix === prefix);
    return at < 0 ? undefined : list.splice(at, 1)[0]?.cache;
  }

  find(storeKey: string): { readonly cache: ResourceCache; readonly key: string } | undefined {
    for (const { prefix, cache } of this.#bySegment.get(firstSegment(storeKey)) ?? []) {
      if (storeKey.startsWith(prefix)) return { cache, key: storeKey.slice(prefix.length) };
    }
    return undefined;
  }
}

function firstSegment(storeKey: string): string {
  const end = storeKey.indexOf('/', REGISTRY.length);
  return end < 0 ? storeKey.slice(REGISTRY.length) : storeKey.slice(REGISTRY.length, end);
}
