import { attempt } from '@kubelab/component-base/errors';
import { keyOf, type Meta } from '@kubelab/inspect/objects';
import { ApiError, asApiError, kube } from './http.ts';
import { source, type Stream } from './source.ts';

export interface KubeObject {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly metadata: Meta;
}

/** A column of the server-side Table format, which kubectl also prints. */
export interface Column {
  readonly name: string;
  readonly description?: string;
  /** Columns of priority 0 are always shown, others if there is room. */
  readonly priority: number;
}

export interface Row extends KubeObject {
  readonly cells?: readonly unknown[];
}

/** A list or a Table. */
export interface ListAnswer {
  readonly metadata?: { readonly resourceVersion?: string | undefined };
  readonly items?: readonly KubeObject[] | null;
  readonly columnDefinitions?: readonly Column[] | null;
  readonly rows?: readonly { readonly cells: readonly unknown[]; readonly object: KubeObject }[] | null;
}

interface WatchEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';
  readonly object: KubeObject & ListAnswer;
}

export interface Objects<T = KubeObject> {
  /** The array keeps its identity until something changes. */
  readonly items: readonly T[];
  /** The column definitions. Only set if the objects were requested as a Table. */
  readonly columns?: readonly Column[];
  /** False until a read has succeeded. `items` is then empty, which says nothing about the cluster. */
  readonly isLoaded: boolean;
  /** True if the items may be out of date, because the watch has failed or another moment is being read. */
  readonly isOld: boolean;
  /** The error that currently prevents the list from being read or updated, if any. */
  readonly error?: ApiError | undefined;
}

export const NO_OBJECTS: Objects<never> = { items: [], isLoaded: false, isOld: false };

export const AS_TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json';
export const AS_OBJECTS = 'application/json';
/** Events that arrive within this time are rendered together. Tables take longer to render. */
const DRAW_MS = { objects: 16, table: 100 };
const RETRY_MS = 1000;
/** Keeps a watch that ends at once from being restarted in a tight loop. */
const RELIST_MS = 100;
/** Permissions rarely change while the dashboard is open, so a forbidden list is retried less often. */
const REFUSED_RETRY_MS = 15_000;
/** The error of a kind that cannot be watched, such as metrics. Its list is read again at intervals. */
const NO_WATCH = /does not allow this method|watch is not supported/;
const POLL_MS = 2000;
const REFUSALS = [401, 403];
/**
 * Keep watching a list this long after it is no longer shown, because users often go back to the previous
 * view.
 */
const LINGER_MS = 5000;

/** Returns the items of a list, or the rows of a Table. */
export function itemsOf({ items, rows }: ListAnswer): readonly KubeObject[] {
  return items ?? rows?.map(({ cells, object: { metadata } }): Row => ({ cells, metadata })) ?? [];
}

/** A collection that is listed once and then watched. */
class LiveList {
  readonly #path: string;
  readonly #accept: string;
  readonly #items = new Map<string, KubeObject>();
  readonly #listeners = new Set<() => void>();
  /** The newest resourceVersion received. */
  #revision = '';
  #stream: Stream | undefined;
  #retry: ReturnType<typeof setTimeout> | undefined;
  /** Set while the list is in use. */
  #running: AbortController | undefined;
  #drawing: ReturnType<typeof setTimeout> | undefined;
  objects: Objects = NO_OBJECTS;

