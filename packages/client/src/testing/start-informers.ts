import type { InformerFactory } from '../types.ts';

/** Starts all requested informers and waits for them to sync. Abort the returned controller to stop them. */
export async function startInformers(
  informers: InformerFactory,
  stop = new AbortController(),
): Promise<AbortController> {
  informers.start(stop.signal);
  await informers.waitForSync(stop.signal);
  return stop;
}
