/** The clients, apart from the servers, because a store of one member needs none of them. */
export { type AnswerStream, type CallStream, Channel } from './channel.ts';
export type { Metadata, UnaryOptions } from './grpc-client/call.ts';
export type { ChannelOptions } from './grpc-client/connection.ts';
export { EtcdClient } from './etcd/client.ts';
export type { CallOptions, EtcdClientOptions } from './etcd/endpoints.ts';
export type { EtcdUser } from './etcd/login.ts';
export type { WatchHandlers, WatchOptions, WatchStream } from './etcd/watch.ts';
export {
  type KubeApiCallOptions,
  type KubeApiClient,
  kubeApiClient,
  type KubeWatchCall,
} from './kube-api-client.ts';
