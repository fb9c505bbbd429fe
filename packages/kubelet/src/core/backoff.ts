/**
 * The same back-off as upstream. There is no delay after the first failure. Then the delay starts at 10 s and
 * doubles with each failure, up to 5 min by default. It is reset once 10 min have passed without a failure.
 * This module is pure: the caller passes in the time.
 */
const INITIAL_MS = 10_000;
const MAX_MS = 300_000;

interface Entry {
  readonly delayMs: number;
  readonly updatedMs: number;
}

export class Backoff {
  readonly #entries = new Map<string, Entry>();
  readonly #maxMs: number;

  constructor(maxMs = MAX_MS) {
    this.#maxMs = maxMs;
  }

  /** Returns how long `key` still has to wait after a failure at `eventMs`, or 0 if it may be retried now. */
  remainingMs(key: string, eventMs: number, nowMs: number): number {
    const entry = this.#entries.get(key);
    if (entry === undefined || this.#isStale(entry, eventMs)) return 0;
    return Math.max(0, eventMs + entry.delayMs - nowMs);
  }

  /** Returns the current back-off delay, for use in messages. */
  delayMs(key: string): number {
    return this.#entries.get(key)?.delayMs ?? 0;
  }

  /** Call this when another attempt begins. It increases the delay that follows the next failure. */
  next(key: string, eventMs: number, nowMs: number): void {
    const entry = this.#entries.get(key);
    const fresh = entry === undefined || this.#isStale(entry, eventMs);
    const delayMs = Math.min(fresh ? INITIAL_MS : entry.delayMs * 2, this.#maxMs);
    this.#entries.set(key, { delayMs, updatedMs: nowMs });
  }

  /** Removes all keys that begin with `prefix`. */
  forget(prefix: string): void {
    for (const key of this.#entries.keys()) if (key.startsWith(prefix)) this.#entries.delete(key);
  }

  #isStale(entry: Entry, eventMs: number): boolean {
    return eventMs - entry.updatedMs > MAX_MS * 2;
  }
}

/** Formats a duration like Go: `100ms`, `10s`, `1m20s`, `5m0s`. */
export function goDuration(ms: number): string {
  if (ms > 0 && ms < 1000) return `${ms}ms`;
  const seconds = Math.round(ms / 1000);
  const minutes = Math.floor(seconds / 60);
  return minutes === 0 ? `${seconds}s` : `${minutes}m${seconds % 60}s`;
}
