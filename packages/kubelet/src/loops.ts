import { type Clock, logFailure, type Logger } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';

/**
 * Runs `work` immediately and then after each interval, until the signal is aborted. Errors are passed to
 * `onError` and do not end the loop.
 */
export async function repeat(
  { clock, intervalMs, signal }: { clock: Clock; intervalMs: number; signal: AbortSignal },
  work: () => Promise<void>,
  onError: (err: unknown) => void,
): Promise<void> {
  while (!signal.aborted) {
    await work().catch(onError);
    await clock.sleep(intervalMs, signal).catch(harmless('only an abort interrupts the sleep'));
  }
}

/**
 * Runs `work` after each interval, until the signal is aborted. A failure is logged, and does not end the
 * loop.
 */
export async function every(
  { clock, log }: { readonly clock: Clock; readonly log: Logger },
  ms: number,
  signal: AbortSignal,
  work: () => Promise<void>,
): Promise<void> {
  for (;;) {
    await clock.sleep(ms, signal).catch(harmless('only an abort interrupts the sleep'));
    if (signal.aborted) return;
    await work().catch((error: unknown) => logFailure(log, 'a periodic task failed', error));
  }
}

/**
 * Returns a function that runs `work` once and shares the result among all callers. After a failure, the next
 * call tries again.
 */
export function onceWithRetry<T>(work: () => Promise<T>): () => Promise<T> {
  let result: Promise<T> | undefined;
  return () =>
    (result ??= work().catch((error: unknown) => {
      result = undefined;
      throw error;
    }));
}

/** A sleep between loop iterations that can be interrupted. */
export class Pause {
  #woken = new AbortController();

  /** Interrupts the current sleep, or the next one if the loop is not sleeping. */
  wake(): void {
    this.#woken.abort();
  }

  async take(clock: Clock, ms: number, signal: AbortSignal): Promise<void> {
    await clock
      .sleep(ms, AbortSignal.any([this.#woken.signal, signal]))
      .catch(harmless('only an abort interrupts the sleep'));
    this.#woken = new AbortController();
  }
}
