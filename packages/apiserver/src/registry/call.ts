import type { ServedResource, ServedSubresource } from '@kubelab/api/server';
import type { RequestInfo } from '../core/request-info.ts';
import type { User } from '../core/user.ts';
import type { ApiRequest } from '../request/messages.ts';
import type { TimeLimit } from '../request/time-limit.ts';
import type { RequestTracer } from '../trace/request-tracer.ts';

/** One authorized request for a resource. */
export interface Call {
  readonly request: ApiRequest;
  readonly info: RequestInfo;
  readonly resource: ServedResource;
  /** The requested subresource, or undefined if the request is for the object itself. */
  readonly subresource: ServedSubresource | undefined;
  readonly user: User;
  readonly query: URLSearchParams;
  /** The texts for the response's `Warning` headers. Handlers may add more. */
  readonly warnings: Set<string>;
  /** The annotations of the request's audit event. Admission plugins may add more. */
  readonly annotations: Map<string, string>;
  readonly timeLimit: TimeLimit;
  /** Records each write of the request, if tracing is enabled. */
  tracer?: RequestTracer | undefined;
  /** Throws 403 unless the user may also use this verb on the same object. */
  mayAlso(verb: string): Promise<void>;
}

export function keyOfCall({ info, resource }: Pick<Call, 'info' | 'resource'>): string {
  return resource.namespaced ? `${info.namespace}/${info.name}` : info.name;
}
