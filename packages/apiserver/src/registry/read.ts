import { CONTROL_PLANE_HINT, errors, queryBoolean } from '@kubelab/api';
import type { CacheEntry } from '../cache/entry.ts';
import { CONTINUE_TTL_MS, decodeContinue, encodeContinue, NEWEST_REVISION } from '../core/continue-token.ts';
import { type ListOptions, listOptions, type VersionRule, versionOfGet } from '../core/list-options.ts';
import type { Objects } from '../objects/objects.ts';
import { inShard, type Selection, selectionOf } from '../objects/selection.ts';
import { entriesAs } from '../objects/views.ts';
import type { Outcome } from '../request/messages.ts';
import { prefixEnd, StoreError } from '../store/store.ts';
import { type Call, keyOfCall } from './call.ts';
import type { Registry } from './registry.ts';
import { refuseUnreadable } from './unreadable.ts';

/** How long a read waits for a revision that this server has not reached yet. */
const FUTURE_VERSION_WAIT_MS = 3000;

export async function getObject(call: Call, objects: Objects): Promise<CacheEntry> {
  if (queryBoolean(call.query.get('export')))
    throw errors.badRequest('the export parameter, deprecated since v1.14, is no longer supported');
  await reach(objects, versionOfGet(call.query, call.info));
  const cache = objects.of(call.resource);
  const entry = cache.get(keyOfCall(call));
  if (entry !== undefined) return entry;
  const reason = cache.unreadable.get(keyOfCall(call));
  if (reason !== undefined) throw errors.internalError(reason);

  // The pods that represent the control plane show this node name.
  if (call.resource.kind === 'Node' && call.resource.group === '' && call.info.name === 'control-plane')
    call.warnings.add(
      `Pods that show the node "control-plane" represent processes outside the nodes. ${CONTROL_PLANE_HINT}`,
    );
  throw errors.notFound(call.resource, call.info.name);
}

/**
 * Waits until the cache is recent enough for the request's `resourceVersion`. Throws a 504 error if the cache
 * does not catch up in time.
 */
export async function reach(objects: Objects, rule: VersionRule): Promise<void> {
  switch (rule.type) {
    case 'most-recent':
      return objects.upToDate();
    case 'any':
      if (!objects.cache.isSynced) await objects.upToDate();
      return;
    case 'not-older':
    case 'exact':
      if (await objects.cache.waitFor(rule.revision, FUTURE_VERSION_WAIT_MS)) return;
      throw errors.tooLargeResourceVersion(rule.revision, objects.cache.revision);
  }
}

export async function listObjects(call: Call, { objects, flags, gated }: Registry): Promise<Outcome> {
  const options = listOptions(call.query, 'list');
  const selection = inShard(
    selectionOf(call.resource, call.info.namespace, options),
    call.query,
    gated.features,
  );
  const nowMs = objects.clock.now();
  const list = { selection, options, start: selection.keyPrefix, sinceMs: nowMs };
  if (options.continueToken !== undefined) {
    const { revision, start, sinceMs = nowMs } = decodeContinue(options.continueToken);
    if (!start.startsWith(selection.keyPrefix))
      throw errors.badRequest('invalid continue token: continue key is not valid');
    if (nowMs - sinceMs > CONTINUE_TTL_MS) throw expiredToken(start);
    if (revision !== NEWEST_REVISION) return pageAt(call, objects, { ...list, revision, start, sinceMs });
    await objects.upToDate();
    return pageNow(call, objects, { ...list, revision: objects.cache.revision, start });
  }
  await reach(objects, options.version);
  if (options.version.type === 'exact')
    return pageAt(call, objects, { ...list, revision: options.version.revision });
  // Upstream's watch cache ignores the limit of a list with `resourceVersion=0`.
  const limit = options.version.type === 'any' && flags['watch-cache'] ? 0 : options.limit;
  return pageNow(call, objects, {
    ...list,
    options: { ...options, limit },
    revision: objects.cache.revision,
  });
}

/** One page of a list: the selection, the revision and the first key. */
interface PageRequest {
  readonly selection: Selection;
  readonly options: ListOptions;
  readonly revision: number;
  readonly start: string;
  readonly sinceMs: number;
}

/**
 * Reads one page of a list from the cache. `changed` has the state at `at.revision` of the objects that have
 * changed since.
 */
async function pageNow(
  call: Call,
  objects: Objects,
  at: PageRequest,
  changed?: ReadonlyMap<string, CacheEntry | undefined>,
): Promise<Outcome> {
  const { selection, options, start } = at;
  refuseUnreadable(call.resource, objects.of(call.resource), selection);
  const isSelected = (entry: CacheEntry) =>
    entry.key >= start && entry.key.startsWith(selection.keyPrefix) && selection.matches(entry);
  // A list with a selector has no `remainingItemCount`, so the search can stop at the next page's first
  // entry.
  const canStop = options.limit > 0 && selection.isNarrowed && selection.matchesView === undefined;
  const found = Iterator.from(candidates(call, objects, at))
    .filter((entry) => !changed?.has(entry.key) && isSelected(entry))
    .take(canStop ? options.limit + 1 : Number.POSITIVE_INFINITY)
    .toArray();
  const earlier = [...(changed?.values() ?? [])].filter((entry) => entry !== undefined).filter(isSelected);
  const all = earlier.length === 0 ? found : [...found, ...earlier].sort(byKey);
  return page(await selectedViews(call, selection, all), at);
}

