import { type ApiError, errors } from '@kubelab/api';
import { type Clock, parseDuration } from '@kubelab/component-base';
import type { RequestInfo } from '../core/request-info.ts';
import type { ApiRequest } from './messages.ts';

/** Upstream's limits: for any request, and for a write of one object after it has left its queue. */
const REQUEST_MS_MAX = 60_000;
const WRITE_MS_MAX = 34_000;
const WRITES = new Set(['create', 'update', 'patch', 'delete']);

const REQUEST_TIMED_OUT =
  'the server was unable to return a response in the time allotted, but may still be processing the request';
const WRITE_TIMED_OUT = 'request did not complete within requested timeout - context deadline exceeded';

/**
 * The time that a request may take: the client's `?timeout=`, but no more than upstream allows.
 * Invariants
 *   TIME-1  a request starts no write after its time is up or its client has gone
 */
export class TimeLimit {
  readonly totalMs: number;
  readonly #clock: Clock;
  readonly #gone: AbortSignal;
  #deadlineMs: number;
  #message = REQUEST_TIMED_OUT;
  #hasExpired = false;

  constructor({ query, signal }: Pick<ApiRequest, 'query' | 'signal'>, clock: Clock) {
    const wantedMs = parseDuration(query.get('timeout') ?? '') ?? 0;
    this.totalMs = wantedMs > 0 ? Math.min(wantedMs, REQUEST_MS_MAX) : REQUEST_MS_MAX;
    this.#clock = clock;
    this.#gone = signal;
    this.#deadlineMs = clock.monotonic() + this.totalMs;
  }

  /** Throws 504 if the time is up or the client has gone. */
  check(): void {
    this.leftMs();
  }

  /** Returns the remaining time, which is positive. Throws like `check`. */
  leftMs(): number {
    const leftMs = this.#deadlineMs - this.#clock.monotonic();
    if (leftMs <= 0 || this.#hasExpired || this.#gone.aborted) throw this.#error();
    return leftMs;
  }

  /**
   * Runs `serve`, and rejects with 504 when the time is up. `serve` then continues until its next `check`.
   */
  run<T>({ verb }: RequestInfo, serve: () => Promise<T>): Promise<T> {
    if (WRITES.has(verb) && this.leftMs() > WRITE_MS_MAX) {
      this.#deadlineMs = this.#clock.monotonic() + WRITE_MS_MAX;
      this.#message = WRITE_TIMED_OUT;
    }
    const result = Promise.withResolvers<T>();
    const timer = this.#clock.setTimer(this.leftMs(), () => {
      this.#hasExpired = true;
      result.reject(this.#error());
    });
    serve().then(result.resolve, result.reject);
    return result.promise.finally(() => timer.cancel());
  }

  #error(): ApiError {
    return errors.timeout(this.#message);
  }
}
