import type { Clock, Timer } from '@kubelab/component-base';
import type { MvccStore } from '../core/mvcc/mvcc-store.ts';

/**
 * The time limit for sweeping in one event loop iteration, so that even a large compaction only delays
 * requests briefly.
 */
const TURN_MS = 2;
/**
 * How long to postpone sweeping while a checkpoint or a hash computation is running `walk()` on the store.
 */
const BUSY_MS = 20;

/** Frees the memory of compacted versions, in small steps between other work. */
export class Sweeper {
  readonly #store: () => MvccStore;
  readonly #clock: Clock;
  #isAwake = false;
  #timer: Timer | undefined;
  #waiters: (() => void)[] = [];

  constructor(store: () => MvccStore, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /** Called when there may be something to sweep. */
  wake(): void {
    if (this.#isAwake) return;
    // Check again, because a snapshot may have replaced the store in the meantime.
    if (!this.#store().isSweepDue) return this.#release();
    this.#isAwake = true;
    setImmediate(() => this.#turn());
  }

  /** Resolves when there is nothing left to sweep. */
  done(): Promise<void> {
    if (!this.#store().isSweepDue) return Promise.resolve();
    this.wake();
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  stop(): void {
    this.#timer?.cancel();
    this.#isAwake = true;
    this.#release();
  }

  #turn(): void {
    const store = this.#store();
    const untilMs = this.#clock.monotonic() + TURN_MS;
    while (store.sweep() && this.#clock.monotonic() < untilMs);
    this.#isAwake = false;
    if (!store.isSweepDue) return this.#release();
    if (store.isWalked) this.#timer = this.#clock.setTimer(BUSY_MS, () => this.wake());
    else this.wake();
  }

  #release(): void {
    for (const resolve of this.#waiters) resolve();
    this.#waiters = [];
  }
}
