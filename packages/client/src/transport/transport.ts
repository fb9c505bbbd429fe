import type { KubeObject, Status } from '@kubelab/api';
import type { CallRequest, CallResponse } from '@kubelab/rpc/kube-api';

/**
 * A connection to one API server. There are two implementations: `rest.ts` (any Kubernetes API server) and
 * `grpc.ts` (kubelab's own protocol).
 */
export interface Transport {
  /** Resolves with the server's response, including errors. Throws `TransportError` if there was none. */
  call(request: CallRequest, timeoutMs: number, signal?: AbortSignal): Promise<TransportResponse>;
  /**
   * Yields the frames of one watch. The iteration ends normally when the server ends the watch or `signal` is
   * aborted. Throws `ApiError` if the server rejects the watch, and `TransportError` if the connection is
   * lost.
   */
  watch(path: string, query: string, signal: AbortSignal): AsyncIterable<WatchFrame>;
  close(): void;
}

export interface TransportResponse extends CallResponse {
  /** The value of the `Retry-After` header, if the transport provides it. */
  readonly retryAfterSeconds?: number | undefined;
}

export type WatchFrame =
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK'; readonly object: KubeObject }
  | { readonly type: 'ERROR'; readonly object: Status };

export function textOf(body: Uint8Array): string {
  return Buffer.from(body.buffer, body.byteOffset, body.byteLength).toString('utf8');
}

/**
 * Thrown if the server did not respond: the connection was refused, was reset, timed out, or was closed
 * because another call found that the server is down.
 */
export class TransportError extends Error {
  readonly server: string;
  /** True if the request may have reached the server, in which case a write must not be retried. */
  readonly maybeSent: boolean;
  readonly timedOut: boolean;
  constructor(server: string, why: string, facts: TransportFacts) {
    super(`${server}: ${why}`, { cause: facts.cause });
    this.name = 'TransportError';
    this.server = server;
    this.maybeSent = facts.maybeSent;
    this.timedOut = facts.timedOut ?? false;
  }
}

interface TransportFacts {
  readonly maybeSent: boolean;
  readonly timedOut?: boolean | undefined;
  readonly cause?: unknown;
}
