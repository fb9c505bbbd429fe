import type { CacheEntry } from './entry.ts';

/**
 * One change to an object. `entry` is the state after the change; for a deletion it is the last state, with
 * the deletion's revision.
 */
export interface CacheEvent {
  readonly type: 'put' | 'delete';
  readonly revision: number;
  readonly entry: CacheEntry;
  readonly previous: CacheEntry | undefined;
  /** The object's index values before and after the change. */
  readonly topics?: readonly string[];
  /** Time of arrival in monotonic ms. */
  readonly atMs: number;
}

const EVENTS_MAX = 4096;
/**
 * The age limit for events. Older events are dropped while the history has more than `EVENTS_MIN` events.
 * Newer ones are only dropped if it exceeds `EVENTS_MAX`.
 */
export const KEEP_MS = 5 * 60_000;
export const EVENTS_MIN = 64;

/** The recent changes to one resource. They allow a watch to start from an earlier resourceVersion. */
export class History {
  #events: CacheEvent[] = [];
  /** The index of the first valid event. It avoids shifting the array each time an event is dropped. */
  #first = 0;
  #floor: number;

  /**
   * `floor` is the oldest revision from which a watch can start. The history contains every change after that
   * revision.
   */
  constructor(floor: number) {
    this.#floor = floor;
  }

  get floor(): number {
    return this.#floor;
  }

  get length(): number {
    return this.#events.length - this.#first;
  }

  push(event: CacheEvent): void {
    this.#events.push(event);
    this.trim(event.atMs);
  }

  /** Drops events that exceed the count or age limit. */
  trim(nowMs: number): void {
    while (this.length > EVENTS_MAX) this.#drop();
    while (this.length > EVENTS_MIN && nowMs - (this.#events[this.#first]?.atMs ?? 0) > KEEP_MS) this.#drop();
    if (this.#first > 1024 || this.#first > this.length * 2) {
      this.#events = this.#events.slice(this.#first);
      this.#first = 0;
    }
  }

  // #region history
  /** Returns all changes after `revision`, oldest first, or undefined if some have been dropped. */
  since(revision: number): readonly CacheEvent[] | undefined {
    if (revision < this.#floor) return undefined;
    let low = this.#first;
    let high = this.#events.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#events[middle]?.revision ?? 0) > revision) high = middle;
      else low = middle + 1;
    }
    return this.#events.slice(low);
  }
  // #endregion

  #drop(): void {
    const dropped = this.#events[this.#first++];
    if (dropped !== undefined) this.#floor = dropped.revision;
  }
}
