import { type DeepReadonly, type KubeObject, type LabelSelector, resourceType } from '@kubelab/api';

/**
 * Types for the Gateway API kinds, limited to the fields that this controller uses. The names match upstream.
 */
export const GROUP = 'gateway.networking.k8s.io';

export interface Condition {
  readonly type: string;
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: string;
  readonly message: string;
  readonly observedGeneration?: number | undefined;
  readonly lastTransitionTime?: string | undefined;
}

export interface GatewayClass extends KubeObject {
  spec: { controllerName: string; parametersRef?: unknown };
  status?: { conditions?: Condition[]; supportedFeatures?: { name: string }[] };
}

/** The namespaces whose objects, such as routes, may attach to a Gateway. */
export interface AllowedNamespaces {
  readonly from?: string;
  readonly selector?: DeepReadonly<LabelSelector>;
}

export interface ObjectReference {
  readonly group?: string;
  readonly kind?: string;
  readonly name: string;
  readonly namespace?: string;
}

export interface Listener {
  readonly name: string;
  readonly hostname?: string;
  readonly port: number;
  readonly protocol: string;
  readonly tls?: {
    readonly mode?: string;
    readonly certificateRefs?: readonly ObjectReference[];
    /** The predecessor of the Gateway's `tls.frontend`, in experimental releases before 1.4. */
    readonly frontendValidation?: unknown;
  };
  readonly allowedRoutes?: {
    readonly namespaces?: AllowedNamespaces;
    readonly kinds?: readonly { readonly group?: string; readonly kind: string }[];
  };
}

export interface ListenerStatus {
  readonly name: string;
  readonly supportedKinds: readonly { readonly group: string; readonly kind: string }[];
  readonly attachedRoutes: number;
  readonly conditions: readonly Condition[];
}

export interface GatewayStatus {
  readonly addresses?: readonly { readonly type?: string; readonly value: string }[];
  readonly conditions?: readonly Condition[];
  readonly listeners?: readonly ListenerStatus[];
  readonly attachedListenerSets?: number;
}

/** How client certificates are verified. */
interface FrontendTls {
  readonly validation?: { readonly caCertificateRefs?: readonly ObjectReference[]; readonly mode?: string };
}

export interface Gateway extends KubeObject {
  spec: {
    gatewayClassName: string;
    listeners: Listener[];
    tls?: {
      readonly frontend?: {
        readonly default?: FrontendTls;
        readonly perPort?: readonly { readonly port: number; readonly tls: FrontendTls }[];
      };
      readonly backend?: { readonly clientCertificateRef?: ObjectReference };
    };
    addresses?: { type?: string; value?: string }[];
    infrastructure?: { readonly parametersRef?: ObjectReference };
    /** The namespaces whose ListenerSets may add listeners; by default none. */
    allowedListeners?: { readonly namespaces?: AllowedNamespaces };
  };
  status?: GatewayStatus;
}

/** Additional listeners for a Gateway, which another team can manage in its own namespace. */
export interface ListenerSet extends KubeObject {
  spec: { parentRef: ObjectReference; listeners: Listener[] };
  status?: Pick<GatewayStatus, 'conditions' | 'listeners'>;
}

export interface ParentReference extends ObjectReference {
  readonly sectionName?: string;
  readonly port?: number;
}

export interface HttpHeader {
  readonly name: string;
  readonly value: string;
}

export interface HeaderModifier {
  readonly set?: readonly HttpHeader[];
  readonly add?: readonly HttpHeader[];
  readonly remove?: readonly string[];
}

export interface PathModifier {
  readonly type: 'ReplaceFullPath' | 'ReplacePrefixMatch';
  readonly replaceFullPath?: string;
  readonly replacePrefixMatch?: string;
}

export interface HttpFilter {
  readonly type: string;
  readonly requestHeaderModifier?: HeaderModifier;
  readonly responseHeaderModifier?: HeaderModifier;
  readonly requestRedirect?: {
    readonly scheme?: string;
    readonly hostname?: string;
    readonly path?: PathModifier;
    readonly port?: number;
    readonly statusCode?: number;
  };
  readonly urlRewrite?: { readonly hostname?: string; readonly path?: PathModifier };
  readonly requestMirror?: {
    readonly backendRef: BackendReference;
    readonly percent?: number;
    readonly fraction?: { readonly numerator: number; readonly denominator?: number };
  };
  readonly cors?: CorsFilter;
}

export interface CorsFilter {
  readonly allowOrigins?: readonly string[];
  readonly allowCredentials?: boolean;
  readonly allowMethods?: readonly string[];
  readonly allowHeaders?: readonly string[];
  readonly exposeHeaders?: readonly string[];
  readonly maxAge?: number;
}

