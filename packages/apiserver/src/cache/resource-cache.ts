import type { KubeObject, Pod } from '@kubelab/api';
import { CacheEntry, type WatchEventType } from './entry.ts';
import { type CacheEvent, History } from './history.ts';
import { SortedKeys } from './sorted-keys.ts';
import { type WatchEnd, Watcher, type WatchFilter } from './watcher.ts';

export type IndexFunction = (object: KubeObject) => readonly string[];

const SAMPLES_MAX = 10;

/** All objects of one resource as of the newest event, and its open watches. */
export class ResourceCache {
  readonly #entries = new Map<string, CacheEntry>();
  readonly #keys = new SortedKeys();
  readonly #watchers = new Set<Watcher>();
  /** The same watches by the node whose pods they follow, so that a pod's event is not offered to every kubelet. */
  readonly #watchersByNode = new Map<string | undefined, Set<Watcher>>();
  readonly #indexFunctions = new Map<string, IndexFunction>();
  /** index name → value → keys */
  readonly #indexes = new Map<string, Map<string, Set<string>>>();
  #history = new History(0);
  /** Keys whose values exist but cannot be read, with the reason. */
  readonly #unreadable = new Map<string, string>();
  /** The entries of this server's own writes whose events have not arrived yet. */
  readonly #written = new Map<string, CacheEntry>();
  #version = 0;

  /** Increases with each change, so that values derived from an earlier version can be recognized as outdated. */
  get version(): number {
    return this.#version;
  }

  /** Must be called before the first load. */
  addIndex(name: string, values: IndexFunction): void {
    this.#indexFunctions.set(name, values);
    this.#indexes.set(name, new Map());
  }

  get(key: string): CacheEntry | undefined {
    return this.#entries.get(key);
  }

  get size(): number {
    return this.#entries.size;
  }

  /** The size of all objects, by that of a few of them. */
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

  /** Whether the present content is also the state at `revision`. False if that is no longer known. */
  isUnchangedSince(revision: number): boolean {
    return this.#history.since(revision)?.length === 0;
  }

  /** The entries whose keys start with `prefix`, ordered by key. */
  list(prefix = ''): CacheEntry[] {
    const found: CacheEntry[] = [];
    for (const key of this.#keys.withPrefix(prefix)) {
      const entry = this.#entries.get(key);
      if (entry !== undefined) found.push(entry);
    }
    return found;
  }

  byIndex(index: string, value: string): CacheEntry[] {
    const keys = this.#indexes.get(index)?.get(value);
    if (keys === undefined) return [];
    const found: CacheEntry[] = [];
    for (const key of keys) {
      const entry = this.#entries.get(key);
      if (entry !== undefined) found.push(entry);
    }
    return found;
  }

  /** Replaces the content by a complete read at `revision`: open watches end, and the history is dropped. */
  reset(entries: readonly CacheEntry[], revision: number): void {
    this.closeWatchers('expired');
    this.#version++;
    this.#entries.clear();
    this.#unreadable.clear();
    this.#written.clear();
    for (const index of this.#indexes.values()) index.clear();
    for (const entry of entries) {
      this.#entries.set(entry.key, entry);
      this.#index(entry, true);
    }
    this.#keys.reset(this.#entries.keys());
    this.#history = new History(revision);
  }

  /**
   * To be called for a value that cannot be read. Watches see no deletion: they end, and reads fail with the reason until the value is
   * readable again.
   */
  putUnreadable(key: string, reason: string): void {
    const previous = this.#entries.get(key);
    if (previous !== undefined) {
      this.#index(previous, false);
      this.#entries.delete(key);
      this.#keys.delete(key);
    }
    this.#version++;
    this.#unreadable.set(key, reason);
    this.closeWatchers('expired');
  }

  /** The reason why a value under `prefix` cannot be read; undefined if all can. */
  unreadableUnder(prefix: string): string | undefined {
    for (const [key, reason] of this.#unreadable) if (key.startsWith(prefix)) return reason;
    return undefined;
  }

  unreadable(key: string): string | undefined {
    return this.#unreadable.get(key);
  }

  /** The entry of a value that this server has just written. It is shared with the event of that write, so that the value is read once. */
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
    else this.#index(previous, false);
    this.#entries.set(key, entry);
    this.#index(entry, true);
    this.#publish({ type: 'put', revision, entry, previous, atMs });
  }

  delete(key: string, revision: number, atMs: number): void {
    this.#unreadable.delete(key);
    const previous = this.#entries.get(key);
    if (previous === undefined) return;
    this.#index(previous, false);
    this.#entries.delete(key);
    this.#keys.delete(key);
    this.#publish({
      type: 'delete',
      revision,
      entry: previous.atRevision(revision, 'DELETED'),
      previous,
      atMs,
    });
  }

  /** Starts a watch for changes after `revision`; undefined if its history was dropped. */
  watchFrom(
    revision: number,
    filter: WatchFilter,
    options: { readonly wantsBookmarks: boolean },
  ): Watcher | undefined {
    const missed = this.#history.since(revision);
    if (missed === undefined) return undefined;
    const watcher = this.#open({ filter, afterRevision: revision, initial: [], ...options });
    for (const event of missed) watcher.offer(event);
    return watcher;
  }

  /** Starts a watch that begins with all present objects (ADDED), as of the cache's own revision. */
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

  closeWatchers(why: WatchEnd): void {
    for (const watcher of this.#watchers) watcher.close(why);
  }

  #open(options: Omit<ConstructorParameters<typeof Watcher>[0], 'onClose'>): Watcher {
    const { nodeName } = options.filter;
    const alike = this.#watchersByNode.get(nodeName) ?? new Set();
    const onClose = (closed: Watcher) => {
      this.#watchers.delete(closed);
      if (alike.delete(closed) && alike.size === 0) this.#watchersByNode.delete(nodeName);
    };
    const watcher = new Watcher({ ...options, onClose });
    this.#watchers.add(watcher);
    this.#watchersByNode.set(nodeName, alike.add(watcher));
    return watcher;
  }

  #publish(event: CacheEvent): void {
    this.#version++;
    this.#history.push(event);
    for (const node of this.#nodesConcerned(event))
      for (const watcher of this.#watchersByNode.get(node) ?? []) watcher.offer(event);
    event.previous?.release();
    if (event.type === 'delete') event.entry.release();
  }

  /** Undefined stands for the watches that name no node. Without others the event's object need not be parsed. */
  #nodesConcerned({ entry, previous }: CacheEvent): Iterable<string | undefined> {
    if (this.#watchersByNode.size === Number(this.#watchersByNode.has(undefined))) return [undefined];
    return new Set([
      undefined,
      ...[entry, previous].map((each) => (each?.object as Pod | undefined)?.spec?.nodeName),
    ]);
  }

  #index(entry: CacheEntry, add: boolean): void {
    for (const [name, values] of this.#indexFunctions) {
      const index = this.#indexes.get(name) ?? new Map<string, Set<string>>();
      for (const value of values(entry.object)) {
        const keys = index.get(value);
        if (add && keys === undefined) index.set(value, new Set([entry.key]));
        else if (add) keys?.add(entry.key);
        else if (keys?.delete(entry.key) === true && keys.size === 0) index.delete(value);
      }
    }
  }
}
