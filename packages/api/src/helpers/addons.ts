/** What kubelab's built-in add-ons need to recognize an installed add-on, and to yield to it. */
import type { IngressClass, Pod, Service } from '../generated/kinds.ts';
import type { DeepReadonly } from './deep-readonly.ts';
import { hostPortsOf } from './host-ports.ts';
import { isPodTerminal } from './pods.ts';

/** The reason of the event with which a built-in add-on says that it leaves an object to another one. */
export const ADDON_YIELDED = 'BuiltInAddonYielded';

/**
 * Makes the built-in ingress controller serve another controller's class. The value is its Ingresses'
 * address.
 */
export const BUILT_IN_ADDRESS = 'kubelab.dev/built-in-address';

export function isBuiltInClass({ metadata, spec }: DeepReadonly<IngressClass>): boolean {
  return spec?.controller === 'kubelab.io/ingress' || metadata.annotations?.[BUILT_IN_ADDRESS] !== undefined;
}

/** The field manager of the built-in load balancer. */
const OWN_MANAGER = 'kube-controller-manager';

/** Returns the manager of the field at `path`, unless that is the built-in load balancer. */
export function otherManagerOf(
  { metadata }: DeepReadonly<Service>,
  path: readonly string[],
): string | undefined {
  const child = (fields: unknown, key: string) => (fields as Record<string, unknown> | undefined)?.[key];
  return metadata.managedFields?.find(
    ({ manager, fieldsV1 }) => manager !== OWN_MANAGER && path.reduce<unknown>(child, fieldsV1) !== undefined,
  )?.manager;
}

/** Returns the field manager that wrote the Service's addresses, unless kubelab assigned them. */
export function otherBalancerOf(service: DeepReadonly<Service>): string | undefined {
  if ((service.status?.loadBalancer?.ingress ?? []).length === 0) return undefined;
  return otherManagerOf(service, ['f:status', 'f:loadBalancer', 'f:ingress']);
}

/** Returns which of its node's ports 80 and 443 a pod takes. */
export function webPortsOf(pod: DeepReadonly<Pod>): number[] {
  if (!pod.spec.nodeName || isPodTerminal(pod)) return [];
  return hostPortsOf(pod).flatMap(({ ip, protocol, port }) =>
    ip === '0.0.0.0' && protocol === 'TCP' && (port === 80 || port === 443) ? port : [],
  );
}
