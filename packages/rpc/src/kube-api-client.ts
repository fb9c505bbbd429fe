import { type CallStream, Channel, type Metadata } from './channel.ts';
import type { ChannelOptions } from './grpc-js-client.ts';
import {
  type CallRequest,
  type CallResponse,
  KUBE_API_SERVICE,
  type WatchRequest,
  type WatchResponse,
} from './kube-api.ts';
import { loadProto } from './proto.ts';
import type { Init } from './wire.ts';

export type KubeWatchCall = CallStream<Init<WatchRequest>, WatchResponse>;

export interface KubeApiCallOptions {
  /** `Bearer …`, for callers without a client certificate. */
  readonly authorization?: string | undefined;
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface KubeApiClient {
  readonly url: string;
  /** Sends a request. Rejects with `RpcError` only if the API server did not respond. */
  call(request: Init<CallRequest>, options?: KubeApiCallOptions): Promise<CallResponse>;
  /**
   * Opens one stream for all of a component's watches. It emits 'data', and finally 'error' or 'end'.
   * `cancel()` closes it.
   */
  watch(options?: Pick<KubeApiCallOptions, 'authorization'>): KubeWatchCall;
  close(): void;
}

/** Creates a client for one API server's gRPC port. */
export function kubeApiClient(url: string, options: ChannelOptions = {}): KubeApiClient {
  const service = loadProto('kubelab-api').service(KUBE_API_SERVICE);
  const channel = new Channel(url, options);
  return {
    url,
    call: (request, { authorization, timeoutMs, signal } = {}) =>
      channel[request.verb === 'list' ? 'unary' : 'batched'](service, 'Call', request, {
        metadata: metadataOf(authorization),
        timeoutMs,
        signal,
      }),
    watch: ({ authorization } = {}) =>
      channel.bidi(service, 'Watch', { metadata: metadataOf(authorization) }),
    close: () => channel.close(),
  };
}

function metadataOf(authorization: string | undefined): Metadata {
  return authorization === undefined ? {} : { authorization };
}
