/**
 * Thrown when an invariant is violated. This always indicates a bug in kubelab, never bad input. It fails
 * only the request or reconciliation in which it is thrown (see `internal-errors.ts`). In etcd, it makes the
 * process exit.
 */
export class AssertionError extends Error {
  readonly invariant: string;
  constructor(invariant: string, message?: string) {
    super(
      message === undefined ? `invariant ${invariant} broken` : `invariant ${invariant} broken: ${message}`,
    );
    this.name = 'AssertionError';
    this.invariant = invariant;
  }
}

/** Checks an invariant, identified by an id such as `RAFT-4`. Assertions are also enabled in production. */
export function assert(condition: boolean, invariant: string, message?: string): asserts condition {
  if (!condition) throw new AssertionError(invariant, message);
}

/**
 * Thrown when shared state, such as a cache or a queue, is corrupt. Only a restart repairs that, so the
 * process exits.
 */
export class SharedStateError extends AssertionError {}

/** Checks an invariant of state that many requests or reconciliations depend on. */
export function assertShared(condition: boolean, invariant: string, message?: string): asserts condition {
  if (!condition) throw new SharedStateError(invariant, message);
}

/** Throws an assertion error. Call it in the `default` case of an exhaustive switch. */
export function unreachable(value: never): never {
  throw new AssertionError('EXHAUSTIVE', `unexpected ${JSON.stringify(value)}`);
}

/**
 * Asserts that a value is present and returns it. Use it where the surrounding code already guarantees that.
 */
export function must<T>(value: T | undefined | null, what = 'a value'): T {
  if (value === undefined || value === null) throw new AssertionError('MUST', `${what} is missing`);
  return value;
}

/** Reports whether an error indicates a bug in kubelab, as opposed to a failed call or a rejected input. */
export function isInternalError(error: unknown): boolean {
  // `fetch` reports a network error as a TypeError with a cause.
  if (error instanceof TypeError && error.cause !== undefined) return false;
  return [AssertionError, TypeError, RangeError, ReferenceError].some((type) => error instanceof type);
}
