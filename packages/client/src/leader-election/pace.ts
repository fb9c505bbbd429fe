/**
 * Estimates from recent election rounds how overloaded the machine is, so that the lease can be extended. A
 * lab's lease lasts only a few seconds. On an overloaded machine, each new leader would lose it while still
 * filling its caches, before doing any work.
 */

/**
 * How many recent rounds the estimate is based on. It uses their median, so a single slow round during a
 * server failure has no effect.
 */
const ROUNDS = 5;
/** The lease duration is at least this many times the duration of one election round. */
const ROUNDS_PER_LEASE = 100;
/** A lease is never extended beyond the duration that Kubernetes' own components use. */
const LEASE_MS_MAX = 15_000;

export class Pace {
  #roundsMs: readonly number[] = [];

  /**
   * Records how long one leader election round took, from its scheduled start until the API server responded.
   */
  record(roundMs: number): void {
    this.#roundsMs = [...this.#roundsMs, roundMs].slice(-ROUNDS);
  }

  /** Returns the factor, at least 1, by which to multiply this lease duration and its deadlines. */
  stretch(leaseMs: number): number {
    const sorted = this.#roundsMs.toSorted((a, b) => a - b);
    const usualMs = sorted[Math.floor((sorted.length - 1) / 2)] ?? 0;
    return Math.max(1, Math.min(ROUNDS_PER_LEASE * usualMs, LEASE_MS_MAX) / leaseMs);
  }
}
