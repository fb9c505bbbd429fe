/**
 * One client's watch. The watch cache calls `offer` for each change, and the connection reads the queued
 * events with `take`, at its own pace. A client that falls too far behind is disconnected, so it cannot delay
 * the others. It then resumes from its last `resourceVersion`.
 *
 * `Change.seenBy` applies the watch's selectors. An object that starts to match is reported as ADDED, and one
 * that stops matching as DELETED.
 *
 * In Kubernetes: `cacheWatcher` and `convertToWatchEvent` in
 * staging/src/k8s.io/apiserver/pkg/storage/cacher/cache_watcher.go.
 */
import type { ApiError, Status } from '@kubelab/api';
import type { CacheEntry, WatchEventType } from './entry.ts';
import type { CacheEvent } from './history.ts';

/** An event for one watch: a change as seen through that watch's selectors, or a bookmark. */
export type OutEvent =
  | { readonly type: WatchEventType; readonly entry: CacheEntry; readonly previous?: CacheEntry }
  | { readonly type: 'BOOKMARK'; readonly revision: number; readonly initialEventsEnd: boolean }
  | { readonly type: 'ERROR'; readonly status: Status };

export type WatchEnd = 'too-slow' | 'expired' | 'stopped';

/** The source from which a listener reads the events of a watch. */
export interface EventSource {
  /** Why the watch ended, or undefined while it is open. */
  readonly ended: WatchEnd | undefined;
  /** Returns the next events; empty if there are none yet. */
  take(): OutEvent[];
  /** Resolves when there are events or the watch has ended. */
  wait(): Promise<void>;
  close(why: WatchEnd): void;
}

/** A watch that cannot begin at the requested revision: it sends one ERROR event and ends. */
export class RefusedWatch implements EventSource {
  readonly ended = 'expired';
  readonly #events: OutEvent[];

  constructor(error: ApiError) {
    this.#events = [{ type: 'ERROR', status: error.status }];
  }

  take(): OutEvent[] {
    return this.#events.splice(0);
  }

  wait(): Promise<void> {
    return Promise.resolve();
  }

  close(): void {}
}

export interface WatchFilter {
  /**
   * A namespace's key prefix such as `default/`, or an empty string. It is checked before the selectors,
   * because that is cheaper.
   */
  readonly keyPrefix: string;
  /** The complete key, if the watch is for one object. */
  readonly key?: string | undefined;
  /**
   * Set if the watch selects a single value of an index, such as one `spec.nodeName`. The cache uses the
   * index to skip all other objects.
   */
  readonly indexed?: { readonly index: string; readonly value: string } | undefined;
  /** A label that every selected object has, as `key=value`. The cache skips changes of other objects. */
  readonly label?: string | undefined;
  matches(entry: CacheEntry): boolean;
}

/**
 * The maximum number of events that are buffered for a slow reader. If it is exceeded, the watch is closed,
 * and the client resumes from its last resourceVersion.
 */
export const WATCH_BUFFER_EVENTS_MAX = 2000;
const BATCH_EVENTS_MAX = 500;

/**
 * An open watch. The cache queues events, and the listener reads them in batches at its own pace. Changes up
 * to `#after` are ignored, because they are already part of the watch's initial state.
 */
export class Watcher implements EventSource {
  readonly wantsBookmarks: boolean;
  readonly #filter: WatchFilter;
  readonly #onClose: (watcher: Watcher) => void;
  #after: number;
  /** Existing objects that are still to be sent as ADDED. */
  #initial: readonly CacheEntry[];
  #initialAt = 0;
  #queue: OutEvent[] = [];
  #wake: (() => void) | undefined;
  #ended: WatchEnd | undefined;

  constructor(options: {
    readonly filter: WatchFilter;
    readonly afterRevision: number;
    readonly initial: readonly CacheEntry[];
    readonly wantsBookmarks: boolean;
    /**
     * If set, a bookmark with this revision is sent after the initial objects, to mark the end of the initial
     * events.
     */
    readonly initialEventsEndAt?: number | undefined;
    readonly onClose: (watcher: Watcher) => void;
  }) {
    this.#filter = options.filter;
    this.#after = options.afterRevision;
    this.#initial = options.initial;
    this.wantsBookmarks = options.wantsBookmarks;
    this.#onClose = options.onClose;
    if (options.initialEventsEndAt !== undefined) {
      this.#queue.push({ type: 'BOOKMARK', revision: options.initialEventsEndAt, initialEventsEnd: true });
    }
  }

