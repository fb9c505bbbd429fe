import { setTimeout as delay } from 'node:timers/promises';

const INTERVAL_MS = { min: 50, max: 1000 };

/**
 * Polls until `check` returns a truthy value, and returns that value. On a timeout, throws an error that
 * includes the last error or value.
 *
 * Unless `everyMs` is set, the polling interval grows to a tenth of the time waited so far. This leaves more
 * CPU for the lab, because some checks start a kubectl process.
 */
export async function eventually<T>(
  what: string,
  check: () => Promise<T> | T,
  timeoutMs = 10_000,
  everyMs?: number,
): Promise<NonNullable<T>> {
  const startMs = performance.now();
  for (;;) {
    let last: unknown;
    try {
      const value = await check();
      if (value) return value;
      last = value;
    } catch (error) {
      last = error;
    }
    const waitedMs = performance.now() - startMs;
    if (waitedMs > timeoutMs) {
      throw new Error(
        `not within ${timeoutMs} ms: ${what}; last: ${last instanceof Error ? last.message : JSON.stringify(last)}`,
      );
    }
    await delay(everyMs ?? Math.min(Math.max(waitedMs / 10, INTERVAL_MS.min), INTERVAL_MS.max));
  }
}
