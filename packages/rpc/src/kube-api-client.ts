import { type CallStream, Channel } from './channel.ts';
import type { Metadata } from './grpc-client/call.ts';
import type { ChannelOptions } from './grpc-client/connection.ts';
import {
  type CallRequest,
  type CallResponse,
  KUBE_API_SERVICE,
  type WatchRequest,
  type WatchResponse,
} from './kube-api.ts';
import { loadProto } from './proto.ts';
import { SharedCalls } from './shared-calls.ts';
import { isRpcError } from './status.ts';
import type { Init } from './wire.ts';

export type KubeWatchCall = CallStream<Init<WatchRequest>, WatchResponse>;

export interface KubeApiCallOptions {
  /** `Bearer …`, for callers without a client certificate. */
  readonly authorization?: string | undefined;
  readonly timeoutMs?: number | undefined;
}

export interface KubeApiClient {
  readonly url: string;
  /** Rejects with `RpcError` only if the API server did not answer. */
  call(request: Init<CallRequest>, options?: KubeApiCallOptions): Promise<CallResponse>;
  /** One stream for all watches of a component. Emits 'data', and 'error' or 'end' when it is over; `cancel()` ends it. */
  watch(options?: Pick<KubeApiCallOptions, 'authorization'>): KubeWatchCall;
  close(): void;
}

/** Lists and larger bodies get a stream of their own, so that they do not hold up other calls, such as the renewal of a lease. */
const SHARED_BODY_BYTES_MAX = 64 * 1024;

/** A client of one API server's gRPC port. */
export function kubeApiClient(url: string, options: ChannelOptions = {}): KubeApiClient {
  const service = loadProto('kubelab-api').service(KUBE_API_SERVICE);
  const channel = new Channel(url, options);
  let shared: SharedCalls | undefined;
  /** False for a server of an older version. */
  let servesCalls = true;
  return {
    url,
    async call(request, { authorization, timeoutMs } = {}) {
      const isSmall = request.verb !== 'list' && (request.body?.length ?? 0) <= SHARED_BODY_BYTES_MAX;
      // Only a call of its own is certainly not sent if its time ends while the connection is being made.
      if (!channel.isReady) shared?.end();
      else if (isSmall && servesCalls && timeoutMs !== undefined) {
        try {
          return await sharedFor(authorization).call(request, timeoutMs);
        } catch (error) {
          if (!isRpcError(error, 'UNIMPLEMENTED')) throw error;
          servesCalls = false;
        }
      }
      return channel.unary(service, 'Call', request, { metadata: metadataOf(authorization), timeoutMs });
    },
    watch: ({ authorization } = {}) =>
      channel.bidi(service, 'Watch', { metadata: metadataOf(authorization) }),
    close() {
      shared?.end();
      channel.close();
    },
  };

  function sharedFor(authorization: string | undefined): SharedCalls {
    if (shared === undefined || shared.isOver || shared.authorization !== authorization) {
      shared?.end();
      shared = new SharedCalls(
        channel.bidi(service, 'Calls', { metadata: metadataOf(authorization) }),
        authorization,
      );
    }
    return shared;
  }
}

function metadataOf(authorization: string | undefined): Metadata {
  return authorization === undefined ? {} : { authorization };
}
