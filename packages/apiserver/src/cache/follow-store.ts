import type { Clock } from '@kubelab/component-base';
import {
  type KeyValue,
  type Store,
  StoreError,
  type StoreWatch,
  type StoreWatchHandlers,
  type StoreWatchRequest,
} from '../store/store.ts';

const RETRY_MS = 100;

export interface FollowHandlers extends Omit<StoreWatchHandlers, 'onConnected'> {
  /** Called if etcd no longer has the data that the earlier events came from. The watch has ended by then. */
  onReplaced(): void;
}

/**
 * Watches etcd, and notices when its data is replaced, for example by a snapshot or another data directory.
 * Revisions alone do not show that, because the new data may have a higher one. So after each connection,
 * events wait until etcd has confirmed the last write that we saw: the same key, revision and value. `newest`
 * is the last write before `request.startRevision`.
 */
export function followStore(
  { store, clock }: { readonly store: Store; readonly clock: Clock },
  { newest: first, ...request }: StoreWatchRequest & { readonly newest: KeyValue | undefined },
  handlers: FollowHandlers,
): StoreWatch {
  let newest = first;
  let reached = request.startRevision - 1;
  let connectionCount = 0;
  let isClosed = false;
  /** The deliveries that wait for the confirmation. */
  let held: (() => void)[] | undefined;
  const deliver = (delivery: () => void): void =>
    held === undefined ? delivery() : void held.push(delivery);

  const watch = store.watch(request, {
    onEvents: (events, revision) =>
      deliver(() => {
        newest = events.findLast((event) => event.type === 'put')?.kv ?? newest;
        reached = Math.max(reached, revision);
        handlers.onEvents(events, revision);
      }),
    onProgress: (revision) =>
      deliver(() => {
        reached = Math.max(reached, revision);
        handlers.onProgress(revision);
      }),
    onConnected: () => void confirm(++connectionCount),
    onClosed(reason, error) {
      isClosed = true;
      handlers.onClosed(reason, error);
    },
  });
  return { requestProgress: () => watch.requestProgress(), close };

  function close(): void {
    isClosed = true;
    watch.close();
  }

  async function confirm(connection: number): Promise<void> {
    // Events from an earlier connection that was never confirmed may come from other data.
    const hasUnconfirmed = held !== undefined && held.length > 0;
    const deliveries = (held ??= []);
    // If there is no write to confirm, only the connection that follows the initial read is trusted.
    const isSame = newest === undefined ? connection === 1 : await isStored(newest, connection);
    if (isClosed || connection !== connectionCount) return;
    held = undefined;
    if (isSame && !hasUnconfirmed) for (const delivery of deliveries) delivery();
    else {
      close();
      handlers.onReplaced();
    }
  }

  /**
   * If etcd has compacted the write's revision, looks for it at the last revision that we saw. Returns false
   * if that is gone too.
   */
  async function isStored({ key, modRevision, value }: KeyValue, connection: number): Promise<boolean> {
    for (let at = modRevision; ;) {
      try {
        const { revision, kvs } = await store.range({ key, revision: at });
        const [found] = kvs;
        return (
          revision >= reached &&
          found?.modRevision === modRevision &&
          Buffer.compare(found.value, value) === 0
        );
      } catch (error) {
        const kind = error instanceof StoreError ? error.kind : undefined;
        if (kind === 'compacted' && at < reached) {
          at = reached;
          continue;
        }
        if (kind === 'compacted' || kind === 'future-revision') return false;
      }
      await clock.sleep(RETRY_MS);
      if (isClosed || connection !== connectionCount) return false;
    }
  }
}