function byKey(a: CacheEntry, b: CacheEntry): number {
  return a.key < b.key ? -1 : 1;
}

async function selectedViews(
  { resource }: Call,
  { matchesView }: Selection,
  entries: readonly CacheEntry[],
): Promise<readonly CacheEntry[]> {
  return matchesView === undefined ? entries : (await entriesAs(resource, entries)).filter(matchesView);
}

/**
 * Returns the cache entries that may match the selection, narrowed down by key, by index (the pods of one
 * node) or by namespace.
 */
function candidates(call: Call, objects: Objects, { selection, start }: PageRequest): Iterable<CacheEntry> {
  const cache = objects.of(call.resource);
  if (selection.key !== undefined) return [cache.get(selection.key)].filter((entry) => entry !== undefined);
  if (selection.indexed === undefined) return cache.listFrom(selection.keyPrefix, start);
  return cache
    .byIndex(selection.indexed.index, selection.indexed.value)
    .filter((entry) => entry.key.startsWith(selection.keyPrefix))
    .toSorted(byKey);
}

function page(found: readonly CacheEntry[], { options, selection, revision, sinceMs }: PageRequest): Outcome {
  const { shardInfo } = selection;
  const head = { resourceVersion: String(revision), ...(shardInfo && { shardInfo }) };
  const next = options.limit > 0 ? found[options.limit] : undefined;
  if (next === undefined) return { kind: 'list', entries: found, meta: head };
  const meta = {
    ...head,
    continue: encodeContinue({ revision, start: next.key, sinceMs }),
    ...(selection.isNarrowed ? {} : { remainingItemCount: found.length - options.limit }),
  };
  return { kind: 'list', entries: found.slice(0, options.limit), meta };
}

/**
 * Reads a page at an exact revision. Usually the cache's history still has the changes since then. Otherwise
 * the page is read from etcd, which keeps the revision until it is compacted.
 */
async function pageAt(call: Call, objects: Objects, at: PageRequest): Promise<Outcome> {
  const { selection, options, revision, start } = at;
  const to = selection.keyPrefix === '' ? '\u{10ffff}' : prefixEnd(selection.keyPrefix);
  const changesInCache = () =>
    objects.cache.isSynced && objects.cache.revision >= revision
      ? objects.of(call.resource).changedSince(revision)
      : undefined;
  try {
    // Read from etcd even if the cache has the data, because only etcd knows whether the revision is
    // compacted. The resource may change during that read, so check the cache again afterwards.
    if (changesInCache()) await objects.rangeAt(call.resource, { from: start, to: `${start}\0`, revision });
    const changed = changesInCache();
    if (changed) return await pageNow(call, objects, at, changed);
    // Read one extra entry to find where the next page starts. With a selector, the whole range has to be
    // read.
    const limit = options.limit > 0 && !selection.isNarrowed ? options.limit + 1 : undefined;
    const { entries, count } = await objects.rangeAt(call.resource, { from: start, to, revision, limit });
    const found = entries.filter((entry) => selection.matches(entry));
    const outcome = page(await selectedViews(call, selection, found), at);
    if (outcome.kind !== 'list' || outcome.meta.remainingItemCount === undefined) return outcome;
    return { ...outcome, meta: { ...outcome.meta, remainingItemCount: count - options.limit } };
  } catch (error) {
    throw unlistable(error, objects, at);
  }
}

function unlistable(error: unknown, objects: Objects, { options, revision, start }: PageRequest): unknown {
  if (!(error instanceof StoreError)) return error;
  if (error.kind === 'future-revision')
    return errors.tooLargeResourceVersion(revision, objects.cache.revision);
  if (error.kind !== 'compacted') return error;
  if (options.continueToken === undefined)
    return errors.expired('The resourceVersion for the provided list is too old.');
  return expiredToken(start);
}

function expiredToken(start: string): Error {
  return errors.expired(CONTINUE_EXPIRED, encodeContinue({ revision: NEWEST_REVISION, start }));
}

/** Upstream's message, which clients show to users. */
const CONTINUE_EXPIRED = [
  'The provided continue parameter is too old to display a consistent list result.',
  'You can start a new list without the continue parameter, or use the continue token in this response to',
  'retrieve the remainder of the results. Continuing with the provided token results in an inconsistent list -',
  'objects that were created, modified, or deleted between the time the first chunk was returned and now',
  'may show up in the list.',
].join(' ');
