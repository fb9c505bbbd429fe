import { errorMessage } from '@kubelab/component-base';
import type { CallInfo, ServerStream, ServiceHandlers } from './handlers.ts';
import {
  type CallRequest,
  type CallResponse,
  type CallsRequest,
  type CallsResponse,
  KUBE_API_SERVICE,
  type WatchRequest,
  type WatchResponse,
} from './kube-api.ts';
import { loadProto } from './proto.ts';
import { GrpcServer } from './grpc-server/server.ts';
import { RpcError, StatusCode } from './status.ts';
import type { Init } from './wire.ts';

export type KubeWatchStream = ServerStream<WatchRequest, Init<WatchResponse>>;
type CallsStream = ServerStream<CallsRequest, Init<CallsResponse>>;

export interface KubeApiHandlers {
  /** Handles one API request. API errors are returned in a normal response; the RPC itself only fails if this method throws. */
  call(request: CallRequest, call: CallInfo): Promise<CallResponse>;
  /** Serves a watch stream. Resolves when the stream should end. */
  watch(stream: KubeWatchStream): Promise<void>;
}

/** Serves kubelab.api.v1.KubeApi on a gRPC server. */
export function addKubeApiService(server: GrpcServer, handlers: KubeApiHandlers): void {
  const services: ServiceHandlers = {
    unary: { Call: (request: CallRequest, call) => handlers.call(request, call) },
    bidi: {
      Calls: (stream: CallsStream) => serveCalls(stream, handlers),
      Watch: (stream: KubeWatchStream) => handlers.watch(stream),
    },
  };
  server.addService(loadProto('kubelab-api').service(KUBE_API_SERVICE), services);
  server.acceptBatches();
}

/**
 * Serves older clients, which multiplex their calls on one stream. Resolves when the client has sent its last request and all responses
 * have been sent.
 */
async function serveCalls(stream: CallsStream, handlers: KubeApiHandlers): Promise<void> {
  const running = new Map<number, { readonly gone: AbortController; readonly answered: Promise<void> }>();
  stream.signal.addEventListener('abort', () => {
    for (const { gone } of running.values()) gone.abort(stream.signal.reason);
  });
  for await (const { id, request } of stream) {
    if (!request) {
      running.get(id)?.gone.abort(new RpcError(StatusCode.CANCELLED, 'cancelled by the client'));
      continue;
    }
    if (running.has(id)) throw new RpcError(StatusCode.INVALID_ARGUMENT, `call ${id} is already in progress`);
    // Apply backpressure: send no further responses until the client has read the earlier ones.
    await stream.drained();
    if (stream.isOver) return;
    const gone = new AbortController();
    const answered = answerTo(request, gone.signal).then((answer) => {
      running.delete(id);
      stream.write({ id, ...answer });
    });
    running.set(id, { gone, answered });
  }
  await Promise.all(running.values().map(({ answered }) => answered));

  async function answerTo(request: CallRequest, signal: AbortSignal): Promise<Init<CallsResponse>> {
    const { path, clientCommonName, clientCertificate, peer } = stream;
    const call: CallInfo = {
      path,
      header: (name) => stream.header(name),
      headers: () => stream.headers(),
      clientCommonName,
      clientCertificate,
      deadlineMs: undefined,
      signal,
      peer,
    };
    try {
      return { response: await handlers.call(request, call) };
    } catch (error) {
      return { failure: errorMessage(error) };
    }
  }
}

/** Creates a gRPC server that serves only the KubeApi service. */
export function kubeApiServer(handlers: KubeApiHandlers): GrpcServer {
  const server = new GrpcServer({ receiveBytesMax: RECEIVE_BYTES_MAX });
  addKubeApiService(server, handlers);
  return server;
}

/** Upstream's size limit for a request body, plus room for the gRPC envelope. */
const RECEIVE_BYTES_MAX = 4 * 1024 * 1024;
