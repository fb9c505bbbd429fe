import { type Clock, setWallTimer, type Timer } from '@kubelab/component-base';

/**
 * The backoff for retrying failed work. Retries use a timer, because a failure can resolve itself without any
 * event that would wake the pod worker.
 */
const RETRY_MS_MIN = 500;
const RETRY_MS_MAX = 10_000;

/** Decides when a pod is processed again, and delays retries of failed work. */
export class Waker {
  readonly #clock: Clock;
  readonly #kick: () => void;
  #timer: { readonly atMs: number; readonly timer: Timer } | undefined;
  readonly #notBeforeMs = new Map<string, number>();
  readonly #delaysMs = new Map<string, number>();
  #isStopped = false;

  constructor(clock: Clock, kick: () => void) {
    this.#clock = clock;
    this.#kick = kick;
  }

  /**
   * Wakes the worker after this delay, including time for which the machine sleeps. The earliest request
   * wins.
   */
  after(delayMs: number): void {
    if (this.#isStopped) return;
    const atMs = this.#clock.monotonic() + delayMs;
    if (this.#timer !== undefined) {
      if (this.#timer.atMs <= atMs) return;
      this.#timer.timer.cancel();
    }
    const timer = setWallTimer(this.#clock, delayMs, () => {
      this.#timer = undefined;
      this.#kick();
    });
    this.#timer = { atMs, timer };
  }

  /**
   * Records that `what` has failed. It is not retried before the delay is over, even if the worker wakes
   * earlier.
   */
  retryAfter(what: string, delayMs: number): void {
    this.#notBeforeMs.set(what, this.#clock.monotonic() + delayMs);
    this.after(delayMs);
  }

  /** Like `retryAfter`, but with a delay that doubles with each failure. */
  failed(what: string): void {
    const delayMs = Math.min((this.#delaysMs.get(what) ?? RETRY_MS_MIN / 2) * 2, RETRY_MS_MAX);
    this.#delaysMs.set(what, delayMs);
    this.retryAfter(what, delayMs);
  }

  succeeded(what: string): void {
    this.#delaysMs.delete(what);
    this.#notBeforeMs.delete(what);
  }

  isTooEarly(what: string): boolean {
    const leftMs = (this.#notBeforeMs.get(what) ?? 0) - this.#clock.monotonic();
    if (leftMs <= 0) return false;
    this.after(leftMs);
    return true;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.timer.cancel();
  }
}
