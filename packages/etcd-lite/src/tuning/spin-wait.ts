import { AdaptiveWait } from '@kubelab/component-base';

/** A client that sends its next request as soon as it has an answer does so within this time. */
const TURNAROUND_MS = 0.2;
/** Requests that follow each other within this time may come from such a client. */
const CYCLE_MS = 2;

/**
 * Keeps the event loop turning for a moment after an answer, because the next request of a lone client is about to come.
 *
 * The benefit: the request is read at once, while a sleeping process would be woken late and start with cold caches. The cost: a little CPU
 * time. If the wait was often in vain, it is tried less often. To turn this off, leave out `spinWait` in `../member.ts`.
 */
export class SpinWait {
  readonly #adaptiveWait = new AdaptiveWait(TURNAROUND_MS);
  #servedAtMs = Number.NEGATIVE_INFINITY;
  #isSpinning = false;

  /** To be called when a lone request has been carried out and its answer is about to leave. */
  served(): void {
    const nowMs = performance.now();
    const isFrequent = nowMs - this.#servedAtMs < CYCLE_MS;
    this.#servedAtMs = nowMs;
    if (this.#isSpinning || !isFrequent || !this.#adaptiveWait.mayBlock()) return;
    this.#isSpinning = true;
    setImmediate(this.#spin);
  }

  /** To be called when there is something to do, for example because a request has arrived. */
  ended(): void {
    if (!this.#isSpinning) return;
    this.#isSpinning = false;
    this.#adaptiveWait.took(performance.now() - this.#servedAtMs);
  }

  /** With `setImmediate`, the event loop checks the sockets in each turn without waiting for them. */
  readonly #spin = (): void => {
    if (!this.#isSpinning) return;
    if (performance.now() - this.#servedAtMs > TURNAROUND_MS) this.ended();
    else setImmediate(this.#spin);
  };
}
