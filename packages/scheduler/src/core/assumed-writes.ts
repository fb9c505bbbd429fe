/**
 * Writes to volumes and claims that the watch has not reported yet, so that the next pod does not choose the
 * same volume. An entry is keyed by the cached object, so it expires when the watch replaces that object.
 */
export class AssumedWrites {
  readonly #written = new WeakMap<object, object>();

  /** Returns the cached object, with the assumed write if there is one. */
  over<T extends object | undefined>(cached: T): T {
    return (cached && (this.#written.get(cached) as T)) ?? cached;
  }

  /** Assumes that `write` turns `cached` into `changed`, unless it fails. */
  async assume<T extends object>(cached: T, changed: T, write: Promise<unknown>): Promise<void> {
    this.#written.set(cached, changed);
    try {
      await write;
    } catch (error) {
      this.#written.delete(cached);
      throw error;
    }
  }
}
