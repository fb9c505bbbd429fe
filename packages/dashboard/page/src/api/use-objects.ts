import { useEffect, useState } from 'preact/hooks';
import { asApiError } from './http.ts';
import {
  AS_OBJECTS,
  itemsOf,
  type KubeObject,
  type ListAnswer,
  liveList,
  NO_OBJECTS,
  type Objects,
} from './live-list.ts';
import { kubeAt, type Moment, moment } from './moment.ts';
import { poll } from './poll.ts';
import { useStore } from './store.ts';

export type { Objects };

const RETRY_MS = 2000;

/**
 * Returns a collection's objects. Watches them while the dashboard shows the live state. If it shows a past
 * revision, lists them at that revision instead.
 */
export function useObjects<T extends KubeObject>(path: string | undefined, accept?: string): Objects<T> {
  return useObjectsAt(path, useStore(moment), accept);
}

export function useObjectsAt<T extends KubeObject>(
  path: string | undefined,
  at: Moment | undefined,
  accept = AS_OBJECTS,
): Objects<T> {
  const [key, revision] = [`${accept} ${path}`, at?.revision];
  const [read, setRead] = useState<{ key: string; revision?: number | undefined; objects: Objects }>();
  useEffect(() => {
    if (path === undefined) return undefined;
    const show = (objects: Objects) => setRead({ key, revision, objects });
    if (at !== undefined) return readPast(path, at, accept, show);

    const list = liveList(path, accept);
    if (list.objects !== NO_OBJECTS) show(list.objects);
    return list.subscribe(() => show(list.objects));
  }, [key, revision]);

  if (path === undefined || read?.key !== key) return NO_OBJECTS;
  // The objects of the previous moment stay until the chosen one has been read, so that the view does not
  // flicker.
  return (read.revision === revision ? read.objects : { ...read.objects, isOld: true }) as Objects<T>;
}

function readPast(path: string, at: Moment, accept: string, show: (objects: Objects) => void) {
  return poll(async (signal) => {
    try {
      const list = await kubeAt<ListAnswer>(path, at, { accept, signal });
      const columns = list.columnDefinitions ?? [];
      if (!signal.aborted) show({ items: itemsOf(list), columns, isLoaded: true, isOld: false });
      return undefined;
    } catch (thrown) {
      const error = asApiError(thrown);
      if (!signal.aborted) show({ ...NO_OBJECTS, error });
      return error.isTemporary ? RETRY_MS : undefined;
    }
  });
}
