import { errorMessage } from '@kubelab/component-base/errors';
import { keyOf, type Meta } from '@kubelab/inspect/objects';
import { kube } from '../api/http.ts';
import { openWatch, type WatchEvent } from '../api/live-list.ts';
import type { Moment } from '../api/moment.ts';
import type { Stream } from '../api/source.ts';

/** A collection in the server-side Table format, which kubectl also prints. */
export interface Table {
  readonly columns: readonly Column[];
  readonly rows: readonly Row[];
  readonly isLoaded: boolean;
  readonly error?: string | undefined;
}

export interface Column {
  readonly name: string;
  readonly type: string;
  readonly description?: string;
  /** Columns of priority 0 are always shown, others if there is room. */
  readonly priority: number;
}

export interface Row {
  readonly cells: readonly unknown[];
  readonly object: { readonly metadata: Meta };
}

interface TableAnswer {
  readonly columnDefinitions?: readonly Column[] | null;
  readonly rows: readonly Row[] | null;
  readonly metadata?: { readonly resourceVersion?: string };
}

const AS_TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json';
const RETRY_MS = 1500;
const DRAW_MS = 100;

/** Follows a collection as a table, or reads it once at a past moment. Returns a function that stops following. */
export function followTable(path: string, at: Moment | undefined, show: (table: Table) => void): () => void {
  const rows = new Map<string, Row>();
  let columns: readonly Column[] = [];
  let stream: Stream | undefined;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let drawing: ReturnType<typeof setTimeout> | undefined;
  let isOver = false;
  const separator = path.includes('?') ? '&' : '?';
  void list();
  return () => {
    isOver = true;
    clearTimeout(timer);
    clearTimeout(drawing);
    stream?.end();
  };

  function draw(error?: string): void {
    clearTimeout(drawing);
    drawing = setTimeout(
      () => show({ columns, rows: [...rows.values()], isLoaded: true, error }),
      error ? 0 : DRAW_MS,
    );
  }

  async function list(): Promise<void> {
    try {
      const exact =
        at === undefined ? '' : `${separator}resourceVersion=${at.revision}&resourceVersionMatch=Exact`;
      const answer = await kube<TableAnswer>(`${path}${exact}`, { accept: AS_TABLE });
      if (isOver) return;
      columns = answer.columnDefinitions ?? [];
      rows.clear();
      for (const row of answer.rows ?? []) rows.set(keyOf(row.object), row);
      show({ columns, rows: [...rows.values()], isLoaded: true });
      if (at === undefined) watch(answer.metadata?.resourceVersion ?? '');
    } catch (error) {
      if (isOver) return;
      show({ columns, rows: [...rows.values()], isLoaded: true, error: errorMessage(error) });
      if (at === undefined) timer = setTimeout(() => void list(), RETRY_MS);
    }
  }

  function watch(from: string): void {
    let revision = from;
    stream = openWatch(path, revision, {
      accept: AS_TABLE,
      onEvent: apply,
      onEnd(why) {
        if (isOver) return;
        if (why !== '') draw(why);
        timer = setTimeout(() => (why === '' ? watch(revision) : void list()), why === '' ? 0 : RETRY_MS);
      },
    });

    function apply({ type, object }: WatchEvent<TableAnswer>): void {
      if (type === 'ERROR') {
        stream?.end();
        timer = setTimeout(() => void list(), 0);
        return;
      }
      revision =
        object.rows?.[0]?.object.metadata.resourceVersion ?? object.metadata?.resourceVersion ?? revision;
      if (type === 'BOOKMARK') return;
      for (const row of object.rows ?? []) {
        if (type === 'DELETED') rows.delete(keyOf(row.object));
        else rows.set(keyOf(row.object), row);
      }
      draw();
    }
  }
}
