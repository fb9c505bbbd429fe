import { type ApiError, apiErrorFrom, type Status } from '@kubelab/api';
import type { Clock, Logger, Metrics } from '@kubelab/component-base';
import type { CallRequest } from '@kubelab/rpc/kube-api';
import { awaitWrite, SilenceError } from './await-write.ts';
import { recordRequest } from './request-metrics.ts';
import type { Server, Servers } from './servers.ts';
import { textOf, type Transport, TransportError, type TransportResponse } from './transport.ts';

export interface CallDeps {
  readonly servers: Servers;
  readonly clock: Clock;
  readonly log?: Logger;
  readonly metrics?: Metrics | undefined;
  transportTo(server: Server): Promise<Transport>;
}

const RETRY_AFTER_MAX_MS = 5_000;

/**
 * Makes one API call, trying the servers in turn until `timeoutMs` expires. Reads are retried on the next
 * server after any connection failure. Throws `ApiError` for an error response, and `TransportError` if there
 * was no response.
 *
 * CLIENT-1: a write is only retried if it was definitely not sent, or if the server responded with 429 or 503
 * and Retry-After.
 *
 * A write that `isPatient` may take longer than `timeoutMs` once it is sent: see `awaitWrite`.
 */
export async function callServers(
  deps: CallDeps,
  request: CallRequest,
  timeoutMs: number,
  isPatient = false,
): Promise<TransportResponse> {
  const { servers, clock } = deps;
  const isRead = request.verb === 'get' || request.verb === 'list';
  const deadlineMs = clock.monotonic() + timeoutMs;
  let lastError: Error | undefined;

  for (;;) {
    const { server, waitMs } = servers.pick();
    if (lastError !== undefined && clock.monotonic() + waitMs >= deadlineMs) throw lastError;
    if (waitMs > 0) await clock.sleep(Math.min(waitMs, deadlineMs - clock.monotonic()));

    const startMs = clock.monotonic();
    const since = server.lost.signal;
    const leftMs = Math.max(deadlineMs - startMs, 1);
    const record = (response?: TransportResponse) =>
      recordRequest(
        deps.metrics,
        { url: server.url, verb: request.verb, tookMs: clock.monotonic() - startMs },
        response,
      );
    try {
      // Give a read only half of the remaining time, so that another server can be tried if this one hangs.
      const attemptMs = isRead && servers.count > 1 ? leftMs / 2 : leftMs;
      const transport = await deps.transportTo(server);
      const response = await (isPatient && !isRead
        ? awaitWrite(request, { server, transport, clock })
        : transport.call(request, attemptMs));
      record(response);
      servers.heard(server);
      if (response.code < 400) return response;
      const refusal = refusalOf(response.code, response.body);
      const retryMs = retryDelayMs(response, refusal);
      if (retryMs === undefined) throw refusal;
      lastError = refusal;
      if (refusal.code === 503) servers.failed(server, refusal, since);
      if (refusal.code === 429 || servers.count === 1) {
        if (clock.monotonic() + retryMs >= deadlineMs) throw refusal;
        await clock.sleep(retryMs);
      }
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      record();
      // Report a server's very first failure at once, because a wrong address would otherwise go unmentioned
      // until the call gives up.
      if (server.heardAtMs < 0 && server.failureCount === 0)
        deps.log?.warn('failed to reach the API server', { err: error.message });
      // After a timeout, only mark the server as failed if it has been completely silent since this request
      // started.
      const isSilent = server.heardAtMs < startMs;
      if (!error.timedOut || isSilent || error instanceof SilenceError) servers.failed(server, error, since);
      if (error.maybeSent && !isRead) throw error;
      lastError = error;
    }
  }
}

/**
 * Converts an error response to an `ApiError`. If the body is not a Status, such as a proxy's error page, a
 * Status is synthesized.
 */
export function refusalOf(code: number, body: Uint8Array): ApiError {
  const text = textOf(body);
  try {
    const parsed = JSON.parse(text) as Partial<Status> | null;
    if (parsed?.kind === 'Status') return apiErrorFrom({ ...parsed, code: parsed.code ?? code });
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  return apiErrorFrom({ code, message: text.trim().slice(0, 1024) || `HTTP ${code}` });
}

/** Returns the delay before the call may be retried, or undefined if the error is not retryable. */
function retryDelayMs(response: TransportResponse, refusal: ApiError): number | undefined {
  const asked = response.retryAfterSeconds ?? refusal.retryAfterSeconds;
  if (asked === undefined || (response.code !== 429 && response.code !== 503)) return undefined;
  return Math.min(asked * 1000, RETRY_AFTER_MAX_MS);
}
