/** The Map is replaced once the number of entries added to it reaches its current size plus this value. */
const ADDED_MIN = 64;

/**
 * A Map for short-lived entries, thousands of which come and go.
 *
 * When V8 rehashes a Map that is full of deleted entries, the old table keeps a pointer to the new one. Once one old table has reached the
 * old generation, all later ones count as alive until the next full collection, and so does everything that they refer to: most of 100 000
 * requests, 50 MB. To prevent this, the Map is periodically replaced by a new one that no old table points to.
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
