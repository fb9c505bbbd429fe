import { errors } from '@kubelab/api';
import { type EventSource, RefusedWatch } from '../cache/watcher.ts';
import { type ListOptions, listOptions } from '../core/list-options.ts';
import type { Objects } from '../objects/objects.ts';
import { inShard, type Selection, selectionOf } from '../objects/selection.ts';
import type { Outcome } from '../request/messages.ts';
import type { Call } from './call.ts';
import { reach } from './read.ts';
import type { Registry } from './registry.ts';
import { refuseUnreadable } from './unreadable.ts';

const WATCH_TIMEOUT_MAX_SECONDS = 24 * 3600;

/**
 * Starts a watch, which the listener then streams. If the requested resourceVersion is too old, the watch
 * sends an ERROR event and ends, which makes clients relist. The request itself is not rejected, because
 * clients would retry it forever.
 */
export async function watchObjects(call: Call, { objects, flags, gated }: Registry): Promise<Outcome> {
  const options = listOptions(call.query, 'watch');
  if (options.version.type === 'exact')
    throw errors.badRequest('watches do not support exact matching of the resource version');
  // A watch on the path of a single object (`/watch/…/name`) is treated like a field selector on
  // `metadata.name`.
  const selected = selectionOf(call.resource, call.info.namespace, withName(call, options));
  const selection = inShard(selected, call.query, gated.features);
  const watcher = await open(call, objects, options, selection);
  return {
    kind: 'watch',
    watcher: call.tracer?.watching(call.resource, watcher, objects.cache.revision) ?? watcher,
    matchesView: selection.matchesView,
    timeoutMs: timeoutOf(options, objects, flags['min-request-timeout']),
  };
}

function withName(call: Call, options: ListOptions): Pick<ListOptions, 'labelSelector' | 'fieldSelector'> {
  if (call.info.name === '' || options.fieldSelector !== '') return options;
  return { ...options, fieldSelector: `metadata.name=${call.info.name}` };
}

async function open(
  call: Call,
  objects: Objects,
  options: ListOptions,
  selection: Selection,
): Promise<EventSource> {
  const cache = objects.of(call.resource);
  refuseUnreadable(call.resource, cache, selection);
  const wantsBookmarks = options.allowWatchBookmarks;
  const fromNow = (initialEventsEndAt?: number) =>
    cache.watchFromNow(objects.cache.revision, selection, { wantsBookmarks, initialEventsEndAt });
  if (options.sendInitialEvents === true) {
    await reach(objects, options.version);
    // The bookmark after the initial events is only sent to clients that accept bookmarks.
    return fromNow(wantsBookmarks ? objects.cache.revision : undefined);
  }
  const { version } = options;
  if (version.type === 'not-older') {
    if (!objects.cache.isSynced) await objects.upToDate();
    if ((await objects.cache.isAheadOfStore(version.revision)) || objects.cache.isLost(version.revision))
      return new RefusedWatch(
        errors.expired(`the store was restored to before resource version ${version.revision}`),
      );
    const watcher = cache.watchFrom(version.revision, selection, { wantsBookmarks });
    if (watcher !== undefined) return watcher;
    return new RefusedWatch(errors.expired(`too old resource version: ${version.revision} (${cache.floor})`));
  }
  await reach(objects, version);
  if (options.sendInitialEvents !== false) return fromNow();
  const watcher = cache.watchFrom(objects.cache.revision, selection, { wantsBookmarks });
  if (watcher === undefined)
    throw errors.internalError('the latest resource version is not in the watch cache');
  return watcher;
}

/**
 * Returns the watch timeout. The default is random, up to twice `minSeconds`, so that clients do not all
 * reconnect at once.
 */
function timeoutOf(options: ListOptions, { random }: Objects, minSeconds: number): number {
  const seconds = options.timeoutSeconds;
  if (seconds !== undefined && seconds > 0) return Math.min(seconds, WATCH_TIMEOUT_MAX_SECONDS) * 1000;
  const minMs = Math.min(Math.ceil(minSeconds), WATCH_TIMEOUT_MAX_SECONDS) * 1000;
  return minMs + random.int(minMs);
}
