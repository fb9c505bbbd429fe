import { Traffic } from '@kubelab/component-base';

/**
 * Decides when the driver runs its next round. Concurrent requests share a round, and so a write, at the end of the current event loop
 * iteration. A single request gets its round within the iteration, so that its response is sent immediately.
 */
export class Rounds {
  readonly #run: () => void;
  readonly #traffic = new Traffic();
  #isAwake = false;
  #isStopped = false;

  constructor(run: () => void) {
    this.#run = run;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Called when there is something to do. */
  wake(): void {
    if (this.#isAwake || this.#isStopped) return;
    this.#isAwake = true;
    if (this.#traffic.isFirstOfFew()) queueMicrotask(this.#awake);
    else setImmediate(this.#awake);
  }

  /** Like `wake`, but without waiting for the end of this turn, because no client is served while the leader changes. */
  runSoon(): void {
    queueMicrotask(this.#runNow);
  }

  stop(): void {
    this.#isStopped = true;
  }

  readonly #awake = (): void => {
    this.#isAwake = false;
    this.#runNow();
  };

  readonly #runNow = (): void => {
    if (this.#isStopped) return;
    this.#run();
  };
}
