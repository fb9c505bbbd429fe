/**
 * Exports the gRPC clients. They have a separate entry point so that code that only needs the servers does
 * not load grpc-js.
 */
export { type CallStream, Channel } from './channel.ts';
export { EtcdClient } from './etcd/client.ts';
export type { EtcdClientOptions } from './etcd/endpoints.ts';
export type { EtcdUser } from './etcd/login.ts';
export type { WatchOptions, WatchStream } from './etcd/watch.ts';
export {
  type KubeApiClient,
  kubeApiClient,
  type KubeWatchCall,
} from './kube-api-client.ts';
