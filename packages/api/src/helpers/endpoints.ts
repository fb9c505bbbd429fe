/**
 * Selects the endpoints of a Service that receive traffic. This module imports only types, so that the dashboard can load it as
 * `@kubelab/api/endpoints`.
 */

import type { Endpoint } from '../generated/types.ts';
import type { DeepReadonly } from './deep-readonly.ts';

/** The EndpointSlice label that holds the name of the slice's Service. */
export const SERVICE_NAME_LABEL = 'kubernetes.io/service-name';

type EndpointLike = DeepReadonly<Pick<Endpoint, 'conditions'>>;

/** Reports whether an endpoint is ready. As the API specifies, an unset `ready` condition means ready. */
export function isEndpointReady({ conditions }: EndpointLike): boolean {
  return conditions?.ready !== false;
}

/**
 * Returns the ready endpoints. If there are none, returns the terminating endpoints that are still serving, so that no requests are dropped
 * during a rollout.
 */
export function endpointsForTraffic<E extends EndpointLike>(endpoints: readonly E[]): E[] {
  const ready = endpoints.filter(isEndpointReady);
  if (ready.length > 0) return ready;
  return endpoints.filter(
    ({ conditions }) => conditions?.terminating === true && conditions.serving !== false,
  );
}