  get ended(): WatchEnd | undefined {
    return this.#ended;
  }

  /** Queues an event if the change matches the watch's filter. Changes must be passed in revision order. */
  offer(event: Change): void {
    if (this.#ended !== undefined || event.revision <= this.#after) return;
    const { key, keyPrefix } = this.#filter;
    if (key !== undefined ? event.entry.key !== key : !event.entry.key.startsWith(keyPrefix)) return;
    const seen = event.seenBy(this.#filter);
    if (seen !== undefined) this.#push(seen);
  }

  bookmark(revision: number): void {
    if (this.#ended !== undefined || !this.wantsBookmarks || revision < this.#after) return;
    // Only send a bookmark if no events are queued, because the client assumes that it has seen everything up
    // to the bookmark's version.
    if (this.#queue.length > 0 || this.#initial.length > 0) return;
    this.#push({ type: 'BOOKMARK', revision, initialEventsEnd: false });
  }

  take(): OutEvent[] {
    if (this.#initialAt < this.#initial.length) {
      const entries = this.#initial.slice(this.#initialAt, this.#initialAt + BATCH_EVENTS_MAX);
      this.#initialAt += entries.length;
      if (this.#initialAt === this.#initial.length) {
        this.#initial = [];
        this.#initialAt = 0;
      }
      return entries.map((entry) => ({ type: 'ADDED', entry }));
    }
    const batch = this.#queue;
    this.#queue = [];
    return batch;
  }

  wait(): Promise<void> {
    if (this.#queue.length > 0 || this.#initial.length > 0 || this.#ended !== undefined)
      return Promise.resolve();
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  close(why: WatchEnd): void {
    if (this.#ended !== undefined) return;
    this.#ended = why;
    if (why === 'too-slow') this.#queue = [];
    this.#onClose(this);
    this.#wakeUp();
  }

  #push(event: OutEvent): void {
    if (this.#queue.length >= WATCH_BUFFER_EVENTS_MAX) {
      this.close('too-slow');
      return;
    }
    this.#queue.push(event);
    this.#wakeUp();
  }

  #wakeUp(): void {
    const wake = this.#wake;
    this.#wake = undefined;
    wake?.();
  }
}

/**
 * One change to an object, as it is dispatched to watches. All watches that see the change as the same event
 * type share one event object, so it is encoded only once.
 */
export class Change {
  readonly revision: number;
  readonly entry: CacheEntry;
  readonly #previous: CacheEntry | undefined;
  readonly #isDeletion: boolean;
  #added: OutEvent | undefined;
  #modified: OutEvent | undefined;
  #deleted: OutEvent | undefined;

  constructor({ type, revision, entry, previous }: Omit<CacheEvent, 'atMs'>) {
    this.revision = revision;
    this.entry = entry;
    this.#previous = previous;
    this.#isDeletion = type === 'delete';
  }

  /**
   * Returns the event that a watch with this filter receives, if any. If the object starts matching the
   * filter, the event is ADDED. If it stops matching, the event is DELETED and contains the last state that
   * matched.
   */
  seenBy(filter: Pick<WatchFilter, 'matches'>): OutEvent | undefined {
    const { entry, revision } = this;
    const previous = this.#previous;
    const matched = previous !== undefined && filter.matches(previous);
    const matches = !this.#isDeletion && filter.matches(entry);
    if (!matched) return matches ? (this.#added ??= { type: 'ADDED', entry }) : undefined;
    if (matches) return (this.#modified ??= { type: 'MODIFIED', entry, previous });
    this.#deleted ??= {
      type: 'DELETED',
      entry: this.#isDeletion ? entry : previous.atRevision(revision, 'DELETED'),
    };
    return this.#deleted;
  }
}
