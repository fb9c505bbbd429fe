import { setTimeout as delay } from 'node:timers/promises';

const INTERVAL_MS = { min: 50, max: 1000 };

/**
 * Polls until `check` returns a truthy value, and returns it. On a timeout, throws with the last error or value in the message.
 *
 * Without `everyMs`, the interval grows to a tenth of the time waited so far, because a check that starts kubectl takes CPU from the lab.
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
