/** Selects the endpoints of a Service that receive traffic, and the port on which a pod receives it. */
import type { Endpoint, Pod, ServicePort } from '../generated/types.ts';
import type { DeepReadonly } from './deep-readonly.ts';
import { isSidecar } from './pods.ts';

/** The EndpointSlice label that holds the name of the slice's Service. */
export const SERVICE_NAME_LABEL = 'kubernetes.io/service-name';

type EndpointLike = DeepReadonly<Pick<Endpoint, 'conditions'>>;

/** Reports whether an endpoint is ready. As the API specifies, an unset `ready` condition means ready. */
export function isEndpointReady({ conditions }: EndpointLike): boolean {
  return conditions?.ready !== false;
}

/**
 * Returns the ready endpoints. If there are none, returns the terminating endpoints that are still serving,
 * so that no requests are dropped during a rollout.
 */
export function endpointsForTraffic<E extends EndpointLike>(endpoints: readonly E[]): E[] {
  const ready = endpoints.filter(isEndpointReady);
  if (ready.length > 0) return ready;
  return endpoints.filter(
    ({ conditions }) => conditions?.terminating === true && conditions.serving !== false,
  );
}

/** Returns the port number on the pod. `targetPort` is either that number or the name of a container port. */
export function targetPortOn(
  port: DeepReadonly<ServicePort>,
  pod: DeepReadonly<Pick<Pod, 'spec'>>,
): number | undefined {
  const target = port.targetPort ?? port.port;
  if (typeof target === 'number') return target === 0 ? port.port : target;

  const containers = [...pod.spec.containers, ...(pod.spec.initContainers ?? []).filter(isSidecar)];
  return containers
    .flatMap((container) => container.ports ?? [])
    .find(({ name, protocol }) => name === target && (protocol ?? 'TCP') === (port.protocol ?? 'TCP'))
    ?.containerPort;
}
