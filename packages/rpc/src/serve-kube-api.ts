import type { CallInfo, ServerStream, ServiceHandlers } from './handlers.ts';
import {
  type CallRequest,
  type CallResponse,
  KUBE_API_SERVICE,
  type WatchRequest,
  type WatchResponse,
} from './kube-api.ts';
import { loadProto } from './proto.ts';
import { GrpcServer } from './grpc-server/server.ts';
import type { Init } from './wire.ts';

export type KubeWatchStream = ServerStream<WatchRequest, Init<WatchResponse>>;

export interface KubeApiHandlers {
  /**
   * Handles one API request. API errors are returned in a normal response; the RPC itself only fails if this
   * method throws.
   */
  call(request: CallRequest, call: CallInfo): Promise<CallResponse>;
  /** Serves a watch stream. Resolves when the stream should end. */
  watch(stream: KubeWatchStream): Promise<void>;
}

/** Serves kubelab.api.v1.KubeApi on a gRPC server. */
export function addKubeApiService(server: GrpcServer, handlers: KubeApiHandlers): void {
  const services: ServiceHandlers = {
    unary: { Call: (request: CallRequest, call) => handlers.call(request, call) },
    bidi: {
      Watch: (stream: KubeWatchStream) => handlers.watch(stream),
    },
  };
  server.addService(loadProto('kubelab-api').service(KUBE_API_SERVICE), services);
  server.acceptBatches();
}

/** Creates a gRPC server that serves only the KubeApi service. */
export function kubeApiServer(handlers: KubeApiHandlers): GrpcServer {
  const server = new GrpcServer({ receiveBytesMax: RECEIVE_BYTES_MAX });
  addKubeApiService(server, handlers);
  return server;
}

/** Upstream's size limit for a request body, plus room for the gRPC envelope. */
const RECEIVE_BYTES_MAX = 4 * 1024 * 1024;
