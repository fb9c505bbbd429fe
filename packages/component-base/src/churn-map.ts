/**
 * The internal Map is replaced with a copy once the number of `set` calls since the last copy exceeds the
 * Map's size plus this margin.
 */
const ADDED_MIN = 64;

/**
 * A Map for thousands of short-lived entries. It periodically replaces its internal Map with a copy, so that
 * V8 can free deleted entries sooner.
 *
 * When V8 rehashes a Map, the old hash table keeps a pointer to the new one. Once one table in this chain
 * reaches the old generation, all later tables and their entries stay alive until the next full garbage
 * collection. That can retain most of 100 000 requests, or 50 MB. No old table points to the copy, which
 * breaks the chain.
 */
export class ChurnMap<K, V> {
  #map = new Map<K, V>();
  #added = 0;

  get size(): number {
    return this.#map.size;
  }

  get(key: K): V | undefined {
    return this.#map.get(key);
  }

  /** Adds or updates an entry. An iteration that is in progress may miss the new entry. */
  set(key: K, value: V): this {
    if (++this.#added > ADDED_MIN + this.#map.size) {
      this.#map = new Map(this.#map);
      this.#added = 0;
    }
    this.#map.set(key, value);
    return this;
  }

  delete(key: K): boolean {
    return this.#map.delete(key);
  }

  clear(): void {
    this.#map.clear();
  }

  /** Returns the values in insertion order. */
  values(): MapIterator<V> {
    return this.#map.values();
  }

  forEach(visit: (value: V, key: K) => void): void {
    this.#map.forEach(visit);
  }
}
