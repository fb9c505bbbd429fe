/** An interface to time, so that the simulator and tests can control it. All values are in milliseconds. */
export interface Clock {
  /** Wall-clock time since the epoch. Use it for timestamps, never for measuring durations. */
  now(): number;
  /** Monotonic ms: for deadlines and durations. */
  monotonic(): number;
  /**
   * Calls `fn` once after `delayMs`. Returns a timer that can cancel the call. A pending timer keeps the
   * process alive.
   */
  setTimer(delayMs: number, fn: () => void): Timer;
  /** Resolves after `delayMs`; rejects with the signal's reason when it is aborted first. */
  sleep(delayMs: number, signal?: AbortSignal): Promise<void>;
}

export interface Timer {
  cancel(): void;
}

/**
 * The last result of `rfc3339` in this process. An API server formats the current time several times for each
 * write.
 */
let formatted = { second: Number.NaN, text: '' };

/** Formats a time like `metav1.Time`, as RFC 3339 in UTC with whole seconds: `2026-01-31T09:00:00Z`. */
export function rfc3339(ms: number): string {
  const second = Math.floor(ms / 1000);
  if (second !== formatted.second)
    formatted = { second, text: `${new Date(ms).toISOString().slice(0, 19)}Z` };
  return formatted.text;
}

/** Formats a time like `metav1.MicroTime`, as RFC 3339 with microseconds. */
export function rfc3339Micro(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 23)}000Z`;
}

/**
 * Longer periods are divided into several ticks, because large clusters use long periods and need their load
 * spread out.
 */
const TICK_MS_MAX = 1000;

/**
 * Returns `periodMs`, shortened so that it ends on a tick of the wall clock. Components use it to renew their
 * leases at the same moment, so that the renewals share etcd messages and disk writes and wake the servers
 * only once.
 *
 * If the next tick is very close, the period is counted from that tick, because the caller's timer may have
 * fired slightly early.
 */
export function msToBeat(nowMs: number, periodMs: number): number {
  const tickMs = periodMs / Math.ceil(periodMs / TICK_MS_MAX);
  const lateMs = nowMs % tickMs;
  return periodMs - (lateMs > 0.95 * tickMs ? lateMs - tickMs : lateMs);
}

const AWAKE_SLICES = 5;

/**
 * Like `clock.setTimer`, for a timeout that judges a peer. After a stall of this process, an ordinary timer
 * fires before the responses that arrived meanwhile are read. This one waits in several slices, so a stall
 * uses up only one of them, and I/O is handled between them.
 */
export function setAwakeTimer(clock: Pick<Clock, 'setTimer'>, delayMs: number, fn: () => void): Timer {
  const wait = (slices: number): Timer =>
    clock.setTimer(delayMs / AWAKE_SLICES, () => (slices === 1 ? fn() : void (timer = wait(slices - 1))));
  let timer = wait(AWAKE_SLICES);
  return { cancel: () => timer.cancel() };
}

const WALL_CHECK_MS = 30_000;

/**
 * Like `clock.setTimer`, for a deadline that follows the wall clock. Ordinary timers stand still while the
 * machine sleeps. This one also fires, at most 30 s late, once the wall clock has advanced by `delayMs`.
 */
export function setWallTimer(clock: Clock, delayMs: number, fn: () => void): Timer {
  const dueMs = clock.now() + delayMs;
  const wait = (restMs: number): Timer => {
    const leftMs = Math.min(restMs, dueMs - clock.now());
    if (leftMs <= WALL_CHECK_MS) return clock.setTimer(Math.max(0, leftMs), fn);
    return clock.setTimer(WALL_CHECK_MS, () => void (timer = wait(leftMs - WALL_CHECK_MS)));
  };
  let timer = delayMs <= WALL_CHECK_MS ? clock.setTimer(delayMs, fn) : wait(delayMs);
  return { cancel: () => timer.cancel() };
}

/** Implements `sleep` with any clock's timer. */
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
