/**
 * A measured heartbeat gap or request latency is remembered for at least this long, and for at most twice as
 * long.
 */
const PACE_WINDOW_MS = 30_000;

/**
 * Tracks the highest request latency that has occurred at least twice, because one slow response does not
 * show that the machine is slow. As an exception, the latest request counts even if its latency has not
 * occurred again, but only for `newestCountsMs`.
 */
export class RepeatedWaits {
  readonly #newestCountsMs: number;
  readonly #earlier = new RecentMaximum();
  readonly #repeated = new RecentMaximum();
  #newest = { tookMs: 0, endMs: Number.NEGATIVE_INFINITY };

  constructor(newestCountsMs: number) {
    this.#newestCountsMs = newestCountsMs;
  }

  add(tookMs: number, nowMs: number): void {
    // Count requests that overlap in time as one sample, because a single stall delays all of them.
    if (nowMs - tookMs < this.#newest.endMs) {
      this.#newest = { tookMs: Math.max(tookMs, this.#newest.tookMs), endMs: nowMs };
      return;
    }
    this.#repeated.add(Math.min(this.#newest.tookMs, this.#earlier.longestMs(nowMs)), nowMs);
    this.#earlier.add(this.#newest.tookMs, nowMs);
    this.#newest = { tookMs, endMs: nowMs };
  }

  longestMs(nowMs: number): number {
    const { tookMs, endMs } = this.#newest;
    const isNew = nowMs - endMs <= this.#newestCountsMs;
    const again = Math.min(tookMs, this.#earlier.longestMs(nowMs));
    return Math.max(this.#repeated.longestMs(nowMs), isNew ? tookMs : again);
  }
}

/** The maximum of recent values, in constant space. */
export class RecentMaximum {
  #sinceMs = 0;
  #currentMs = 0;
  #previousMs = 0;

  add(ms: number, nowMs: number): void {
    this.#turn(nowMs);
    this.#currentMs = Math.max(this.#currentMs, ms);
  }

  longestMs(nowMs: number): number {
    this.#turn(nowMs);
    return Math.max(this.#currentMs, this.#previousMs);
  }

  #turn(nowMs: number): void {
    const ageMs = nowMs - this.#sinceMs;
    if (ageMs < PACE_WINDOW_MS) return;
    this.#previousMs = ageMs < 2 * PACE_WINDOW_MS ? this.#currentMs : 0;
    this.#currentMs = 0;
    this.#sinceMs = nowMs;
  }
}
