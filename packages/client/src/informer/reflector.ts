/**
 * Keeps a local store equal to a collection on the API server. It lists the collection once, and then watches
 * for changes from the list's resourceVersion. An informer is a reflector plus the cache that it fills.
 *
 * In Kubernetes: `Reflector.ListAndWatch` in staging/src/k8s.io/client-go/tools/cache/reflector.go.
 *
 * Invariants
 *   REFL-1  after a lost watch it continues from the last resourceVersion: no event is missed, and nothing is
 *           listed twice
 *   REFL-2  if the server no longer has that history (Expired) it lists again, and the store gets the
 *           difference
 *   REFL-3  after each failure the delay grows, with jitter; a success resets it
 */
import { isStatus, type KubeList, type KubeObject, qualifiedResource, type ResourceType } from '@kubelab/api';
import { type Clock, contain, type Logger, type Random, reportInternalError } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { WatchHealth } from '@kubelab/component-base/watch-health';
import { Origin } from '../trace.ts';
import { TransportError } from '../transport/transport.ts';
import type { KubeClient, ListOptions, RuntimeDeps, WatchEvent } from '../types.ts';
import { Backoff } from './backoff.ts';

export interface ReflectorStore<T> {
  /** Replaces the whole collection after a list. */
  replace(objects: readonly T[]): void;
  upsert(object: T): void;
  remove(object: T): void;
  /**
   * Called after each list or watch that failed because the server does not serve the resource. The reflector
   * keeps trying.
   */
  notServed?(): void;
  /** Called with the resourceVersion of each list and bookmark, and before each event is applied. */
  reached?(resourceVersion: string): void;
}

const PAGE_ITEMS = 500;
const BACKOFF_FIRST_MS = 50;
/** Shorter than upstream's 30 s, because a lab should recover quickly, and a failing list costs little. */
const BACKOFF_MAX_MS = 2_000;
/**
 * Watch timeouts are chosen at random from the same range as in upstream, so that watches do not all end at
 * the same time.
 */
const WATCH_SECONDS_MIN = 300;
/** A watch that ends sooner than this counts as failed, even if it ended without an error. */
const WATCH_SHORT_MS = 1_000;
/** The timeout of a watch after a failure. A quiet watch shows that it works only by reaching its timeout. */
const TRIAL_WATCH_SECONDS = 2;

export class Reflector<T extends KubeObject> {
  readonly #client: KubeClient;
  readonly #type: ResourceType<T>;
  /** The namespace and selectors that limit the collection. */
  readonly #scope: ListOptions;
  readonly #store: ReflectorStore<T>;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #log: Logger;
  readonly #backoff: Backoff;
  /** Records that the watch keeps failing, so that the component can report it. */
  readonly #health: WatchHealth;
  /** The last error that was logged. Repetitions are logged at debug level only. */
  #loggedError: string | undefined;

  constructor(
    client: KubeClient,
    type: ResourceType<T>,
    store: ReflectorStore<T>,
    options: RuntimeDeps & { readonly scope?: ListOptions },
  ) {
    this.#client = client;
    this.#type = type;
    this.#store = store;
    this.#scope = options.scope ?? {};
    this.#clock = options.clock;
    this.#random = options.random;
    this.#log = options.log.child({ resource: type.resource });
    this.#backoff = new Backoff(BACKOFF_FIRST_MS, BACKOFF_MAX_MS, options.random);
    this.#health = new WatchHealth(qualifiedResource(type), options);
  }

  /** Runs until `signal` is aborted. It never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    // #region list-and-watch
    let resourceVersion: string | undefined;
    while (!signal.aborted) {
      try {
        resourceVersion ??= await this.#list();
        for await (const event of this.#watch(resourceVersion, signal)) resourceVersion = this.#apply(event);
      } catch (error) {
        if (signal.aborted) break;
        if (isStatus(error, 'Expired', 'Gone')) resourceVersion = undefined; // Relist (REFL-2).
        await this.#reportAndBackOff(error, signal);
      }
    }
    // #endregion

    this.#health.clear();
  }

  /** Lists the collection page by page, replaces the store's contents, and returns the resourceVersion. */
  async #list(): Promise<string> {
    const objects: T[] = [];
    let page: KubeList<T> | undefined;
    do {
      const next: ListOptions = page === undefined ? {} : { continue: page.metadata.continue };
      page = await this.#client.list(this.#type, { ...this.#scope, limit: PAGE_ITEMS, ...next });
      objects.push(...page.items);
    } while (page.metadata.continue !== undefined && page.metadata.continue !== '');

    this.#store.reached?.(page.metadata.resourceVersion);
    this.#store.replace(objects);
    this.#log.debug('listed', { count: objects.length, rev: page.metadata.resourceVersion });
    return page.metadata.resourceVersion;
  }

  /** Yields the events of one watch request, until the server ends it. */
  async *#watch(resourceVersion: string, signal: AbortSignal): AsyncGenerator<WatchEvent<T>> {
    const startMs = this.#clock.monotonic();
    const seconds = WATCH_SECONDS_MIN + this.#random.int(WATCH_SECONDS_MIN);
    yield* this.#client.watch(this.#type, {
      ...this.#scope,
      resourceVersion,
      allowWatchBookmarks: true,
      timeoutSeconds: this.#health.isFailing ? TRIAL_WATCH_SECONDS : seconds,
      signal,
    });

    if (this.#clock.monotonic() - startMs >= WATCH_SHORT_MS) this.#resetFailures();
    else if (!signal.aborted) await this.#clock.sleep(this.#backoff.nextMs(), signal);
  }

  /**
   * Applies a watch event to the store, and returns the resourceVersion from which to resume the watch
   * (REFL-1).
   */
  #apply(event: WatchEvent<T>): string {
    this.#resetFailures();
    const { resourceVersion } = event.type === 'BOOKMARK' ? event : event.object.metadata;
    this.#store.reached?.(resourceVersion);
    if (event.type === 'BOOKMARK') return resourceVersion; // No object has changed.

    // `contain` logs a handler's exception, so that the watch continues. `Origin` is for `kubelab trace`.
    const { type, object } = event;
    const update = () => (type === 'DELETED' ? this.#store.remove(object) : this.#store.upsert(object));
    contain(this.#log, 'watch event', () => Origin.handling(resourceVersion, this.#clock.now(), update));
    return resourceVersion;
  }

  #resetFailures(): void {
    this.#backoff.reset();
    this.#health.clear();
    this.#loggedError = undefined;
  }

  async #reportAndBackOff(error: unknown, signal: AbortSignal): Promise<void> {
    if (isStatus(error, 'NotFound')) this.#store.notServed?.();

    // An optional resource may never be served, and a server drops old history as a matter of routine.
    const isRoutine = isStatus(error, 'NotFound', 'Expired', 'Gone');
    if (isRoutine) this.#health.clear();
    else this.#health.failed(error);

    const delayMs = this.#backoff.nextMs();
    if (isStatus(error) || error instanceof TransportError) {
      const level = error.message === this.#loggedError ? 'debug' : isRoutine ? 'info' : 'warn';
      this.#loggedError = error.message;
      this.#log[level]('list and watch interrupted', { err: error.message, retryMs: Math.round(delayMs) });
    } else reportInternalError(this.#log, 'list and watch', error);

    await this.#clock.sleep(delayMs, signal).catch(harmless('only an abort interrupts the sleep'));
  }
}
