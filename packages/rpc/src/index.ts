export { acceptMessages, refuseUpgrade, type Upgrade } from './message-stream/accept.ts';
export { MessageStream } from './message-stream/client.ts';
export { MessageSocket } from './message-stream/message-socket.ts';
export { loadProto, type ServiceDefinition } from './proto.ts';
export type * from './handlers.ts';
export { GrpcServer, type ServerOptions } from './grpc-server/server.ts';
export {
  addKubeApiService,
  kubeApiServer,
  type KubeWatchStream,
} from './serve-kube-api.ts';
export {
  goStatusText,
  isRpcError,
  RpcError,
  rpcErrorFrom,
  StatusCode,
  statusName,
  UnsentError,
} from './status.ts';
export { type ClientTls, hostPort, isSecure, type ServerTls } from './tls.ts';
export { asBuffer, EMPTY_BYTES, type Init, type Int64, int64, WireForm } from './wire.ts';
