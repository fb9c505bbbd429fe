import type { KubeObject } from '@kubelab/api';
import { contain, type Logger, reportInternalError, silentLogger } from '@kubelab/component-base';
import { CacheEntry, type WatchEventType } from './entry.ts';
import { type CacheEvent, History } from './history.ts';
import { SortedKeys } from './sorted-keys.ts';
import { Change, type WatchEnd, Watcher, type WatchFilter } from './watcher.ts';

export type IndexFunction = (object: KubeObject) => readonly string[];

const SAMPLES_MAX = 10;
/** Topics that only group watches. Unlike indexes, they take no memory for each object. */
const [KEY, PREFIX, LABEL, ANY_LABEL] = [':key', ':prefix', ':label', ':any-label'];

/** Caches all objects of one resource as of the latest event, and tracks the resource's open watches. */
export class ResourceCache {
  readonly #entries = new Map<string, CacheEntry>();
  readonly #keys = new SortedKeys();
  readonly #watchers = new Set<Watcher>();
  /** The watchers from `#watchers`, grouped by the topics that `topicsOfWatch` returns. */
  readonly #watchersByTopic = new Map<string, Set<Watcher>>();
  readonly #indexFunctions = new Map<string, IndexFunction>();
  /** A topic is one value of one index: `spec.nodeName=node-1`. */
  readonly #keysByTopic = new Map<string, Set<string>>();
  readonly #topicsByKey = new Map<string, readonly string[]>();
  #history = new History(0);
  readonly #unreadable = new Map<string, string>();
  /** Entries that this server has written, but whose watch events have not arrived yet. */
  readonly #written = new Map<string, CacheEntry>();
  /** True if a value has been unreadable, because the history has no event for that. */
  #hasGaps = false;
  #version = 0;
  readonly #log: Logger;

  constructor(log = silentLogger) {
    this.#log = log;
  }

  /**
   * Increases with each change, so that values derived from an earlier version can be recognized as outdated.
   */
  get version(): number {
    return this.#version;
  }

  /** Adds an index. Must be called before the first load. */
  addIndex(name: string, values: IndexFunction): void {
    this.#indexFunctions.set(name, values);
  }

  get(key: string): CacheEntry | undefined {
    return this.#entries.get(key);
  }

  get size(): number {
    return this.#entries.size;
  }

  /** The total size of all objects, estimated from a sample. */
  get estimatedBytes(): number {
    let bytes = 0;
    let count = 0;
    for (const entry of this.#entries.values()) {
      bytes += entry.bytes.length;
      if (++count === SAMPLES_MAX) break;
    }
    return count === 0 ? 0 : (bytes / count) * this.#entries.size;
  }

  get watcherCount(): number {
    return this.#watchers.size;
  }

  /** The oldest revision from which a watch can start. */
  get floor(): number {
    return this.#history.floor;
  }

