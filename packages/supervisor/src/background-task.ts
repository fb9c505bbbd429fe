import type { Surroundings, Timer } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';

export type StopTask = () => unknown;

/**
 * Background tasks start after this delay, so that they do not compete for CPU while the lab's components
 * start.
 */
const DELAY_MS = 1000;

/**
 * A task that runs alongside the lab's components, which are not affected if it fails. Requests to start and
 * stop the task run one at a time.
 */
export class BackgroundTask {
  readonly #surroundings: Pick<Surroundings, 'clock' | 'log'>;
  readonly #failure: string;
  readonly #begin: () => Promise<StopTask | undefined>;
  #running = Promise.resolve<StopTask | undefined>(undefined);
  #timer: Timer | undefined;

  /**
   * `failure` is the message to log if a delayed start fails. `begin` starts the task, and resolves with
   * undefined if the task has nothing to do in this lab yet.
   */
  constructor(
    surroundings: Pick<Surroundings, 'clock' | 'log'>,
    failure: string,
    begin: () => Promise<StopTask | undefined>,
  ) {
    this.#surroundings = surroundings;
    this.#failure = failure;
    this.#begin = begin;
  }

  /** Starts the task unless it is running. */
  async start(): Promise<void> {
    const started = this.#running.then((end) => end ?? this.#begin());
    this.#running = started.catch(harmless('the next line throws the error'));
    await started;
  }

  startLater(): void {
    const { clock, log } = this.#surroundings;
    this.#timer?.cancel();
    this.#timer = clock.setTimer(DELAY_MS, () => {
      this.start().catch((err: unknown) => log.warn(this.#failure, { err }));
    });
  }

  async stop(): Promise<void> {
    this.#timer?.cancel();
    const stopped = this.#running.then((end) => end?.());
    this.#running = stopped.then(() => undefined);
    await stopped;
  }
}
