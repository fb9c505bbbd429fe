/**
 * Waits for a write as long as the API server may work on it. A write can wait in a queue or for a slow
 * webhook. A client that gave up earlier and tried again could create an object twice.
 * Invariants
 *   CLIENT-4  a write is abandoned only after the server's own time limit, or if the server stops responding
 */
import { type Clock, setAwakeTimer } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { CallRequest } from '@kubelab/rpc/kube-api';
import type { Server } from './servers.ts';
import { type Transport, TransportError, type TransportResponse } from './transport.ts';

/** Slightly longer than the API server's limit for a request. */
const WRITE_TIMEOUT_MS = 65_000;
/** After this long without any response, the server gets a health check, and as long again to answer it. */
const SILENCE_MS = 5_000;
const PROBE = { verb: 'get', path: '/livez', query: '', contentType: '', body: new Uint8Array(0) } as const;

/** Thrown if the server answered neither a write nor a health check. */
export class SilenceError extends TransportError {}

interface WriteDeps {
  readonly server: Server;
  readonly transport: Transport;
  readonly clock: Clock;
}

export function awaitWrite(request: CallRequest, deps: WriteDeps): Promise<TransportResponse> {
  const { server, transport, clock } = deps;
  const abandoned = new AbortController();
  const result = Promise.withResolvers<TransportResponse>();
  let timer = listen(false);
  transport.call(request, WRITE_TIMEOUT_MS, abandoned.signal).then(result.resolve, result.reject);
  return result.promise.finally(() => timer.cancel());

  function listen(isProbing: boolean) {
    const sinceMs = clock.monotonic();
    return setAwakeTimer(clock, SILENCE_MS, () => {
      const isSilent = server.heardAtMs < sinceMs;
      if (isSilent && isProbing) {
        result.reject(new SilenceError(server.url, 'timed out', { maybeSent: true, timedOut: true }));
        return abandoned.abort();
      }
      timer = listen(isSilent);
      if (isSilent) probe().catch(harmless('the server then stays silent'));
    });
  }

  async function probe(): Promise<void> {
    await transport.call(PROBE, WRITE_TIMEOUT_MS);
    server.heardAtMs = clock.monotonic();
  }
}
