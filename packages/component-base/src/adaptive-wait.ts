import { isTuned } from './tuning.ts';

/**
 * The disk counts as slow once slow calls outnumber fast calls by this much. An occasional slow call
 * therefore has no effect.
 */
const SLOW_COUNT_MAX = 4;
const SKIPPED_MIN = 8;
const SKIPPED_MAX = 256;

/**
 * Decides whether a disk write may block the thread. Writes may block as long as most of them take only
 * microseconds. After several slow writes, only an occasional write may block, with exponential backoff
 * between these attempts. On a disk that takes 10 ms per write, only about one write in 250 blocks.
 */
export class AdaptiveWait {
  readonly #quickMs: number;
  #slowCount = 0;
  #skip = 0;
  #skipped = SKIPPED_MIN;

  constructor(quickMs: number) {
    this.#quickMs = quickMs;
  }

  mayBlock(): boolean {
    if (!isTuned) return false;
    if (this.#skip === 0) return true;
    this.#skip--;
    return false;
  }

  took(ms: number): void {
    if (ms <= this.#quickMs) {
      this.#slowCount = Math.max(0, this.#slowCount - 1);
      if (this.#slowCount === 0) this.#skipped = SKIPPED_MIN;
      return;
    }
    if (++this.#slowCount < SLOW_COUNT_MAX) return;
    // Keep the count just below the limit, so that a single slow call disables blocking again when it is
    // retried.
    this.#slowCount = SLOW_COUNT_MAX - 1;
    this.#skip = this.#skipped;
    this.#skipped = Math.min(SKIPPED_MAX, this.#skipped * 2);
  }
}
