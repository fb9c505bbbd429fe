/** Converts stored objects to the requested API version. */
import { ApiError, errors, type KubeObject } from '@kubelab/api';
import type { ServedResource } from '@kubelab/api/server';
import { errorMessage } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { CacheEntry, encodeForStore } from '../cache/entry.ts';
import { Change, type EventSource, type OutEvent, type WatchEnd } from '../cache/watcher.ts';
import type { Outcome } from '../request/messages.ts';
import { waitOutside } from '../request/outside-waits.ts';

/**
 * A cache of the conversion results that did not need a webhook, keyed by entry and then by target schema.
 */
const views = new WeakMap<CacheEntry, Map<string, CacheEntry>>();
/** Webhook conversions in progress. Concurrent readers of the same object share the result. */
const inFlight = new WeakMap<CacheEntry, Map<string, PartOfBatch>>();
interface PartOfBatch {
  readonly batch: Promise<readonly CacheEntry[]>;
  readonly index: number;
}
/**
 * The size limits for one batch of objects sent to a conversion webhook. The webhook's response is limited to
 * 3 MiB.
 */
const BATCH_OBJECTS_MAX = 500;
const BATCH_BYTES_MAX = 1024 * 1024;
/** A stored object's `kind` and `apiVersion` appear within this many bytes of its start. */
const TYPE_WITHIN_BYTES = 512;

function isCurrent(entry: CacheEntry, { apiVersion, conversion }: ServedResource): boolean {
  if (conversion === undefined) return true;
  return entry.revision >= conversion.sinceRevision && hasVersion(entry, apiVersion);
}

function hasVersion(entry: CacheEntry, apiVersion: string): boolean {
  return entry.bytes.toString('latin1', 0, TYPE_WITHIN_BYTES).includes(`"apiVersion":"${apiVersion}"`);
}

/** Returns whether the object is stored in a version other than the current storage version. */
export function isStoredInOldVersion({ conversion }: ServedResource, stored: CacheEntry): boolean {
  const today = conversion?.storedApiVersion;
  return today !== undefined && !hasVersion(stored, today);
}

/** Converts the entries to the API version of `resource`. Throws if a conversion webhook fails. */
export async function entriesAs(
  resource: ServedResource,
  entries: readonly CacheEntry[],
): Promise<readonly CacheEntry[]> {
  const { conversion, schema, apiVersion } = resource;
  if (conversion === undefined) return entries;
  const missing = entries.filter(
    (entry) => !isCurrent(entry, resource) && views.get(entry)?.has(schema) !== true,
  );
  if (missing.length === 0) return entries.map((entry) => views.get(entry)?.get(schema) ?? entry);
  const isForWebhook = (entry: CacheEntry): boolean =>
    conversion.asksWebhook === true && !hasVersion(entry, apiVersion);
  const local = missing.filter((entry) => !isForWebhook(entry));
  const converted = await convertAll(resource, local);
  for (const [i, entry] of local.entries()) remember(views, entry, schema, converted[i] ?? entry);
  const remote = missing.filter(isForWebhook);
  // This request may also wait for a conversion that another request has started.
  const asked = remote.length === 0 ? undefined : await waitOutside(() => askWebhook(resource, remote));
  return entries.map((entry) => asked?.get(entry) ?? views.get(entry)?.get(schema) ?? entry);
}

async function askWebhook(
  resource: ServedResource,
  entries: readonly CacheEntry[],
): Promise<ReadonlyMap<CacheEntry, CacheEntry>> {
  const { schema } = resource;
  for (const part of batchesOf(entries.filter((entry) => inFlight.get(entry)?.has(schema) !== true))) {
    const batch = convertAll(resource, part).finally(() => {
      for (const entry of part) inFlight.get(entry)?.delete(schema);
    });
    batch.catch(harmless('the code below awaits the batch and gets the error'));
    for (const [index, entry] of part.entries()) remember(inFlight, entry, schema, { batch, index });
  }
  const parts = entries.map((entry) => ({ entry, part: inFlight.get(entry)?.get(schema) }));
  const answers = new Map<CacheEntry, CacheEntry>();
  for (const { entry, part } of parts) {
    const view = part && (await part.batch)[part.index];
    if (view !== undefined) answers.set(entry, view);
  }
  return answers;
}

function* batchesOf(entries: readonly CacheEntry[]): Generator<readonly CacheEntry[]> {
  let batch: CacheEntry[] = [];
  let bytes = 0;
  for (const entry of entries) {
    if (batch.length === BATCH_OBJECTS_MAX || (bytes > 0 && bytes + entry.bytes.length > BATCH_BYTES_MAX)) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(entry);
    bytes += entry.bytes.length;
  }
  if (batch.length > 0) yield batch;
}

