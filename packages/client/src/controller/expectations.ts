import type { Clock } from '@kubelab/component-base';
import type { ObjectKey } from '../types.ts';

interface Expected {
  createCount: number;
  /**
   * Keys or UIDs of the objects to be deleted. It is a set because a deletion may be observed twice: when
   * `deletionTimestamp` is set, and when the object is removed.
   */
  readonly deletions: Set<string>;
  readonly sinceMs: number;
}

/** Expectations expire after this time, as in upstream, on the assumption that the watch event was lost. */
const EXPIRE_MS = 5 * 60_000;

/**
 * Creations and deletions that a controller has requested but that its cache does not show yet. Until the
 * cache shows them, a decision based on it would repeat them.
 * Invariant
 *   EXP-1  areMet(key) is false from the request until every creation and deletion for that key has been
 *          observed (or 5 minutes have passed)
 */
export class Expectations {
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #byKey = new Map<ObjectKey, Expected>();

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock;
  }

  /** Call this before the first write of a pass. Adds to any pending expectations. */
  expect(key: ObjectKey, what: { readonly creations?: number; readonly deletions?: Iterable<string> }): void {
    const open = this.areMet(key) ? undefined : this.#byKey.get(key);
    this.#byKey.set(key, {
      createCount: (open?.createCount ?? 0) + (what.creations ?? 0),
      deletions: new Set([...(open?.deletions ?? []), ...(what.deletions ?? [])]),
      sinceMs: this.#clock.monotonic(),
    });
  }
  expectCreations(key: ObjectKey, count: number): void {
    this.expect(key, { creations: count });
  }
  expectDeletions(key: ObjectKey, deletions: Iterable<string>): void {
    this.expect(key, { deletions });
  }

  /**
   * Call this when an object that the controller created appears in the cache, or when creating one has
   * failed.
   */
  creationObserved(key: ObjectKey, count = 1): void {
    const expected = this.#byKey.get(key);
    if (expected !== undefined) expected.createCount = Math.max(0, expected.createCount - count);
  }
  /**
   * Call this when the cache shows that an object is deleted or terminating, or when a deletion has failed.
   */
  deletionObserved(key: ObjectKey, deleted: string): void {
    this.#byKey.get(key)?.deletions.delete(deleted);
  }

  areMet(key: ObjectKey): boolean {
    if (this.msUntilExpiry(key) === 0) this.forget(key);
    return this.msUntilExpiry(key) === undefined;
  }

  /**
   * Returns undefined if nothing is expected. No event marks the expiry, so a controller must requeue the
   * key.
   */
  msUntilExpiry(key: ObjectKey): number | undefined {
    const expected = this.#byKey.get(key);
    if (expected === undefined || expected.createCount + expected.deletions.size === 0) return undefined;
    return Math.max(0, expected.sinceMs + EXPIRE_MS + 1 - this.#clock.monotonic());
  }

  forget(key: ObjectKey): void {
    this.#byKey.delete(key);
  }
}
