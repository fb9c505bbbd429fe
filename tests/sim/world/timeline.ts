import { type Clock, sleepOn, type Timer } from '@kubelab/component-base';

/**
 * The lifetime of a simulated process, from start to exit. Everything that the process owns is discarded when
 * it exits.
 */
export interface ProcessRun {
  readonly node: string;
  isAlive: boolean;
  /** The process is paused until this time, and events that become due in the meantime have to wait. */
  pausedUntilMs: number;
}

export interface Happening {
  /** The name of the event in the trace: `tick`, `deliver`, `sync`, … */
  readonly event: string;
  readonly note: string;
  readonly node: string;
}

interface Scheduled extends Omit<Happening, 'node'> {
  readonly order: number;
  dueMs: number;
  /**
   * A function that is called when the event is due, and returns the `ProcessRun` that the event belongs to.
   * Undefined if the event belongs to no process.
   */
  readonly owner: (() => ProcessRun | undefined) | undefined;
  readonly fn: () => void;
}

/** The real `setImmediate`, which lets pending promises settle between two events. */
const { setImmediate: realSetImmediate } = globalThis;

/**
 * The event queue of the simulation. Events run in order of due time, and events with the same due time run
 * in the order in which they were scheduled. Pending promises settle before the next event runs, so the order
 * of execution depends only on the seed.
 */
export class Timeline {
  #nowMs = 0;
  #order = 0;
  /** Sorted, with the next event at the end. */
  readonly #queue: Scheduled[] = [];
  /** The simulated process run whose code is currently executing. */
  current: ProcessRun | undefined;

  get nowMs(): number {
    return this.#nowMs;
  }

  /**
   * Schedules `fn` to run after `delayMs`. `owner` is the simulated process that the event belongs to. If
   * that process has exited by then, the event is dropped.
   */
  at(
    delayMs: number,
    owner: ProcessRun | (() => ProcessRun | undefined) | undefined,
    { event, note = '' }: { readonly event: string; readonly note?: string },
    fn: () => void,
  ): Timer {
    const find = owner === undefined || typeof owner === 'function' ? owner : () => owner;
    const scheduled = {
      order: this.#order++,
      dueMs: this.#nowMs + Math.max(0, delayMs),
      owner: find,
      event,
      note,
      fn,
    };
    this.#insert(scheduled);
    return {
      cancel: () => {
        const at = this.#queue.lastIndexOf(scheduled);
        if (at >= 0) this.#queue.splice(at, 1);
      },
    };
  }

  /**
   * Executes the next event. Returns undefined if no event is left, or if the event's process has exited or
   * is paused.
   */
  async next(): Promise<Happening | undefined> {
    const happening = this.#execute();
    if (happening === undefined) return undefined;
    await new Promise<void>((resolve) => void realSetImmediate(resolve));
    this.current = undefined;
    return happening;
  }

  /**
   * Executes events until `isDone` returns true. This is faster than `next`, because many events share one
   * iteration of the event loop. Node.js still settles promises between two immediates.
   */
  async runUntil(isDone: () => boolean, onError: (error: unknown) => void): Promise<void> {
    const step = () => {
      try {
        if (!isDone()) this.#execute();
      } catch (error) {
        onError(error);
      }
    };
    while (!isDone()) {
      for (let count = 0; count < EVENTS_PER_ITERATION; count++) realSetImmediate(step);
      await new Promise<void>((resolve) => void realSetImmediate(resolve));
    }
  }

  #execute(): Happening | undefined {
    const scheduled = this.#queue.pop();
    if (scheduled === undefined) return undefined;
    this.#nowMs = Math.max(this.#nowMs, scheduled.dueMs);
    const run = scheduled.owner?.();
    if (scheduled.owner !== undefined && run?.isAlive !== true) return undefined;
    if (run !== undefined && run.pausedUntilMs > this.#nowMs) {
      scheduled.dueMs = run.pausedUntilMs;
      this.#insert(scheduled);
      return undefined;
    }
    this.current = run;
    scheduled.fn();
    return { event: scheduled.event, note: scheduled.note, node: run?.node ?? '' };
  }

  /**
   * Returns the simulated clock for one run of a process. `skewMs` is the offset of its wall clock from the
   * simulation's time.
   */
  clockOf(run: ProcessRun, skewMs: number): Clock {
    const setTimer: Clock['setTimer'] = (delayMs, fn) => this.at(delayMs, run, { event: 'timer' }, fn);
    return {
      now: () => Math.floor(EPOCH_MS + skewMs + this.#nowMs),
      monotonic: () => this.#nowMs,
      setTimer,
      sleep: (delayMs, signal) => sleepOn({ setTimer }, delayMs, signal),
    };
  }

  #insert(scheduled: Scheduled): void {
    let low = 0;
    let high = this.#queue.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isLater(this.#queue[middle], scheduled)) low = middle + 1;
      else high = middle;
    }
    this.#queue.splice(low, 0, scheduled);
  }
}

const EVENTS_PER_ITERATION = 256;
const EPOCH_MS = Date.UTC(2026, 0, 1);

function isLater(a: Scheduled | undefined, b: Scheduled): boolean {
  if (a === undefined) return false;
  return a.dueMs > b.dueMs || (a.dueMs === b.dueMs && a.order > b.order);
}
