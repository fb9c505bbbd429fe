/**
 * Thrown when an invariant is violated. This always indicates a bug in this package or in the code that
 * drives it, never bad input. The Raft node must then stop.
 */
export class RaftInvariantError extends Error {
  /** The invariant's ID, as listed in the README, e.g. `RAFT-4`. */
  readonly invariant: string;
  constructor(invariant: string, message: string) {
    super(`invariant ${invariant} broken: ${message}`);
    this.name = 'RaftInvariantError';
    this.invariant = invariant;
  }
}

export function assert(condition: boolean, invariant: string, message: string): asserts condition {
  if (!condition) throw new RaftInvariantError(invariant, message);
}

/** Always throws. Call it in the `default` case of an exhaustive switch. */
export function unreachable(value: never): never {
  throw new RaftInvariantError('EXHAUSTIVE', `unexpected ${JSON.stringify(value)}`);
}
