import type { Clock } from '@kubelab/component-base';

/** Does the work now and after each interval, until the signal is aborted. A failure is passed to `onError` and does not end the loop. */
export async function repeat(
  { clock, intervalMs, signal }: { clock: Clock; intervalMs: number; signal: AbortSignal },
  work: () => Promise<void>,
  onError: (err: unknown) => void,
): Promise<void> {
  while (!signal.aborted) {
    await work().catch(onError);
    await clock.sleep(intervalMs, signal).catch(() => undefined);
  }
}

/** The pause of a loop that others can cut short. */
export class Pause {
  #woken = new AbortController();

  /** Ends the present pause, or else the next one as soon as it begins. */
  wake(): void {
    this.#woken.abort();
  }

  async take(clock: Clock, ms: number, signal: AbortSignal): Promise<void> {
    await clock.sleep(ms, AbortSignal.any([this.#woken.signal, signal])).catch(() => undefined);
    this.#woken = new AbortController();
  }
}
