import type { DeepReadonly } from '@kubelab/client';
import type { GrpcMatch, GrpcRoute, HttpMatch, HttpRoute } from './types.ts';

/**
 * Converts a GRPCRoute to an HTTPRoute, because a gRPC call is an HTTP/2 request whose path consists of
 * service and method.
 */
export function asHttpRoute({ metadata, spec }: DeepReadonly<GrpcRoute>): DeepReadonly<HttpRoute> {
  return {
    metadata,
    spec: {
      ...spec,
      rules: (spec.rules ?? [{}]).map(({ matches, ...rule }) => ({
        ...rule,
        ...(matches === undefined ? {} : { matches: matches.map(httpMatch) }),
      })),
    },
  };
}

function httpMatch({ method, headers }: DeepReadonly<GrpcMatch>): DeepReadonly<HttpMatch> {
  const shared = headers === undefined ? {} : { headers };
  const { service = '', method: name = '', type = 'Exact' } = method ?? {};
  if (service === '' && name === '') return shared;
  if (type === 'RegularExpression') {
    const value = `/(?:${service || '[^/]+'})/(?:${name || '[^/]+'})`;
    return { ...shared, path: { type, value } };
  }
  if (service === '')
    return { ...shared, path: { type: 'RegularExpression', value: `/[^/]+/${escape(name)}` } };
  return {
    ...shared,
    path: name === '' ? { type: 'PathPrefix', value: `/${service}` } : { type, value: `/${service}/${name}` },
  };
}

function escape(text: string): string {
  return text.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&');
}
