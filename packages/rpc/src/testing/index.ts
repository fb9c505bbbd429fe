export { freePort } from '@kubelab/component-base/testing';
export { endProcess, startStore, type TestStore } from './real-etcd.ts';
export { frameOf } from '../grpc-server/message-reader.ts';
export { connectRaw, rawCall, type RawRequest } from '../grpc-server/testing/raw-call.ts';
