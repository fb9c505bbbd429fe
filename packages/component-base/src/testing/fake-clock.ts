import { type Clock, sleepOn, type Timer } from '../clock.ts';

/**
 * A clock that only moves when `advance` is called. Timers run in order of their due time, and then in order
 * of creation.
 */
export class FakeClock implements Clock {
  #nowMs: number;
  readonly #startMs: number;
  #timers: { dueMs: number; order: number; fn: () => void }[] = [];
  #order = 0;
  #sleptMs = 0;

  constructor(startMs = Date.UTC(2026, 0, 1)) {
    this.#nowMs = startMs;
    this.#startMs = startMs;
  }
  now(): number {
    return this.#nowMs + this.#sleptMs;
  }
  monotonic(): number {
    return this.#nowMs - this.#startMs;
  }
  setTimer(delayMs: number, fn: () => void): Timer {
    const timer = { dueMs: this.#nowMs + Math.max(0, delayMs), order: this.#order++, fn };
    this.#timers.push(timer);
    return {
      cancel: () => {
        this.#timers = this.#timers.filter((other) => other !== timer);
      },
    };
  }
  sleep(delayMs: number, signal?: AbortSignal): Promise<void> {
    return sleepOn(this, delayMs, signal);
  }
  get pendingTimers(): number {
    return this.#timers.length;
  }
  /** Moves only the wall clock, as when the machine sleeps. */
  suspend(ms: number): void {
    this.#sleptMs += ms;
  }
  /** Advances the time and runs the timers that are due, letting promises settle after each one. */
  async advance(ms: number): Promise<void> {
    const untilMs = this.#nowMs + ms;
    for (;;) {
      await settle();
      const next = this.#timers.toSorted((a, b) => a.dueMs - b.dueMs || a.order - b.order)[0];
      if (next === undefined || next.dueMs > untilMs) break;
      this.#timers = this.#timers.filter((other) => other !== next);
      this.#nowMs = Math.max(this.#nowMs, next.dueMs);
      next.fn();
    }
    this.#nowMs = untilMs;
    await settle();
  }
}

/** Runs all pending promise callbacks. */
export function settle(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
