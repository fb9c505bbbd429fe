import type { Clock } from '@kubelab/component-base';
import type { OutEvent } from '../cache/watcher.ts';
import type { WatchResponse } from '../request/messages.ts';

/**
 * Passes watch events to `write` in batches, as fast as `write` accepts them, until the watch ends or times
 * out, or the client disconnects.
 */
export async function pumpWatch(
  { watcher, timeoutMs }: WatchResponse,
  deps: { readonly clock: Clock; readonly signal: AbortSignal },
  write: (batch: readonly OutEvent[]) => Promise<void> | void,
): Promise<void> {
  const { clock, signal } = deps;
  const close = () => watcher.close('stopped');
  const timer = clock.setTimer(timeoutMs, close);
  signal.addEventListener('abort', close, { once: true });
  if (signal.aborted) close();
  try {
    for (;;) {
      const batch = watcher.take();
      if (batch.length > 0) await write(batch);
      else if (watcher.ended === undefined) await watcher.wait();
      else return;
    }
  } finally {
    timer.cancel();
    signal.removeEventListener('abort', close);
    watcher.close('stopped');
  }
}
