/** Exports the gRPC clients. They have a separate entry point so that code that only needs the servers does not load grpc-js. */
export { type AnswerStream, type CallStream, Channel, type Metadata, type UnaryOptions } from './channel.ts';
export type { ChannelOptions } from './grpc-js-client.ts';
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
