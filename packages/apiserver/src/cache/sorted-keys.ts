/**
 * Keeps keys sorted, so that the keys of a namespace are contiguous and paginated lists have a stable order.
 */
export class SortedKeys {
  #keys: string[] = [];

  add(key: string): void {
    this.#keys.splice(this.lowerBound(key), 0, key);
  }

  delete(key: string): void {
    const at = this.lowerBound(key);
    if (this.#keys[at] === key) this.#keys.splice(at, 1);
  }

  /** Replaces the contents with `keys`, which need not be sorted. */
  reset(keys: Iterable<string>): void {
    this.#keys = [...keys].toSorted((a, b) => (a < b ? -1 : 1));
  }

  /** Returns the keys that start with `prefix`, except those before `start`. */
  withPrefix(prefix: string, start = prefix): readonly string[] {
    if (start === '') return this.#keys;
    const from = this.lowerBound(start);
    const to = this.lowerBound(`${prefix}\u{10ffff}`);
    return this.#keys.slice(from, to);
  }

  /** Returns the index of the first key that is not less than `key`. */
  lowerBound(key: string): number {
    let low = 0;
    let high = this.#keys.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#keys[middle] ?? '') < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
