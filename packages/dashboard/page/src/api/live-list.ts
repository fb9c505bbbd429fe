import { keyOf, type Meta } from '@kubelab/inspect/objects';
import { ApiError, asApiError, kube } from './http.ts';
import { source, type Stream } from './source.ts';

export interface KubeObject {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly metadata: Meta;
}

interface ListAnswer {
  readonly metadata: { readonly resourceVersion?: string; readonly continue?: string };
  readonly items: readonly KubeObject[] | null;
}

export interface WatchEvent<T> {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';
  readonly object: T;
}

const RETRY_MS = 1000;
/** Permissions rarely change while the dashboard is open, so a forbidden list is retried less often. */
const REFUSED_RETRY_MS = 15_000;
const REFUSALS = [401, 403];
/** Keep watching a list this long after it is no longer shown, because users often go back to the previous view. */
const LINGER_MS = 5000;

/** A collection that is listed once and then watched. */
export class LiveList {
  readonly path: string;
  readonly #items = new Map<string, KubeObject>();
  readonly #listeners = new Set<() => void>();
  #snapshot: readonly KubeObject[] = [];
  /** The newest resourceVersion received. */
  #revision = '';
  #stream: Stream | undefined;
  #retry: ReturnType<typeof setTimeout> | undefined;
  #isRunning = false;
  #isScheduled = false;
  isLoaded = false;
  /** Why the list is currently not being updated; undefined if it is. */
  error: ApiError | undefined;

  constructor(path: string) {
    this.path = path;
  }

  /** Returns the same array until something changes. */
  get items(): readonly KubeObject[] {
    return this.#snapshot;
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    if (!this.#isRunning) {
      this.#isRunning = true;
      void this.#list();
    }
    return () => {
      this.#listeners.delete(listener);
      setTimeout(() => this.#stopIfUnused(), LINGER_MS);
    };
  }

  #stopIfUnused(): void {
    if (this.#listeners.size > 0 || !this.#isRunning) return;
    this.#isRunning = false;
    clearTimeout(this.#retry);
    this.#stream?.end();
    this.#stream = undefined;
  }

  async #list(): Promise<void> {
    try {
      const answer = await kube<ListAnswer>(this.path);
      if (!this.#isRunning) return;
      this.#items.clear();
      for (const item of answer.items ?? []) this.#items.set(keyOf(item), item);
      this.#revision = answer.metadata.resourceVersion ?? '';
      this.isLoaded = true;
      this.error = undefined;
      this.#changed();
      this.#watch();
    } catch (error) {
      this.#fail(asApiError(error));
    }
  }

  #watch(): void {
    this.#stream = openWatch<KubeObject>(this.path, this.#revision, {
      onEvent: (event) => this.#apply(event),
      onEnd: (why) => {
        this.#stream = undefined;
        if (!this.#isRunning) return;
        if (why === '') this.#watch();
        else this.#fail(new ApiError(0, undefined, why));
      },
    });
  }

  #apply({ type, object }: WatchEvent<KubeObject>): void {
    if (type === 'ERROR') {
      // The watch's revision was compacted, so everything is listed again.
      this.#stream?.end();
      this.#retry = setTimeout(() => void this.#list(), 0);
      return;
    }
    this.#revision = object.metadata.resourceVersion ?? this.#revision;
    if (type === 'BOOKMARK') return;
    if (type === 'DELETED') this.#items.delete(keyOf(object));
    else this.#items.set(keyOf(object), object);
    this.#changed();
  }

  #fail(error: ApiError): void {
    this.error = error;
    this.#changed();
    const pauseMs = REFUSALS.includes(error.code) ? REFUSED_RETRY_MS : RETRY_MS;
    if (this.#isRunning) this.#retry = setTimeout(() => void this.#list(), pauseMs);
  }

  /** Batches events that arrive together into one render. */
  #changed(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setTimeout(() => {
      this.#isScheduled = false;
      this.#snapshot = [...this.#items.values()];
      for (const listener of this.#listeners) listener();
    }, 16);
  }
}

interface WatchOptions<T> {
  readonly accept?: string;
  readonly onEvent: (event: WatchEvent<T>) => void;
  readonly onEnd: (why: string) => void;
}

export function openWatch<T>(
  path: string,
  revision: string,
  { accept, onEvent, onEnd }: WatchOptions<T>,
): Stream {
  const query = `watch=1&allowWatchBookmarks=true&resourceVersion=${revision}`;
  let rest = '';
  const onData = (text: string) => {
    const lines = (rest + text).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) if (line !== '') onEvent(JSON.parse(line) as WatchEvent<T>);
  };
  return source.open('read', `${path}${path.includes('?') ? '&' : '?'}${query}`, { onData, onEnd }, accept);
}

const lists = new Map<string, LiveList>();

/** All users of a path share one list. */
export function liveList(path: string): LiveList {
  const list = lists.get(path) ?? new LiveList(path);
  lists.set(path, list);
  return list;
}
