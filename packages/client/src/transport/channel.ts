/** The iteration fails if a slow reader lets more than this many items accumulate. */
const ITEMS_MAX = 100_000;

/** Converts callbacks to an async iterable with one reader. `push` never waits, and order is kept. */
export class Channel<T> implements AsyncIterable<T> {
  #items: T[] = [];
  #isEnded = false;
  #error: Error | undefined;
  #wake: (() => void) | undefined;

  push(item: T): void {
    if (this.#isEnded) return;
    if (this.#items.length >= ITEMS_MAX) return this.end(new Error('reader too slow'));
    this.#items.push(item);
    this.#wake?.();
  }
  /**
   * Closes the channel. The reader receives the items that were already pushed, and then the iteration ends
   * or throws `error`.
   */
  end(error?: Error): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#error = error;
    this.#wake?.();
  }
  async *[Symbol.asyncIterator](): AsyncGenerator<T> {
    for (;;) {
      const batch = this.#items;
      this.#items = [];
      yield* batch;
      if (this.#items.length > 0) continue;
      if (this.#isEnded) {
        if (this.#error !== undefined) throw this.#error;
        return;
      }
      await new Promise<void>((resolve) => (this.#wake = resolve));
      this.#wake = undefined;
    }
  }
}