export interface BackendReference extends ObjectReference {
  readonly port?: number;
  readonly weight?: number;
  readonly filters?: readonly HttpFilter[];
}

export interface TextMatch extends HttpHeader {
  readonly type?: string;
}

export interface HttpMatch {
  readonly path?: { readonly type?: string; readonly value?: string };
  readonly headers?: readonly TextMatch[];
  readonly queryParams?: readonly TextMatch[];
  readonly method?: string;
}

export interface HttpRule {
  readonly name?: string;
  readonly matches?: readonly HttpMatch[];
  readonly filters?: readonly HttpFilter[];
  readonly backendRefs?: readonly BackendReference[];
  readonly timeouts?: { readonly request?: string; readonly backendRequest?: string };
}

export interface RouteParentStatus {
  readonly parentRef: ParentReference;
  readonly controllerName: string;
  readonly conditions: readonly Condition[];
}

/** The fields that all kinds of routes have. */
export interface RouteObject<Rules = unknown> extends KubeObject {
  spec: { parentRefs?: ParentReference[]; hostnames?: string[] } & Rules;
  status?: { parents?: readonly RouteParentStatus[] };
}

export type HttpRoute = RouteObject<{ rules?: HttpRule[] }>;

export interface GrpcMatch {
  readonly method?: { readonly type?: string; readonly service?: string; readonly method?: string };
  readonly headers?: readonly TextMatch[];
}

type GrpcRule = Omit<HttpRule, 'matches' | 'timeouts'> & { readonly matches?: readonly GrpcMatch[] };
export type GrpcRoute = RouteObject<{ rules?: GrpcRule[] }>;

/**
 * A TLSRoute, TCPRoute or UDPRoute, which routes connections or datagrams instead of requests. Only TLSRoutes
 * have host names.
 */
export type StreamRoute = RouteObject<{ rules: Pick<HttpRule, 'name' | 'backendRefs'>[] }>;

export type RouteKind = 'HTTPRoute' | 'GRPCRoute' | 'TLSRoute' | 'TCPRoute' | 'UDPRoute';

export interface PolicyAncestorStatus {
  readonly ancestorRef: ParentReference;
  readonly controllerName: string;
  readonly conditions: readonly Condition[];
}

/** Defines that connections to a Service use TLS, and which certificates are trusted. */
export interface BackendTlsPolicy extends KubeObject {
  spec: {
    targetRefs: { group?: string; kind: string; name: string; sectionName?: string }[];
    validation: {
      hostname: string;
      caCertificateRefs?: { group?: string; kind: string; name: string }[];
      wellKnownCACertificates?: string;
      subjectAltNames?: { type: string; hostname?: string; uri?: string }[];
    };
  };
  status?: { ancestors?: readonly PolicyAncestorStatus[] };
}

/** Allows objects in other namespaces to reference objects in the grant's namespace. */
export interface ReferenceGrant extends KubeObject {
  spec: {
    from: { group: string; kind: string; namespace: string }[];
    to: { group: string; kind: string; name?: string }[];
  };
}

export function condition(type: string, isTrue: boolean, reason: string, message: string): Condition {
  return { type, status: isTrue ? 'True' : 'False', reason, message };
}

export function notAccepted(reason: string, message: string): Condition {
  return condition('Accepted', false, reason, message);
}

export function unresolved(reason: string, message: string): Condition {
  return condition('ResolvedRefs', false, reason, message);
}

export function resolvedCondition(failures: readonly Condition[]): Condition {
  return failures[0] ?? condition('ResolvedRefs', true, 'ResolvedRefs', 'All references are resolved');
}

/** Sets each condition's `observedGeneration` to the object's generation. */
export function observed(
  conditions: readonly Condition[],
  { metadata }: DeepReadonly<KubeObject>,
): Condition[] {
  return conditions.map((each) => ({ ...each, observedGeneration: metadata.generation ?? 0 }));
}

/** Whether the backend, not the Gateway, terminates TLS. */
export function isPassthrough({ protocol, tls }: Listener): boolean {
  return protocol === 'TLS' && tls?.mode === 'Passthrough';
}

export const GatewayClass = resourceType<GatewayClass>(GROUP, 'v1', 'gatewayclasses', 'GatewayClass', false);
export const Gateway = resourceType<Gateway>(GROUP, 'v1', 'gateways', 'Gateway', true);
export const HttpRoute = resourceType<HttpRoute>(GROUP, 'v1', 'httproutes', 'HTTPRoute', true);
/** Every release of the Gateway API serves this version. */
export const ReferenceGrant = resourceType<ReferenceGrant>(
  GROUP,
  'v1beta1',
  'referencegrants',
  'ReferenceGrant',
  true,
);
