/** Time as an interface, so that the simulator and tests can own it. Units: milliseconds. */
export interface Clock {
  /** Wall clock, ms since the epoch: for timestamps that people read, never for measuring. */
  now(): number;
  /** Monotonic ms: for deadlines and durations. */
  monotonic(): number;
  /** Calls `fn` once after `delayMs`; cancel by the returned timer. A pending timer keeps the process alive. */
  setTimer(delayMs: number, fn: () => void): Timer;
  /** Resolves after `delayMs`; rejects with the signal's reason when it is aborted first. */
  sleep(delayMs: number, signal?: AbortSignal): Promise<void>;
}

export interface Timer {
  cancel(): void;
}

/** RFC 3339 in whole seconds UTC, as `metav1.Time` is written: `2026-01-31T09:00:00Z`. */
export function rfc3339(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 19)}Z`;
}

/** RFC 3339 with microseconds, as `metav1.MicroTime` is written. */
export function rfc3339Micro(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 23)}000Z`;
}

/** Longer periods are those of large clusters, whose members must not all come at once. */
const BEAT_MS_MAX = 1000;

/**
 * The time until work with this period is due again: at the next multiple of the period on the wall clock. Members that renew their leases
 * at the same moment share the store's messages and writes, and wake the servers once. A timer may fire a little early, so a beat that is
 * very near counts as the present one.
 */
export function msToBeat(nowMs: number, periodMs: number): number {
  if (periodMs > BEAT_MS_MAX) return periodMs;
  const leftMs = periodMs - (nowMs % periodMs);
  return leftMs < periodMs / 20 ? leftMs + periodMs : leftMs;
}

/** `sleep` on any clock, built from its timer. */
export function sleepOn(
  clock: Pick<Clock, 'setTimer'>,
  delayMs: number,
  signal?: AbortSignal,
): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) {
      reject(abortReason(signal));
      return;
    }
    const onAbort = () => {
      timer.cancel();
      if (signal !== undefined) reject(abortReason(signal));
    };
    const timer = clock.setTimer(delayMs, () => {
      signal?.removeEventListener('abort', onAbort);
      resolve();
    });
    signal?.addEventListener('abort', onAbort, { once: true });
  });
}

export function abortReason(signal: AbortSignal): Error {
  return signal.reason instanceof Error ? signal.reason : new Error('aborted');
}
