import { waitOutside } from '../request/outside-waits.ts';

/** One write's place in an object's queue. Disposing of it lets the next write continue. */
export interface Turn extends Disposable {
  /**
   * Joins the queue, unless it already has, and waits for the writes ahead. Returns true if there were any.
   */
  take(): Promise<boolean>;
}

/**
 * Lines up the writes that have had a conflict on the same object. If they all retried at once, only one
 * would succeed in each round, and the work would grow with the square of their number.
 */
export class RetryQueues {
  /** For each object, a promise that resolves when the last write in its queue has finished. */
  readonly #last = new Map<string, Promise<void>>();

  turnFor(key: string): Turn {
    let own: PromiseWithResolvers<void> | undefined;
    return {
      take: async () => {
        if (own !== undefined) return false;
        const ahead = this.#last.get(key);
        const join = async () => {
          own = Promise.withResolvers();
          this.#last.set(key, own.promise);
          await ahead;
        };
        // The writes ahead run admission again, so they may be waiting for a webhook.
        await (ahead === undefined ? join() : waitOutside(join));
        return ahead !== undefined;
      },
      [Symbol.dispose]: () => {
        if (own === undefined) return;
        if (this.#last.get(key) === own.promise) this.#last.delete(key);
        own.resolve();
      },
    };
  }
}
