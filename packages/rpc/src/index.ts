export { acceptMessages, refuseUpgrade, type Upgrade } from './message-stream/accept.ts';
export { MessageStream, type MessageStreamOptions } from './message-stream/client.ts';
export { MessageSocket } from './message-stream/message-socket.ts';
export { loadProto, type Proto, type ServiceDefinition } from './proto.ts';
export type * from './handlers.ts';
export { timeoutMsOf } from './grpc-server/headers.ts';
export { GrpcServer, type ServerOptions } from './grpc-server/server.ts';
export {
  addKubeApiService,
  type KubeApiHandlers,
  kubeApiServer,
  type KubeWatchStream,
} from './serve-kube-api.ts';
export {
  goStatusText,
  isRpcError,
  RpcError,
  rpcErrorFrom,
  StatusCode,
  type StatusName,
  statusName,
  UnsentError,
} from './status.ts';
export { type ClientTls, hostPort, isSecure, type ServerTls } from './tls.ts';
export { asBuffer, type Codec, EMPTY_BYTES, type Init, type Int64, int64, WireForm } from './wire.ts';
