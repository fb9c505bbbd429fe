import { type Clock, errorMessage, type Logger } from '@kubelab/component-base';
import { NotFreshError } from '../cache/freshness.ts';
import { StoreError } from '../store/store.ts';

const RETRY_MS = 1000;

/**
 * Repeats an idempotent step of the start while etcd is slow or unavailable. On a busy machine, exiting
 * instead would only add the cost of another start.
 */
export async function retryWhileEtcdIsSlow(
  step: () => Promise<unknown>,
  { clock, log, signal }: { readonly clock: Clock; readonly log: Logger; readonly signal: AbortSignal },
): Promise<void> {
  for (;;) {
    try {
      await step();
      return;
    } catch (error) {
      const isSlow =
        error instanceof StoreError && (error.kind === 'unavailable' || error.kind === 'unknown');
      if (!isSlow && !(error instanceof NotFreshError)) throw error;
      log.warn('etcd did not respond during the start, retrying', { err: errorMessage(error) });
      await clock.sleep(RETRY_MS, signal);
    }
  }
}
