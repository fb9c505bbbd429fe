import { X509Certificate } from 'node:crypto';
import { type ConfigMap, labelSelectorMatcher, type Secret } from '@kubelab/api';
import { GATEWAY_CONTROLLER } from '@kubelab/api/gateway-rules';
import type { DeepReadonly } from '@kubelab/client';
import { attempt } from '@kubelab/component-base';
import type { AddressRequest, Assignment } from '../../../core/address-service.ts';
import type { ServiceSources } from '../../../core/services.ts';
import {
  type AllowedNamespaces,
  type BackendTlsPolicy,
  type Gateway,
  type GatewayClass,
  type GrpcRoute,
  type HttpRoute,
  type ListenerSet,
  type ReferenceGrant,
  type RouteKind,
  type StreamRoute,
} from './types.ts';

/** The current state of the Kubernetes objects that the Gateway controller reads. */
export interface GatewaySources extends ServiceSources {
  readonly classes: readonly DeepReadonly<GatewayClass>[];
  readonly gateways: readonly DeepReadonly<Gateway>[];
  readonly listenerSets?: readonly DeepReadonly<ListenerSet>[];
  readonly routes: readonly DeepReadonly<HttpRoute>[];
  readonly grpcRoutes?: readonly DeepReadonly<GrpcRoute>[];
  readonly streamRoutes?: readonly { readonly kind: RouteKind; readonly route: DeepReadonly<StreamRoute> }[];
  readonly tlsPolicies?: readonly DeepReadonly<BackendTlsPolicy>[];
  readonly grants: readonly DeepReadonly<ReferenceGrant>[];
  /** Returns undefined if the namespace is not known. */
  namespaceLabels(name: string): Readonly<Record<string, string>> | undefined;
  secret(key: string): DeepReadonly<Secret> | undefined;
  configMap?(key: string): DeepReadonly<ConfigMap> | undefined;
  /** Returns the addresses that have been assigned to a Gateway's Service. */
  addressesOf(request: AddressRequest): Assignment;
}

export function isOurClass(gatewayClass: DeepReadonly<GatewayClass>): boolean {
  return gatewayClass.spec.controllerName === GATEWAY_CONTROLLER;
}

export function ourGateways({ classes, gateways }: Pick<GatewaySources, 'classes' | 'gateways'>) {
  const names = new Set(classes.filter(isOurClass).map(({ metadata }) => metadata.name));
  return gateways.filter(({ spec }) => names.has(spec.gatewayClassName));
}

/** Returns the CA certificates in a ConfigMap's `ca.crt`, or undefined if it contains none. */
export function authoritiesIn(sources: GatewaySources, key: string): string | undefined {
  const text = sources.configMap?.(key)?.data?.['ca.crt'] ?? '';
  return attempt(() => new X509Certificate(text).subject) === undefined ? undefined : text;
}

/** Whether an object in the namespace `own` accepts routes or listeners from `namespace`. */
export function takesFrom(
  namespace: string,
  own: string | undefined,
  { from, selector }: AllowedNamespaces,
  sources: Pick<GatewaySources, 'namespaceLabels'>,
): boolean {
  if (from === 'All') return true;
  if (from === 'Same') return namespace === own;
  const labels = sources.namespaceLabels(namespace);
  return from === 'Selector' && labels !== undefined && labelSelectorMatcher(selector).matches(labels);
}
