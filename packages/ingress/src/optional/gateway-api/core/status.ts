import { transitionTime } from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import { condition, type Condition, type GatewayClass, notAccepted, observed } from './types.ts';

/** The names of supported features, as defined by upstream's conformance tests. */
const FEATURES = [
  'BackendTLSPolicy',
  'BackendTLSPolicySANValidation',
  'GRPCRoute',
  'GRPCRouteNamedRouteRule',
  'GRPCRouteRequestHeaderModifier',
  'Gateway',
  'GatewayFrontendClientCertificateValidation',
  'GatewayHTTPListenerIsolation',
  'GatewayPort8080',
  'HTTPRoute',
  'HTTPRoute303RedirectStatusCode',
  'HTTPRoute307RedirectStatusCode',
  'HTTPRoute308RedirectStatusCode',
  'HTTPRouteBackendProtocolH2C',
  'HTTPRouteBackendProtocolWebSocket',
  'HTTPRouteBackendRequestHeaderModification',
  'HTTPRouteBackendTimeout',
  'HTTPRouteCORS',
  'HTTPRouteDestinationPortMatching',
  'HTTPRouteHostRewrite',
  'HTTPRouteMethodMatching',
  'HTTPRouteNamedRouteRule',
  'HTTPRouteParentRefPort',
  'HTTPRoutePathRedirect',
  'HTTPRoutePathRewrite',
  'HTTPRoutePortRedirect',
  'HTTPRouteQueryParamMatching',
  'HTTPRouteRequestMirror',
  'HTTPRouteRequestMultipleMirrors',
  'HTTPRouteRequestPercentageMirror',
  'HTTPRouteRequestTimeout',
  'HTTPRouteResponseHeaderModification',
  'HTTPRouteSchemeRedirect',
  'ListenerSet',
  'ReferenceGrant',
  'TCPRoute',
  'TLSRoute',
  'TLSRouteModeMixed',
  'TLSRouteModeTerminate',
  'UDPRoute',
];

export function classStatus(gatewayClass: DeepReadonly<GatewayClass>): object {
  const accepted =
    gatewayClass.spec.parametersRef === undefined
      ? condition('Accepted', true, 'Accepted', 'Gateways of this class are served')
      : notAccepted('InvalidParameters', 'The class takes no parameters');
  return {
    conditions: observed([accepted], gatewayClass),
    supportedFeatures: FEATURES.map((name) => ({ name })),
  };
}

/** Adds the transition time to each condition. An unchanged condition keeps its time. */
export function keepTimes(before: unknown, after: unknown, now: string): unknown {
  if (Array.isArray(after)) {
    const known = Array.isArray(before) ? (before as unknown[]) : [];
    const oldOf = (item: unknown) => known.find((other) => identityOf(other) === identityOf(item));
    return after.map((each: unknown) => keepTimes(oldOf(each), each, now));
  }
  if (typeof after !== 'object' || after === null) return after;
  const old = (typeof before === 'object' && before !== null ? before : {}) as Record<string, unknown>;
  const fields = Object.entries(after).map(([key, value]) => [key, keepTimes(old[key], value, now)]);
  const result = Object.fromEntries(fields) as Record<string, unknown>;
  if (!isCondition(after)) return result;
  const lastTransitionTime = transitionTime(isCondition(old) ? old : undefined, after.status, now);
  return { ...result, lastTransitionTime };
}

function isCondition(value: object): value is Condition {
  return 'type' in value && 'status' in value && 'reason' in value;
}

/**
 * Returns the key that identifies a status list item: a condition's type, a listener's name, or a parent's
 * reference.
 */
function identityOf(item: unknown): string {
  const { type, name, parentRef } = (item ?? {}) as { type?: unknown; name?: unknown; parentRef?: unknown };
  return JSON.stringify([type, name, parentRef]);
}
