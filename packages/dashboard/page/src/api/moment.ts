import { parseApiPath } from '@kubelab/inspect/api-path';
import { ApiError, kube } from './http.ts';
import type { Ask } from './source.ts';
import { Store } from './store.ts';
import type { Replay } from '@kubelab/inspect/recording';

/** The point in time that the UI shows: now, or one of etcd's earlier revisions. */
export interface Moment {
  readonly revision: number;
  readonly timeMs: number;
}

export const moment = new Store<Moment | undefined>(undefined);

/**
 * Reads a list or an object as it was at the etcd revision in `at`. A single object is read as a list with a
 * field selector, because a get request cannot ask for an exact revision.
 */
export async function kubeAt<T>(url: string, at: Moment | undefined, ask?: Ask): Promise<T> {
  const [path = '', search] = url.split('?');
  const [place, query] = [parseApiPath(path), new URLSearchParams(search)];
  if (at === undefined || place === undefined || query.has('resourceVersion')) return kube<T>(url, ask);
  query.set('resourceVersion', String(at.revision));
  query.set('resourceVersionMatch', 'Exact');
  if (place.name === undefined) return kube<T>(`${path}?${query.toString()}`, ask);
  query.set('fieldSelector', `metadata.name=${place.name}`);
  const collection = path.slice(0, path.lastIndexOf('/'));
  const { items } = await kube<{ items: readonly T[] | null }>(`${collection}?${query.toString()}`, ask);
  if (items?.[0] === undefined) throw new ApiError(404, undefined, 'The object did not exist at that time.');
  return items[0];
}

export async function listAt<T>(url: string, at: Moment | undefined, ask?: Ask): Promise<readonly T[]> {
  return (await kubeAt<{ items: readonly T[] | null }>(url, at, ask)).items ?? [];
}

/** Moves the replay to the given time. At the end of the recording, `moment` is set to undefined. */
export function goToTime(replay: Replay, wantedMs: number): void {
  const timeMs = Math.max(replay.startMs, wantedMs);
  moment.set(timeMs >= replay.endMs ? undefined : { revision: replay.revisionAt(timeMs), timeMs });
}

export function goToRevision(replay: Replay, wanted: number): void {
  const revision = Math.min(Math.max(replay.history.first, wanted), replay.history.last);
  moment.set({ revision, timeMs: replay.timeOf(revision) });
}

/** Reads an API path at the time that the page shows. Resolves with undefined if there is no such object. */
export function readShown<T>(path: string, ask?: Ask): Promise<T | undefined> {
  return kubeAt<T>(path, moment.value, ask).catch((error: unknown) => {
    if (error instanceof ApiError && (error.code === 404 || error.code === 410)) return undefined;
    throw error;
  });
}
