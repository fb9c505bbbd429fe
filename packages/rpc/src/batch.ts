/** The messages of `kubelab.batch.v1.Batch`. `proto/kubelab-batch.proto` explains them. */
import { loadProto, type ServiceDefinition } from './proto.ts';

export interface BatchRequest {
  readonly id: number;
  readonly path: string;
  readonly message: Uint8Array;
  readonly timeoutMs: number;
  readonly metadata: Readonly<Record<string, string>>;
}

export interface BatchResponse {
  readonly id: number;
  readonly code: number;
  readonly details: string;
  readonly message: Uint8Array;
}

export function batchService(): ServiceDefinition {
  return loadProto('kubelab-batch').service('kubelab.batch.v1.Batch');
}
