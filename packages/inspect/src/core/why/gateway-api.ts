/**
 * The kinds of the Gateway API, and the fields that `why` reads. The rules rely on the standard conditions,
 * so they work with any controller.
 */
import type { LabelSelector } from '@kubelab/api';
import { intersect } from '@kubelab/api/gateway-rules';
import type { Condition } from '../objects.ts';
import type { AnyObject } from './facts.ts';
import { isKind, type Kind } from './kinds.ts';

export const GROUP = 'gateway.networking.k8s.io';
export const ROUTE_KINDS = ['HTTPRoute', 'GRPCRoute', 'TLSRoute', 'TCPRoute', 'UDPRoute'];

const kindOf = (resource: string, kind: string, version = 'v1'): Kind => ({
  group: GROUP,
  version,
  resource,
  kind,
});
export const GATEWAY_CLASSES = kindOf('gatewayclasses', 'GatewayClass');
export const GATEWAYS = kindOf('gateways', 'Gateway');
export const HTTP_ROUTES = kindOf('httproutes', 'HTTPRoute');
export const LISTENER_SETS = kindOf('listenersets', 'ListenerSet');
/** Every release of the Gateway API serves this version. */
export const GRANTS = kindOf('referencegrants', 'ReferenceGrant', 'v1beta1');

export interface Reference {
  readonly group?: string;
  readonly kind?: string;
  readonly namespace?: string;
  readonly name: string;
  readonly sectionName?: string;
  readonly port?: number;
}

export interface Conditions {
  readonly conditions?: readonly Condition[];
}

export interface Listener {
  readonly name: string;
  readonly hostname?: string;
  readonly port: number;
  readonly protocol: string;
  readonly tls?: { readonly mode?: string; readonly certificateRefs?: readonly Reference[] };
  readonly allowedRoutes?: {
    readonly namespaces?: { readonly from?: string; readonly selector?: LabelSelector };
  };
}

/** A Gateway, or a ListenerSet, which adds listeners to the Gateway in its `parentRef`. */
export interface Gateway extends AnyObject {
  readonly spec: {
    readonly gatewayClassName?: string;
    readonly parentRef?: Reference;
    readonly listeners: readonly Listener[];
  };
  readonly status?: Conditions & {
    readonly addresses?: readonly { readonly value: string }[];
    readonly attachedListenerSets?: number;
    readonly listeners?: readonly (Conditions & {
      readonly name: string;
      readonly supportedKinds?: readonly { readonly kind: string }[];
    })[];
  };
}

interface Filtered {
  readonly filters?: readonly {
    readonly type: string;
    readonly requestMirror?: { readonly backendRef: Reference };
  }[];
}

export interface Route extends AnyObject {
  readonly spec: {
    readonly parentRefs?: readonly Reference[];
    readonly hostnames?: readonly string[];
    readonly rules?: readonly (Filtered & {
      readonly backendRefs?: readonly (Reference & { readonly weight?: number })[];
    })[];
  };
  readonly status?: {
    readonly parents?: readonly (Conditions & {
      readonly parentRef: Reference;
      readonly controllerName: string;
    })[];
  };
}

/** Returns the object that a `parentRef` of `child` refers to, with the defaults filled in. */
export function parentOf({ metadata }: AnyObject, reference: Reference) {
  const { group = GROUP, kind = 'Gateway', namespace = metadata.namespace, name } = reference;
  return { group, kind, namespace, name };
}

export function refersTo(route: Route, reference: Reference, { metadata }: Gateway): boolean {
  const parent = parentOf(route, reference);
  return isKind(parent, GATEWAYS) && parent.name === metadata.name && parent.namespace === metadata.namespace;
}

/** Returns the host names that both the route and the listener accept. An empty name stands for all hosts. */
export function sharedHosts({ spec: { hostnames = [] } }: Route, { hostname = '' }: Listener): string[] {
  return hostnames.length === 0 ? [hostname] : hostnames.flatMap((host) => intersect(hostname, host) ?? []);
}

/** Whether a controller has written these conditions for the object's current spec. */
export function isCurrent({ metadata }: AnyObject, { conditions = [] }: Conditions = {}): boolean {
  const { generation = 0 } = metadata;
  const accepted = conditions.find(({ type }) => type === 'Accepted');
  if (accepted === undefined || accepted.status === 'Unknown') return false;
  return (accepted.observedGeneration ?? generation) >= generation;
}

/** Returns the first of these conditions that reports a problem. */
export function failing(status: Conditions | undefined, ...types: string[]): Condition | undefined {
  const isBad = ({ type, status: value }: Condition) =>
    (value === 'True') === (type === 'Conflicted' || type === 'PartiallyInvalid');
  return types.flatMap((type) => status?.conditions?.find((each) => each.type === type) ?? []).find(isBad);
}
