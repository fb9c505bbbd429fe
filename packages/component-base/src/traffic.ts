/**
 * Detects whether requests arrive one at a time. If they do, there is no point in waiting to batch them
 * within an event loop iteration.
 */
export class Traffic {
  #count = 0;
  /** The number of requests in the most recent event loop iteration that had at least one request. */
  #lastCount = 0;

  /**
   * Counts a request. Returns true if it is the first request in this event loop iteration, and the last
   * iteration with requests had only one.
   */
  isFirstOfFew(): boolean {
    if (this.#count++ > 0) return false;
    setImmediate(() => {
      this.#lastCount = this.#count;
      this.#count = 0;
    });
    return this.#lastCount <= 1;
  }
}
