import { harmless } from '@kubelab/component-base/errors';
import { Backoff } from '../informer/backoff.ts';
import type { RuntimeDeps } from '../types.ts';
import type { Server, Servers } from './servers.ts';

const CHECK_FIRST_MS = 5_000;
const CHECK_MAX_MS = 30_000;

/**
 * Spreads clients over the API servers. Every client starts on the first server, because a lab starts the
 * other servers later. This function picks a random server as the client's preferred one and moves the client
 * to it. It also moves the client back after a failover.
 *
 * CLIENT-2: the client moves only after a separate request has shown that the server is ready, so no call
 * waits for a server that is down.
 *
 * `onPreferred` is called after each check if the client is then on its preferred server.
 */
export async function keepSpread(
  servers: Servers,
  isReady: (server: Server) => Promise<boolean>,
  { clock, random }: Pick<RuntimeDeps, 'clock' | 'random'>,
  signal: AbortSignal,
  onPreferred?: (server: Server) => void,
): Promise<void> {
  const preferred = servers.any();
  const backoff = new Backoff(CHECK_FIRST_MS, CHECK_MAX_MS, random);
  for (;;) {
    await clock.sleep(backoff.nextMs(), signal).catch(harmless('the abort is handled below'));
    if (signal.aborted) return;
    if (servers.isCurrent(preferred)) backoff.reset();
    else if ((await isReady(preferred)) && !signal.aborted) servers.moveTo(preferred);
    if (servers.isCurrent(preferred)) onPreferred?.(preferred);
  }
}
