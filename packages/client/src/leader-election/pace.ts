/**
 * How much slower than usual the machine is, judged by the last rounds of an election. A lab's lease lasts only a few seconds. On a starved
 * machine a new leader needs longer than that to fill its caches, so one after the other would lose the lease before it did any work.
 */

/** The median of this many rounds counts, so that the one slow round at a server's death changes nothing. */
const ROUNDS = 5;
/** A lease lasts at least as long as this many rounds. */
const ROUNDS_PER_LEASE = 100;
/** No lease is made longer than that of Kubernetes' own components. */
const LEASE_MS_MAX = 15_000;

export class Pace {
  #roundsMs: readonly number[] = [];

  /** To be called with the time from when a round was due until its answer was there. */
  record(roundMs: number): void {
    this.#roundsMs = [...this.#roundsMs, roundMs].slice(-ROUNDS);
  }

  /** The factor, at least 1, by which a lease of this duration and its deadlines are stretched. */
  stretch(leaseMs: number): number {
    const sorted = this.#roundsMs.toSorted((a, b) => a - b);
    const usualMs = sorted[Math.floor((sorted.length - 1) / 2)] ?? 0;
    return Math.max(1, Math.min(ROUNDS_PER_LEASE * usualMs, LEASE_MS_MAX) / leaseMs);
  }
}
