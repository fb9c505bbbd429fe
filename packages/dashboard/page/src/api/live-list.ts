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
  readonly cells: readonly unknown[];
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

export const AS_TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json';
export const AS_OBJECTS = 'application/json';
/** Events that arrive within this time are rendered together. Tables take longer to render. */
const DRAW_MS = { objects: 16, table: 100 };
const RETRY_MS = 1000;
/** Permissions rarely change while the dashboard is open, so a forbidden list is retried less often. */
const REFUSED_RETRY_MS = 15_000;
const REFUSALS = [401, 403];
/** Keep watching a list this long after it is no longer shown, because users often go back to the previous view. */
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
  #isRunning = false;
  #isScheduled = false;
  /** The array keeps its identity until something changes. */
  items: readonly KubeObject[] = [];
  columns: readonly Column[] = [];
  isLoaded = false;
  /** The error that currently prevents the list from being updated, if any. */
  error: ApiError | undefined;

  constructor(path: string, accept: string) {
    this.#path = path;
    this.#accept = accept;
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
      const answer = await kube<ListAnswer>(this.#path, { accept: this.#accept });
      if (!this.#isRunning) return;
      this.#items.clear();
      for (const item of itemsOf(answer)) this.#items.set(keyOf(item), item);
      this.columns = answer.columnDefinitions ?? [];
      this.#revision = answer.metadata?.resourceVersion ?? '';
      this.isLoaded = true;
      this.error = undefined;
      this.#changed();
      this.#watch();
    } catch (error) {
      this.#fail(asApiError(error));
    }
  }

  #watch(): void {
    let rest = '';
    const onData = (text: string) => {
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) if (line !== '') this.#apply(JSON.parse(line) as WatchEvent);
    };
    const onEnd = (why: string) => {
      this.#stream = undefined;
      if (!this.#isRunning) return;
      if (why === '') this.#watch();
      else this.#fail(new ApiError(0, undefined, why));
    };
    const query = `watch=1&allowWatchBookmarks=true&resourceVersion=${this.#revision}`;
    const url = `${this.#path}${this.#path.includes('?') ? '&' : '?'}${query}`;
    this.#stream = source.open('read', url, { onData, onEnd }, this.#accept);
  }

  #apply({ type, object }: WatchEvent): void {
    if (type === 'ERROR') {
      // The watch's revision was compacted, so everything is listed again.
      this.#stream?.end();
      this.#retry = setTimeout(() => void this.#list(), 0);
      return;
    }
    const changed = this.#accept === AS_TABLE ? itemsOf(object) : [object];
    this.#revision = (changed[0] ?? object).metadata?.resourceVersion ?? this.#revision;
    if (type === 'BOOKMARK') return;
    for (const item of changed) {
      if (type === 'DELETED') this.#items.delete(keyOf(item));
      else this.#items.set(keyOf(item), item);
    }
    this.#changed();
  }

  #fail(error: ApiError): void {
    this.error = error;
    this.#changed();
    const pauseMs = REFUSALS.includes(error.code) ? REFUSED_RETRY_MS : RETRY_MS;
    if (this.#isRunning) this.#retry = setTimeout(() => void this.#list(), pauseMs);
  }

  #changed(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setTimeout(
      () => {
        this.#isScheduled = false;
        this.items = [...this.#items.values()];
        for (const listener of this.#listeners) listener();
      },
      DRAW_MS[this.#accept === AS_TABLE ? 'table' : 'objects'],
    );
  }
}

const lists = new Map<string, LiveList>();

/** Returns the live list for a path. All callers with the same path and `accept` type share one list. */
export function liveList(path: string, accept = AS_OBJECTS): LiveList {
  const list = lists.get(`${accept} ${path}`) ?? new LiveList(path, accept);
  lists.set(`${accept} ${path}`, list);
  return list;
}
