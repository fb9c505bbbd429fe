import { describeVersion, nextAfter, type Received, type SeenEvent } from '../clients/received.ts';
import type { Change, Revisions } from './revisions.ts';
import { require } from './violation.ts';

export interface WatchCheckOptions {
  readonly name: string;
  readonly start: string;
  /** The end of the key range, or `undefined` for a single-key watch. */
  readonly end: string | undefined;
  readonly hasPrevKv: boolean;
  /** The kind of event that the watch filters out. By default, nothing is filtered. */
  readonly without?: 'puts' | 'deletions' | undefined;
  /** The first revision to watch. 0 means that the watch starts at the revision at which it is created. */
  readonly next: number;
  readonly revisions: Revisions;
  /** The largest revision for which a compaction was requested. */
  readonly compactedMax: () => number;
}

/**
 * Checks one watch against the store's history, across all the streams that it has used. Each response must
 * contain exactly the changes to the watched range since the previous response. This one comparison covers
 * all watch guarantees: ordered, unique, atomic, reliable, resumable, filtered, bookmarks, versions and
 * previous values.
 */
export class WatchCheck {
  readonly #options: WatchCheckOptions;
  #next: number;
  eventCount = 0;

  constructor(options: WatchCheckOptions) {
    this.#options = options;
    this.#next = options.next;
  }

  /**
   * The next revision that the watch expects. It has received all earlier events. The value is 0 if the watch
   * was never created.
   */
  get next(): number {
    return this.#next;
  }

  /** Whether the watch has received the whole history. */
  isCurrent(): boolean {
    return this.#next > 0 && this.#changes(this.#options.revisions.last).length === 0;
  }

  /** Returns the changes up to revision `upTo` that the watch has not received yet. */
  #changes(upTo: number): Change[] {
    const { revisions, start, end, without } = this.#options;
    return revisions
      .changes(start, end, this.#next, upTo)
      .filter(({ value }) => without !== (value === undefined ? 'deletions' : 'puts'));
  }

  /** Throws `Violation`. */
  take(received: Received): void {
    const { name } = this.#options;
    const { type, compactRevision } = received;
    require(type !== 'cancelled', 'watch-cancel', () =>
      `${name} was cancelled at ${this.#next} without a reason`);
    require(type !== 'compacted' || compactRevision > this.#next, 'watch-cancel', () =>
      `${name} was cancelled at ${this.#next} because of compaction ${compactRevision}`);
    if (type === 'events' || type === 'progress') this.#compare(received);
    this.#next = nextAfter(this.#next, received);
  }

  #compare({ type, revision, events }: Received): void {
    const { name } = this.#options;
    const upTo = type === 'progress' ? revision : (events.at(-1)?.revision ?? 0);
    const expected = this.#changes(upTo);
    const [reported, real] = [events.map(describeVersion), expected.map(describeVersion)];
    require(reported.join() === real.join(), 'watch', () =>
      `${name} at ${this.#next} was told ${type} up to ${upTo}: [${reported.join(', ')}], expected [${real.join(', ')}]`);
    for (const [i, event] of events.entries()) this.#comparePrevious(event, expected[i]);
    this.eventCount += events.length;
  }

  #comparePrevious(event: SeenEvent, change: Change | undefined): void {
    const { name, hasPrevKv, compactedMax } = this.#options;
    if (!hasPrevKv) return;
    const expected = change?.previous === undefined ? undefined : describeVersion(change.previous);
    const reported = event.previous;
    // The previous value may be missing if it was compacted.
    if (reported === undefined && event.revision <= compactedMax()) return;
    require(reported === expected, 'watch-previous', () =>
      `${name} was told that ${event.key} before ${event.revision} was ${reported}, it was ${expected}`);
  }
}