  constructor(path: string, accept: string) {
    this.#path = path;
    this.#accept = accept;
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    if (this.#running === undefined) {
      this.#running = new AbortController();
      void this.#list(this.#running.signal);
    }
    return () => {
      this.#listeners.delete(listener);
      setTimeout(() => this.#stopIfUnused(), LINGER_MS);
    };
  }

  /** Abandons the current request or watch, and lists the objects again. */
  relist(): void {
    if (this.#running === undefined) return;
    this.#running.abort();
    this.#running = new AbortController();
    this.#stopWatching();

    const { signal } = this.#running;
    this.#show({ ...this.objects, isOld: this.objects.isLoaded });
    this.#retry = setTimeout(() => void this.#list(signal), RELIST_MS);
  }

  #stopIfUnused(): void {
    if (this.#listeners.size > 0) return;
    this.#running?.abort();
    this.#running = undefined;
    this.#stopWatching();
    this.objects = NO_OBJECTS;
  }

  #stopWatching(): void {
    clearTimeout(this.#retry);
    clearTimeout(this.#drawing);
    this.#stream?.end();
    this.#stream = this.#drawing = undefined;
  }

  async #list(signal: AbortSignal): Promise<void> {
    try {
      const answer = await kube<ListAnswer>(this.#path, { accept: this.#accept, signal });
      if (signal.aborted) return;
      this.#items.clear();
      for (const item of itemsOf(answer)) this.#items.set(keyOf(item), item);
      this.#revision = answer.metadata?.resourceVersion ?? '';
      const columns = answer.columnDefinitions ?? [];
      this.#show({ items: [...this.#items.values()], columns, isLoaded: true, isOld: false });
      this.#watch(signal);
    } catch (error) {
      if (!signal.aborted) this.#fail(asApiError(error), signal);
    }
  }

  #watch(signal: AbortSignal): void {
    let rest = '';
    const onData = (text: string) => {
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      if (lines.every((line) => line === '' || attempt(() => this.#apply(JSON.parse(line) as WatchEvent))))
        return;

      // The watch's revision was compacted, or an event cannot be read, so everything is listed again.
      this.relist();
    };
    const onEnd = (why: string) => {
      this.#stream = undefined;
      if (why === '') this.#retry = setTimeout(() => this.#watch(signal), RELIST_MS);
      else if (NO_WATCH.test(why)) this.#retry = setTimeout(() => void this.#list(signal), POLL_MS);
      else this.#fail(new ApiError(0, undefined, why), signal);
    };
    const query = `watch=1&allowWatchBookmarks=true&resourceVersion=${this.#revision}`;
    const url = `${this.#path}${this.#path.includes('?') ? '&' : '?'}${query}`;
    this.#stream = source.open('read', url, { onData, onEnd }, this.#accept);
  }

  /** Returns false if the watch cannot continue. */
  #apply({ type, object }: WatchEvent): boolean {
    if (type === 'ERROR') return false;
    const changed = this.#accept === AS_TABLE ? itemsOf(object) : [object];
    this.#revision = (changed[0] ?? object).metadata?.resourceVersion ?? this.#revision;
    if (type === 'BOOKMARK') return true;

    for (const item of changed) {
      if (type === 'DELETED') this.#items.delete(keyOf(item));
      else this.#items.set(keyOf(item), item);
    }
    this.#drawing ??= setTimeout(
      () => {
        this.#drawing = undefined;
        this.#show({ ...this.objects, items: [...this.#items.values()] });
      },
      DRAW_MS[this.#accept === AS_TABLE ? 'table' : 'objects'],
    );
    return true;
  }

  #fail(error: ApiError, signal: AbortSignal): void {
    this.#show({ ...this.objects, isOld: this.objects.isLoaded, error });
    const pauseMs = REFUSALS.includes(error.code) ? REFUSED_RETRY_MS : RETRY_MS;
    this.#retry = setTimeout(() => void this.#list(signal), pauseMs);
  }

  #show(objects: Objects): void {
    this.objects = objects;
    for (const listener of this.#listeners) listener();
  }
}

const lists = new Map<string, LiveList>();

export function relistAll(): void {
  for (const list of lists.values()) list.relist();
}

/** Returns the live list for a path. All callers with the same path and `accept` type share one list. */
export function liveList(path: string, accept = AS_OBJECTS): LiveList {
  const list = lists.get(`${accept} ${path}`) ?? new LiveList(path, accept);
  lists.set(`${accept} ${path}`, list);
  return list;
}
