import type { DeepReadonly } from '@kubelab/client';
import type { WeightedBackend } from '../../../core/routes.ts';
import type { BackendSources } from './backend-tls.ts';
import { findUpstream, resolvedCondition } from './routes.ts';
import type { Condition, RouteKind, StreamRoute } from './types.ts';

/** The backends of a TLSRoute, TCPRoute or UDPRoute, which see connections instead of requests. */
export interface CompiledStream {
  readonly backends: readonly WeightedBackend[];
  readonly resolved: Condition;
}

/** Only the first rule is used, because such rules have no conditions to distinguish them. */
export function compileStream(
  kind: RouteKind,
  route: DeepReadonly<StreamRoute>,
  sources: BackendSources,
): CompiledStream {
  const failures: Condition[] = [];
  const backends = (route.spec.rules[0]?.backendRefs ?? []).map((reference): WeightedBackend => {
    const found = findUpstream(kind, route, reference, sources);
    if ('failure' in found) failures.push(found.failure);
    return {
      upstream: 'upstream' in found ? found.upstream : undefined,
      weight: reference.weight ?? 1,
      requestHeaders: [],
      responseHeaders: [],
    };
  });
  return { backends, resolved: resolvedCondition(failures) };
}
