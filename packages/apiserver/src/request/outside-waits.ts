/**
 * Frees a request's seat while it waits for another program, such as a webhook. Seats are sized for the CPU,
 * and that program may need one itself before it can answer.
 * Invariants
 *   WAIT-1  a request holds no seat while it waits for another program, or for a request that does
 *   WAIT-2  a request that may not wait gets 429 and changes nothing, whatever a failure policy says
 *   WAIT-3  for each request that waits, every other flow may queue one more request
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { ApiError } from '@kubelab/api';

/** What flow control does for one request. */
export interface WaitHooks {
  /** Counts the request as one that waits, until the returned function is called. Throws 429 at the limit. */
  reserve(): () => void;
  /** Called when the request starts to wait, and when it continues. */
  onWaiting?(isWaiting: boolean): void;
}

/** The waits of the request whose code is running. */
const running = new AsyncLocalStorage<OutsideWaits>();

/**
 * Runs `wait` without the current request's seat. If too many requests are waiting, it throws 429 instead, so
 * call it outside the code that handles the other program's failures.
 */
export function waitOutside<T>(wait: () => Promise<T>): Promise<T> {
  return running.getStore()?.wait(wait) ?? wait();
}

/** Throws the current request's 429 again, in case a failure policy has ignored it. */
export function throwIfNotAllowedToWait(): void {
  running.getStore()?.throwIfRejected();
}

export class OutsideWaits {
  readonly #hooks: WaitHooks;
  /**
   * The reservation lasts until the request ends, so that a request is never rejected after it has written.
   */
  #release: (() => void) | undefined;
  #rejection: ApiError | undefined;
  #count = 0;
  #hasEnded = false;

  constructor(hooks: WaitHooks) {
    this.#hooks = hooks;
  }

  /** Runs the request's code. Call it only once. */
  async run<T>(serve: () => Promise<T>): Promise<T> {
    try {
      return await running.run(this, serve);
    } catch (error) {
      throw this.#rejection ?? error;
    } finally {
      this.#hasEnded = true;
      // A request that has timed out may still be waiting, and counts until that wait ends.
      if (this.#count === 0) this.#release?.();
    }
  }

  async wait<T>(wait: () => Promise<T>): Promise<T> {
    if (this.#hasEnded) return wait();
    this.#reserve();

    if (this.#count++ === 0) this.#hooks.onWaiting?.(true);
    try {
      return await wait();
    } finally {
      if (--this.#count === 0) {
        if (this.#hasEnded) this.#release?.();
        else this.#hooks.onWaiting?.(false);
      }
    }
  }

  throwIfRejected(): void {
    if (this.#rejection !== undefined) throw this.#rejection;
  }

  #reserve(): void {
    this.throwIfRejected();
    try {
      this.#release ??= this.#hooks.reserve();
    } catch (error) {
      this.#rejection = error as ApiError;
      throw error;
    }
  }
}