  /**
   * Returns the state at `revision` of each key that has changed since then, which is undefined for a new
   * key. Returns undefined if the history cannot tell.
   */
  changedSince(revision: number): ReadonlyMap<string, CacheEntry | undefined> | undefined {
    const events = this.#history.since(revision);
    if (events === undefined || (this.#hasGaps && events.length > 0)) return undefined;
    return new Map(events.toReversed().map(({ entry, previous }) => [entry.key, previous]));
  }

  /** Returns the entries whose keys start with `prefix`, sorted by key. */
  list(prefix = ''): CacheEntry[] {
    return this.#entriesOf(this.#keys.withPrefix(prefix));
  }

  /** Like `list`, but begins at the key `start` and reads only as many entries as the caller takes. */
  listFrom(prefix: string, start: string): IteratorObject<CacheEntry> {
    const keys = this.#keys.withPrefix(prefix, start).values();
    return keys.map((key) => this.#entries.get(key)).filter((entry) => entry !== undefined);
  }

  byIndex(index: string, value: string): CacheEntry[] {
    return this.#entriesOf(this.#keysByTopic.get(topicOf(index, value)) ?? []);
  }

  #entriesOf(keys: Iterable<string>): CacheEntry[] {
    const found: CacheEntry[] = [];
    for (const key of keys) {
      const entry = this.#entries.get(key);
      if (entry !== undefined) found.push(entry);
    }
    return found;
  }

  /**
   * Replaces the cache's contents with a full list read at `revision`. Open watches are closed, and the
   * history is dropped.
   */
  reset(entries: readonly CacheEntry[], revision: number): void {
    this.closeWatchers('expired');
    this.#version++;
    this.#entries.clear();
    this.#unreadable.clear();
    this.#hasGaps = false;
    this.#written.clear();
    this.#keysByTopic.clear();
    this.#topicsByKey.clear();
    for (const entry of entries) {
      this.#entries.set(entry.key, entry);
      this.#addToIndexes(entry);
      entry.releaseObject();
    }
    this.#keys.reset(this.#entries.keys());
    this.#history = new History(revision);
  }

  /**
   * Marks a key's value as unreadable, without sending a deletion event. Open watches are closed, and reads
   * fail with `reason` until the value is readable again.
   */
  putUnreadable(key: string, reason: string): void {
    const previous = this.#entries.get(key);
    if (previous !== undefined) {
      this.#removeFromIndexes(key);
      this.#entries.delete(key);
      this.#keys.delete(key);
    }
    this.#version++;
    this.#unreadable.set(key, reason);
    this.#hasGaps = true;
    this.closeWatchers('expired');
  }

  /** The keys whose values exist but cannot be read, with the reason. */
  get unreadable(): ReadonlyMap<string, string> {
    return this.#unreadable;
  }

  /**
   * Returns the entry for a value that this server has just written. The watch event for the write reuses
   * this entry, so that the value is parsed only once.
   */
  written(key: string, revision: number, value: Uint8Array, type: WatchEventType): CacheEntry {
    const entry = CacheEntry.fromStored(key, revision, value, type);
    this.#written.set(key, entry);
    return entry;
  }

  put(key: string, revision: number, value: Uint8Array, atMs: number): void {
    this.#unreadable.delete(key);
    const previous = this.#entries.get(key);
    const written = this.#written.get(key);
    this.#written.delete(key);
    const entry =
      written?.revision === revision
        ? written
        : CacheEntry.fromStored(key, revision, value, previous === undefined ? 'ADDED' : 'MODIFIED');
    if (previous === undefined) this.#keys.add(key);
    this.#entries.set(key, entry);
    const topics = [...this.#removeFromIndexes(key), ...this.#addToIndexes(entry)];
    this.#publish({ type: 'put', revision, entry, previous, topics, atMs });
  }

  delete(key: string, revision: number, atMs: number): void {
    // No event can describe the deletion of an unreadable object, so clients have to list again.
    if (this.#unreadable.delete(key)) {
      this.closeWatchers('expired');
      this.#history = new History(revision);
    }

    const previous = this.#entries.get(key);
    if (previous === undefined) return;
    this.#entries.delete(key);
    this.#keys.delete(key);
    const entry = previous.atRevision(revision, 'DELETED');
    this.#publish({ type: 'delete', revision, entry, previous, topics: this.#removeFromIndexes(key), atMs });
  }

  /**
   * Starts a watch for changes after `revision`. Returns undefined if the history no longer goes back that
   * far.
   */
  watchFrom(
    revision: number,
    filter: WatchFilter,
    options: { readonly wantsBookmarks: boolean },
  ): Watcher | undefined {
    const missed = this.#history.since(revision);
    if (missed === undefined) return undefined;
    const watcher = this.#open({ filter, afterRevision: revision, initial: [], ...options });
    // Skip events whose index values (`topics`) do not match the watch. This is cheaper than evaluating the
    // watch's selectors, which requires parsing each old object version again.
    const topic = filter.indexed && topicOf(filter.indexed.index, filter.indexed.value);
    for (const event of missed)
      if (topic === undefined || event.topics?.includes(topic) === true)
        this.#offer(watcher, new Change(event));
    return watcher;
  }

  /**
   * Starts a watch that first sends an ADDED event for each existing object, as of the cache's current
   * revision.
   */
  watchFromNow(
    revision: number,
    filter: WatchFilter,
    options: { readonly wantsBookmarks: boolean; readonly initialEventsEndAt?: number | undefined },
  ): Watcher {
    const candidates =
      filter.key === undefined
        ? this.list(filter.keyPrefix)
        : [this.#entries.get(filter.key)].filter((e) => e !== undefined);
    const initial = candidates.filter((entry) => filter.matches(entry));
    return this.#open({ filter, afterRevision: revision, initial, ...options });
  }

  bookmark(revision: number): void {
    for (const watcher of this.#watchers) watcher.bookmark(revision);
  }

  /**
   * Drops old events from the history. Otherwise a resource that no longer changes would keep its last few
   * thousand events forever.
   */
  trimHistory(nowMs: number): void {
    this.#history.trim(nowMs);
  }

  closeWatchers(why: WatchEnd): void {
    for (const watcher of this.#watchers) watcher.close(why);
  }

  #open(options: Omit<ConstructorParameters<typeof Watcher>[0], 'onClose'>): Watcher {
    const topics = topicsOfWatch(options.filter);
    const onClose = (closed: Watcher) => {
      this.#watchers.delete(closed);
      for (const topic of topics) removeFrom(this.#watchersByTopic, topic, closed);
    };
    const watcher = new Watcher({ ...options, onClose });
    this.#watchers.add(watcher);
    for (const topic of topics) addTo(this.#watchersByTopic, topic, watcher);
    return watcher;
  }

  #publish(event: CacheEvent): void {
    this.#version++;
    this.#history.push(event);
    const change = new Change(event);
    for (const topic of this.#topicsOfChange(event))
      for (const watcher of this.#watchersByTopic.get(topic) ?? []) this.#offer(watcher, change);
    event.previous?.release();
    // Free the parsed object, because the server rarely reads an object again before its next change.
    event.entry.releaseObject();
  }

  /** Returns the topics of the watches that may select the object before or after the change. */
  #topicsOfChange({ entry, previous, topics: indexed }: CacheEvent): Set<string> {
    const topics = new Set(indexed).add(topicOf(KEY, entry.key));
    for (const prefix of entry.namespace === '' ? [''] : ['', `${entry.namespace}/`]) {
      topics.add(topicOf(PREFIX, prefix));
      // Reading the labels may parse the object, so only do it if a watch needs them.
      if (!this.#watchersByTopic.has(topicOf(ANY_LABEL, prefix))) continue;
      const both = contain(this.#log, 'indexing', () => [entry.labels, previous?.labels ?? {}]);
      if (both === undefined) topics.add(topicOf(ANY_LABEL, prefix));
      for (const [key, value] of both?.flatMap((labels) => Object.entries(labels)) ?? [])
        topics.add(topicOf(LABEL, `${prefix} ${key}=${value}`));
    }
    return topics;
  }

  /** If a watch's selectors cannot be evaluated for an object, only that watch ends. */
  #offer(watcher: Watcher, change: Change): void {
    try {
      watcher.offer(change);
    } catch (error) {
      reportInternalError(this.#log, 'watch', error, { key: change.entry.key });
      watcher.close('stopped');
    }
  }

  /**
   * Adds the entry to all indexes and returns its topics. A topic combines an index name with one of the
   * entry's values for that index.
   */
  #addToIndexes(entry: CacheEntry): readonly string[] {
    const topics: string[] = [];
    for (const [name, values] of this.#indexFunctions)
      for (const value of contain(this.#log, 'indexing', () => values(entry.object)) ?? [])
        topics.push(topicOf(name, value));
    for (const topic of topics) addTo(this.#keysByTopic, topic, entry.key);
    // Store a copy of the array. The original has spare capacity from growing, which takes up most of its
    // memory.
    if (topics.length > 0) this.#topicsByKey.set(entry.key, topics.slice());
    return topics;
  }

  /** Removes the key from all indexes, and returns the index values (topics) under which it was indexed. */
  #removeFromIndexes(key: string): readonly string[] {
    const topics = this.#topicsByKey.get(key) ?? [];
    this.#topicsByKey.delete(key);
    for (const topic of topics) removeFrom(this.#keysByTopic, topic, key);
    return topics;
  }
}

/**
 * Returns the most selective topic that all objects of the watch have. A watch by label also gets
 * `ANY_LABEL`.
 */
function topicsOfWatch({ key, indexed, label, keyPrefix }: WatchFilter): string[] {
  if (key !== undefined) return [topicOf(KEY, key)];
  if (indexed !== undefined) return [topicOf(indexed.index, indexed.value)];
  if (label === undefined) return [topicOf(PREFIX, keyPrefix)];
  return [topicOf(LABEL, `${keyPrefix} ${label}`), topicOf(ANY_LABEL, keyPrefix)];
}

function topicOf(index: string, value: string): string {
  return `${index}=${value}`;
}

function addTo<Member>(groups: Map<string, Set<Member>>, name: string, member: Member): void {
  groups.set(name, (groups.get(name) ?? new Set<Member>()).add(member));
}

function removeFrom<Member>(groups: Map<string, Set<Member>>, name: string, member: Member): void {
  const group = groups.get(name);
  if (group?.delete(member) === true && group.size === 0) groups.delete(name);
}
