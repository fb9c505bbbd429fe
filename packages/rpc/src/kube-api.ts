/** The message types of `kubelab.api.v1.KubeApi`. They are documented in `proto/kubelab-api.proto`. */
export type KubeVerb = 'get' | 'list' | 'create' | 'update' | 'patch' | 'delete' | 'deletecollection';

/** The REST API's HTTP method for each verb. */
export const METHOD_OF_VERB: Readonly<Record<KubeVerb, string>> = {
  get: 'GET',
  list: 'GET',
  create: 'POST',
  update: 'PUT',
  patch: 'PATCH',
  delete: 'DELETE',
  deletecollection: 'DELETE',
};

export interface CallRequest {
  readonly verb: KubeVerb;
  readonly path: string;
  readonly query: string;
  readonly contentType: string;
  readonly body: Uint8Array;
  readonly trace?: string | undefined;
}

export interface CallResponse {
  readonly code: number;
  readonly body: Uint8Array;
  readonly warnings: readonly string[];
}

export interface WatchRequest {
  readonly start?: { readonly id: number; readonly path: string; readonly query: string };
  readonly cancel?: number;
}

export type WatchResponseType = 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR' | 'CLOSED';

export interface WatchResponse {
  readonly id: number;
  readonly type: WatchResponseType;
  readonly object: Uint8Array;
}

export const KUBE_API_SERVICE = 'kubelab.api.v1.KubeApi';
