import { useEffect, useState } from 'preact/hooks';
import { type ApiError, asApiError } from './http.ts';
import { AS_OBJECTS, type Column, itemsOf, type KubeObject, type ListAnswer, liveList } from './live-list.ts';
import { kubeAt, type Moment, moment } from './moment.ts';
import { useStore } from './store.ts';

export interface Objects<T> {
  readonly items: readonly T[];
  /** The column definitions. Only set if the objects were requested as a Table. */
  readonly columns?: readonly Column[];
  readonly isLoaded: boolean;
  readonly error?: ApiError | undefined;
}

const NOTHING: Objects<never> = { items: [], isLoaded: false };

/**
 * Returns a collection's objects. Watches them while the dashboard shows the live state. If it shows a past revision, lists them at that
 * revision instead.
 */
export function useObjects<T extends KubeObject>(path: string | undefined, accept?: string): Objects<T> {
  return useObjectsAt(path, useStore(moment), accept);
}

export function useObjectsAt<T extends KubeObject>(
  path: string | undefined,
  at: Moment | undefined,
  accept = AS_OBJECTS,
): Objects<T> {
  const [objects, setObjects] = useState<Objects<KubeObject>>(NOTHING);
  useEffect(() => {
    if (path === undefined) return undefined;
    if (at !== undefined) return readPast(path, at, accept, setObjects);
    const list = liveList(path, accept);
    const look = () =>
      setObjects({ items: list.items, columns: list.columns, isLoaded: list.isLoaded, error: list.error });
    if (list.isLoaded || list.error !== undefined) look();
    return list.subscribe(look);
  }, [path, at?.revision]);
  return path === undefined ? NOTHING : (objects as Objects<T>);
}

function readPast(path: string, at: Moment, accept: string, show: (objects: Objects<KubeObject>) => void) {
  const stop = new AbortController();
  kubeAt<ListAnswer>(path, at, { accept, signal: stop.signal }).then(
    (list) => show({ items: itemsOf(list), columns: list.columnDefinitions ?? [], isLoaded: true }),
    (error: unknown) => stop.signal.aborted || show({ items: [], isLoaded: true, error: asApiError(error) }),
  );
  return () => stop.abort();
}