async function convertAll(
  { conversion }: ServedResource,
  entries: readonly CacheEntry[],
): Promise<readonly CacheEntry[]> {
  if (conversion === undefined || entries.length === 0) return entries;
  const objects = await conversion.fromStored(entries.map((entry) => entry.copy()));
  return entries.map((entry, i) => {
    const object = objects[i];
    if (object === undefined) throw errors.internalError('a conversion returned too few objects');
    const view = CacheEntry.fromStored(entry.key, entry.revision, encodeForStore(object, entry), 'MODIFIED');
    // Most objects do not change, and then need no second copy in memory.
    return view.bytes.equals(entry.bytes) ? entry : view;
  });
}

function remember<Value>(
  map: WeakMap<CacheEntry, Map<string, Value>>,
  entry: CacheEntry,
  schema: string,
  value: Value,
): void {
  const known = map.get(entry) ?? new Map<string, Value>();
  map.set(entry, known.set(schema, value));
}

export async function entryAs(resource: ServedResource, entry: CacheEntry): Promise<CacheEntry> {
  return isCurrent(entry, resource) ? entry : ((await entriesAs(resource, [entry]))[0] ?? entry);
}

/** Converts an object from any version to the storage version. */
export async function toStored({ conversion }: ServedResource, object: KubeObject): Promise<KubeObject> {
  if (conversion === undefined) return object;
  const isReset = object.metadata.managedFields?.length === 0;
  const stored = await conversion.toStored(object);
  // Conversion drops empty lists, but an empty `managedFields` must be kept, because it clears the managed
  // fields.
  return isReset ? { ...stored, metadata: { ...stored.metadata, managedFields: [] } } : stored;
}

export async function outcomeAs(resource: ServedResource, outcome: Outcome): Promise<Outcome> {
  if (resource.conversion === undefined) return outcome;
  switch (outcome.kind) {
    case 'entry':
      return { ...outcome, entry: await entryAs(resource, outcome.entry) };
    case 'list':
      return { ...outcome, entries: [...(await entriesAs(resource, outcome.entries))] };
    case 'watch':
      return { ...outcome, watcher: new ConvertedWatch(resource, outcome.watcher, outcome.matchesView) };
    default:
      return outcome;
  }
}

/** A watch whose events are converted in batches and in order. */
class ConvertedWatch implements EventSource {
  readonly #resource: ServedResource;
  readonly #source: EventSource;
  readonly #matches: ((view: CacheEntry) => boolean) | undefined;
  #ready: OutEvent[] = [];
  /** True when the source has ended and all of its events were read. */
  #isDrained = false;

  constructor(resource: ServedResource, source: EventSource, matches?: (view: CacheEntry) => boolean) {
    this.#matches = matches;
    this.#resource = resource;
    this.#source = source;
  }

  get ended(): WatchEnd | undefined {
    return this.#isDrained && this.#ready.length === 0 ? (this.#source.ended ?? 'stopped') : undefined;
  }

  take(): OutEvent[] {
    return this.#ready.splice(0);
  }

  async wait(): Promise<void> {
    let events = this.#source.take();
    if (events.length === 0) {
      await this.#source.wait();
      events = this.#source.take();
    }
    if (events.length === 0) {
      this.#isDrained = this.#source.ended !== undefined;
      return;
    }
    try {
      this.#ready = await this.#converted(events);
    } catch (error) {
      const { status } = error instanceof ApiError ? error : errors.internalError(errorMessage(error));
      this.#ready = [{ type: 'ERROR', status }];
      this.#isDrained = true;
      this.#source.close('stopped');
    }
  }

  close(why: WatchEnd): void {
    this.#source.close(why);
  }

  async #converted(events: readonly OutEvent[]): Promise<OutEvent[]> {
    const matches = this.#matches;
    // The previous state is only needed with a selector, to tell whether an object has started or stopped
    // matching.
    const entries = events.flatMap((event) => {
      if (!('entry' in event)) return [];
      return matches === undefined || event.previous === undefined
        ? [event.entry]
        : [event.entry, event.previous];
    });
    const converted = await entriesAs(this.#resource, entries);
    const views = new Map(entries.map((entry, i) => [entry, converted[i]]));
    return events.flatMap((event): OutEvent | OutEvent[] => {
      if (!('entry' in event)) return event;
      const entry = views.get(event.entry) ?? event.entry;
      if (matches === undefined) return { type: event.type, entry };
      if (event.previous === undefined) return matches(entry) ? { type: event.type, entry } : [];
      const previous = views.get(event.previous);
      return new Change({ type: 'put', revision: entry.revision, entry, previous }).seenBy({ matches }) ?? [];
    });
  }
}
