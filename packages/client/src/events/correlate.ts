/**
 * Decides whether an event becomes a new object, increases the count of an existing one, or is dropped. Pure;
 * corresponds to upstream's EventCorrelator.
 * Invariants
 *   EVT-1  a repeated event (equal except for the time) increases the count of one object
 *   EVT-2  if more than SIMILAR_MAX events within the interval have the same object and reason but different
 *          messages, they become one "combined" event
 *   EVT-3  one object may raise BURST_MAX events of each type (Normal or Warning), then one every REFILL_MS
 *   EVT-4  memory use is limited; the least recently used entry is dropped first
 */
import type { ObjectReference } from '@kubelab/api';

export interface EventInput {
  readonly about: ObjectReference;
  readonly type: string;
  readonly reason: string;
  readonly message: string;
  readonly nowMs: number;
}

export type Verdict =
  | { readonly action: 'create'; readonly key: string; readonly message: string }
  | { readonly action: 'count'; readonly key: string; readonly message: string; readonly series: EventSeries }
  | { readonly action: 'drop' };

/** An Event object on the API server, with the number of occurrences that it records. */
export interface EventSeries {
  readonly name: string;
  readonly namespace: string;
  readonly count: number;
}

const SIMILAR_MAX = 10;
const SIMILAR_INTERVAL_MS = 10 * 60_000;
const BURST_MAX = 25;
const REFILL_MS = 5 * 60_000;
const REMEMBERED_MAX = 1024;

export class EventCorrelator {
  readonly #series = new LruMap<EventSeries>();
  readonly #similar = new LruMap<{ messages: Set<string>; lastMs: number }>();
  readonly #buckets = new LruMap<{ tokens: number; atMs: number }>();

  judge(event: EventInput): Verdict {
    const { about, type, reason } = event;
    const object = [about.kind, about.namespace, about.name, about.uid, about.apiVersion].join('|');
    if (!this.#mayRaise(`${object}|${type}`, event.nowMs)) return { action: 'drop' };
    const similar = this.#similarTo([object, type, reason].join('|'), event);
    const isCombined = similar > SIMILAR_MAX;
    const message = isCombined ? `(combined from similar events): ${event.message}` : event.message;
    const part = about.fieldPath ?? '';
    const key = [object, part, type, reason, isCombined ? '' : message].join('|');
    const series = this.#series.get(key);
    if (series === undefined) return { action: 'create', key, message };
    return { action: 'count', key, message, series };
  }

  /** Call this when the server has stored the event. */
  remember(key: string, series: EventSeries): void {
    this.#series.set(key, series);
  }
  forget(key: string): void {
    this.#series.delete(key);
  }

  #mayRaise(key: string, nowMs: number): boolean {
    const bucket = this.#buckets.get(key) ?? { tokens: BURST_MAX, atMs: nowMs };
    const tokens = Math.min(BURST_MAX, bucket.tokens + (nowMs - bucket.atMs) / REFILL_MS);
    const may = tokens >= 1;
    this.#buckets.set(key, { tokens: may ? tokens - 1 : tokens, atMs: nowMs });
    return may;
  }

  /** Records the event's message, and returns the number of distinct messages among recent similar events. */
  #similarTo(key: string, event: EventInput): number {
    const known = this.#similar.get(key);
    const isRecent = known !== undefined && event.nowMs - known.lastMs <= SIMILAR_INTERVAL_MS;
    const messages = isRecent ? known.messages : new Set<string>();
    if (messages.size <= SIMILAR_MAX) messages.add(event.message);
    this.#similar.set(key, { messages, lastMs: event.nowMs });
    return messages.size;
  }
}

/** An LRU cache. A Map preserves insertion order, so the first key is the least recently used. */
class LruMap<V> {
  readonly #entries = new Map<string, V>();
  get(key: string): V | undefined {
    const value = this.#entries.get(key);
    if (value !== undefined) this.set(key, value);
    return value;
  }
  set(key: string, value: V): void {
    this.#entries.delete(key);
    this.#entries.set(key, value);
    if (this.#entries.size <= REMEMBERED_MAX) return;
    const oldest = this.#entries.keys().next();
    if (oldest.done !== true) this.#entries.delete(oldest.value);
  }
  delete(key: string): void {
    this.#entries.delete(key);
  }
}
