import { useEffect, useState } from 'preact/hooks';
import { type ApiError, asApiError } from './http.ts';
import { type KubeObject, liveList } from './live-list.ts';
import { listAt, type Moment, moment } from './moment.ts';
import { useStore } from './store.ts';

export interface Objects<T> {
  readonly items: readonly T[];
  readonly isLoaded: boolean;
  readonly error?: ApiError | undefined;
}

const NOTHING: Objects<never> = { items: [], isLoaded: false };

/** A collection at the point in time that the UI shows: followed live, or listed at exactly that revision. */
export function useObjects<T extends KubeObject>(path: string | undefined): Objects<T> {
  const at = useStore(moment);
  const [objects, setObjects] = useState<Objects<T>>(NOTHING);
  useEffect(() => {
    if (path === undefined) return undefined;
    if (at !== undefined) return readPast<T>(path, at, setObjects);
    const list = liveList(path);
    const look = () =>
      setObjects({
        items: list.items as unknown as readonly T[],
        isLoaded: list.isLoaded,
        error: list.error,
      });
    if (list.isLoaded) look();
    return list.subscribe(look);
  }, [path, at?.revision]);
  return path === undefined ? NOTHING : objects;
}

function readPast<T>(path: string, at: Moment, show: (objects: Objects<T>) => void): () => void {
  const stop = new AbortController();
  listAt<T>(path, at, { signal: stop.signal }).then(
    (items) => show({ items, isLoaded: true }),
    (error: unknown) => stop.signal.aborted || show({ items: [], isLoaded: true, error: asApiError(error) }),
  );
  return () => stop.abort();
}
