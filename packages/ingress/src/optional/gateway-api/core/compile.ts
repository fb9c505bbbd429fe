import { type KubeObject, objectKey } from '@kubelab/api';
import { byAge } from '@kubelab/api/ingress';
import { GATEWAY_CONTROLLER, intersect, selectsListener } from '@kubelab/api/gateway-rules';
import type { DeepReadonly } from '@kubelab/client';
import { type AddressRequest, type Assignment, isIpAddress } from '../../../core/address-service.ts';
import type { Route } from '../../../core/routes.ts';
import { type BackendSources, BackendTlsPolicies } from './backend-tls.ts';
import { tlsConditions } from './frontend-tls.ts';
import { addressRequests } from './gateway-service.ts';
import { asHttpRoute } from './grpc-route.ts';
import {
  acceptedCondition,
  choosesAddress,
  type JudgedListener,
  judgeListeners,
  type ListenerOwner,
  ownerKind,
  rejectionOf,
  setConditions,
} from './listeners.ts';
import { nodePorts, type ServedPort } from './node-ports.ts';
import { type CompiledRoute, compileRoute, compileStream } from './routes.ts';
import type { ServedListener, StreamListener } from './served-listener.ts';
import { type GatewaySources, ourGateways, takesFrom } from './sources.ts';
import {
  condition,
  isPassthrough,
  type Gateway,
  type GatewayStatus,
  GROUP,
  type HttpRoute,
  type ListenerSet,
  type ListenerStatus,
  notAccepted,
  observed,
  type ParentReference,
  type PolicyAncestorStatus,
  type RouteKind,
  type RouteObject,
  type RouteParentStatus,
} from './types.ts';

export interface GatewayPlan {
  /** The listeners of the oldest Gateway come first. */
  readonly listeners: readonly ServedListener[];
  readonly ports: ReadonlyMap<string, ServedPort>;
  /** The Services that give the Gateways their addresses. */
  readonly services: readonly AddressRequest[];
  /** The status of each Gateway that this controller manages, by `namespace/name`. */
  readonly gatewayStatus: ReadonlyMap<string, GatewayStatus>;
  /** The status of each ListenerSet of these Gateways, by `namespace/name`. */
  readonly listenerSetStatus: ReadonlyMap<string, NonNullable<ListenerSet['status']>>;
  /** The status of each route, by `HTTPRoute/namespace/name`. */
  readonly routeStatus: ReadonlyMap<string, readonly RouteParentStatus[]>;
  /** The status of each BackendTLSPolicy that is in use, by `namespace/name`. */
  readonly policyStatus: ReadonlyMap<string, readonly PolicyAncestorStatus[]>;
}

/** A route of any kind, with a function that compiles it. */
interface AnyRoute {
  readonly kind: RouteKind;
  readonly route: DeepReadonly<RouteObject>;
  readonly compile: () => CompiledRoute;
}

function allRoutes(sources: BackendSources): AnyRoute[] {
  const http = (kind: RouteKind, route: DeepReadonly<HttpRoute>): AnyRoute => ({
    kind,
    route,
    compile: () => compileRoute(kind, route, sources),
  });
  return [
    ...sources.routes.map((route) => http('HTTPRoute', route)),
    ...(sources.grpcRoutes ?? []).map((route) => http('GRPCRoute', asHttpRoute(route))),
    ...(sources.streamRoutes ?? []).map(({ kind, route }) => ({
      kind,
      route,
      compile: () => compileStream(kind, route, sources),
    })),
  ].toSorted((a, b) => byAge(a.route, b.route));
}

/**
 * Compiles Gateways and their routes to one table, together with their status conditions. This is a pure
 * function.
 * Invariants
 *   GATEWAY-1  the result does not depend on the order of the input
 *   GATEWAY-2  a request only uses routes of one listener per Gateway, the one with the most specific host
 *              name
 */
export function compileGateways(objects: GatewaySources): GatewayPlan {
  const policies = new BackendTlsPolicies(objects);
  const sources = { ...objects, policies };
  const gateways = ourGateways(sources).toSorted(byAge);
  const sets = (sources.listenerSets ?? []).toSorted(byAge);
  const setsOf = new Map(
    gateways.map((gateway) => {
      const own = sets.filter(
        (set) => parentKey(set, set.spec.parentRef) === `Gateway/${objectKey(gateway)}`,
      );
      const allowed = gateway.spec.allowedListeners?.namespaces ?? {};
      const isTaken = ({ metadata }: DeepReadonly<ListenerSet>) =>
        takesFrom(metadata.namespace ?? '', gateway.metadata.namespace, allowed, sources);
      return [objectKey(gateway), { own, taken: own.filter(isTaken) }];
    }),
  );
  const all = gateways.flatMap((gateway) =>
    judgeListeners(gateway, setsOf.get(objectKey(gateway))?.taken ?? [], sources),
  );
  const judged = Map.groupBy(all, ({ owner }) => `${ownerKind(owner)}/${objectKey(owner)}`);
  const attached = new Map<JudgedListener, Attachment[]>();
  const routeStatus = new Map<string, RouteParentStatus[]>();

  for (const { kind, route, compile } of allRoutes(sources)) {
    const parents = (route.spec.parentRefs ?? []).filter((parent) => judged.has(parentKey(route, parent)));
    if (parents.length === 0) continue;
    const key = `${kind}/${objectKey(route)}`;
    const compiled = compile();
    const statuses = parents.map((parentRef): RouteParentStatus => {
      const listeners = judged.get(parentKey(route, parentRef)) ?? [];
      const { accepted, places } = attach({ kind, route }, parentRef, listeners, compiled, sources);
      for (const { listener, hostnames } of places) {
        const attachment = { ...compiled, route: key, isAccepted: accepted.status === 'True', hostnames };
        attached.set(listener, [...(attached.get(listener) ?? []), attachment]);
      }
      return {
        parentRef,
        controllerName: GATEWAY_CONTROLLER,
        conditions: observed([accepted, compiled.resolved], route),
      };
    });
    routeStatus.set(key, statuses);
  }

  const listenersOf = (owner: ListenerOwner) => judged.get(`${ownerKind(owner)}/${objectKey(owner)}`) ?? [];
  const requests = addressRequests(all);
  const listeners = all
    .filter(({ isServed, isClosed }) => isServed || isClosed)
    .map((listener) => serve(listener, attached.get(listener) ?? []));
  return {
    listeners,
    ports: nodePorts(listeners, requests),
    services: [...requests.values()],
    gatewayStatus: new Map(
      gateways.map((gateway) => {
        const request = requests.get(objectKey(gateway));
        const assignment = request === undefined ? { addresses: [] } : sources.addressesOf(request);
        const served = (setsOf.get(objectKey(gateway))?.taken ?? []).filter((set) =>
          listenersOf(set).some(({ isServed }) => isServed),
        );
        const status = statusOf(gateway, listenersOf(gateway), attached, assignment);
        // The definitions of older releases, which have no ListenerSets, drop the count.
        const isCounted =
          (gateway.spec.allowedListeners ?? gateway.status?.attachedListenerSets) !== undefined;
        return [objectKey(gateway), isCounted ? { ...status, attachedListenerSets: served.length } : status];
      }),
    ),
    listenerSetStatus: new Map(
      [...setsOf.values()].flatMap(({ own, taken }) =>
        own.map((set) => [
          objectKey(set),
          {
            conditions: observed(setConditions(set, taken.includes(set), listenersOf(set)), set),
            listeners: listenerStatuses(listenersOf(set), attached),
          },
        ]),
      ),
    ),
    routeStatus,
    policyStatus: policies.status,
  };
}

interface Attachment extends CompiledRoute {
  /** `HTTPRoute/default/web` */
  readonly route: string;
  readonly isAccepted: boolean;
  readonly hostnames: readonly string[];
}

/** The key of a parent, such as `Gateway/default/shop` or `ListenerSet/default/extra`. */
function parentKey({ metadata }: DeepReadonly<KubeObject>, parent: DeepReadonly<ParentReference>): string {
  const { group = GROUP, kind = 'Gateway', name, namespace = metadata.namespace ?? '' } = parent;
  return group === GROUP ? `${kind}/${namespace}/${name}` : '';
}

/** Returns the listeners that accept the route, or the reason why no listener accepts it. */
function attach(
  from: Pick<AnyRoute, 'kind' | 'route'>,
  parent: DeepReadonly<ParentReference>,
  listeners: readonly JudgedListener[],
  { unsupported }: CompiledRoute,
  sources: GatewaySources,
) {
  const refuse = (reason: string, message: string) => ({
    accepted: notAccepted(reason, message),
    places: [],
  });
  const named = listeners.filter(({ listener }) => selectsListener(parent, listener));
  if (named.length === 0) return refuse('NoMatchingParent', 'The Gateway has no such listener');
  const allowing = named.filter((each) => allows(each, from, sources));
  if (allowing.length === 0)
    return refuse('NotAllowedByListeners', 'No listener allows routes of this namespace or kind');
  const places = allowing.flatMap((listener) => {
    const own = (from.route.spec.hostnames ?? ['']).map((host) => host.toLowerCase());
    const hostnames = own.flatMap((host) => intersect(listener.hostname, host) ?? []);
    return hostnames.length === 0 ? [] : [{ listener, hostnames: [...new Set(hostnames)] }];
  });
  if (places.length === 0)
    return refuse('NoMatchingListenerHostname', "No listener matches the route's host names");
  // Keep an unsupported route attached to its listeners. Otherwise its requests could match another route and
  // bypass this route's filters.
  return unsupported === undefined
    ? { accepted: condition('Accepted', true, 'Accepted', 'The route is attached'), places }
    : { ...refuse('UnsupportedValue', `Not supported: ${unsupported}`), places };
}

function allows(
  { owner, listener, supportedKinds }: JudgedListener,
  { kind: routeKind, route }: Pick<AnyRoute, 'kind' | 'route'>,
  sources: GatewaySources,
): boolean {
  if (!supportedKinds.some(({ kind }) => kind === routeKind)) return false;
  const { from = 'Same', ...allowed } = listener.allowedRoutes?.namespaces ?? {};
  return takesFrom(route.metadata.namespace ?? '', owner.metadata.namespace, { from, ...allowed }, sources);
}

function serve(
  { gateway, listener, isTls, hostname, certificate, clientAuthorities, isClosed }: JudgedListener,
  attachments: readonly Attachment[],
): ServedListener {
  const routes = new Map<string, Route[]>();
  for (const { hostnames, routes: own } of attachments)
    for (const host of hostnames) routes.set(host, [...(routes.get(host) ?? []), ...own]);
  // The sort is stable, so if two matches have the same precedence, the older route comes first. Within one
  // route, the earlier rule comes first.
  for (const [host, list] of routes)
    routes.set(
      host,
      list
        .toSorted(comparePrecedence)
        .map((route) => ({ ...route, options: { ...route.options, clientAuthorities } })),
    );
  return {
    gateway: objectKey(gateway),
    port: listener.port,
    isTls,
    hostname,
    certificate,
    routes,
    clientAuthorities,
    isClosed,
    stream: streamOf(listener, attachments),
  };
}

const STREAMS = { TLS: 'tls', TCP: 'tcp', UDP: 'udp' } as const;

function streamOf(
  listener: JudgedListener['listener'],
  attachments: readonly Attachment[],
): StreamListener | undefined {
  const protocol = STREAMS[listener.protocol as keyof typeof STREAMS];
  if (protocol === undefined) return undefined;
  return {
    protocol,
    isTerminated: protocol === 'tls' && !isPassthrough(listener),
    routes: attachments.flatMap(({ hostnames, backends }) =>
      hostnames.map((hostname) => ({ hostname, backends })),
    ),
  };
}

const PATH_RANK = { exact: 2, regex: 1, prefix: 0 } as const;

/**
 * Orders routes by Gateway API precedence: exact paths first, then longer paths, then routes that match a
 * method, then those with more header matches, then those with more query parameter matches.
 */
function comparePrecedence(a: Route, b: Route): number {
  return (
    PATH_RANK[b.path.type] - PATH_RANK[a.path.type] ||
    b.path.path.length - a.path.path.length ||
    Number(b.http?.method !== undefined) - Number(a.http?.method !== undefined) ||
    (b.http?.headers.length ?? 0) - (a.http?.headers.length ?? 0) ||
    (b.http?.query.length ?? 0) - (a.http?.query.length ?? 0)
  );
}

function statusOf(
  gateway: DeepReadonly<Gateway>,
  listeners: readonly JudgedListener[],
  attached: ReadonlyMap<JudgedListener, readonly Attachment[]>,
  { addresses, problem = 'Waiting for a load balancer address' }: Assignment,
): GatewayStatus {
  const isServed = listeners.some((listener) => listener.isServed);
  const foreign = choosesAddress(gateway);
  const accepted =
    rejectionOf(gateway) ??
    (foreign
      ? notAccepted('UnsupportedAddress', 'Addresses are assigned automatically. Remove spec.addresses')
      : acceptedCondition(listeners, 'The Gateway is served'));
  let programmed = condition('Programmed', true, 'Programmed', 'The listeners accept connections');
  if (foreign) programmed = condition('Programmed', false, 'AddressNotUsable', accepted.message);
  else if (!isServed)
    programmed = condition('Programmed', false, 'Invalid', 'No listener accepts connections');
  else if (addresses.length === 0) programmed = condition('Programmed', false, 'AddressNotAssigned', problem);
  return {
    addresses: addresses.map((value) => ({ type: isIpAddress(value) ? 'IPAddress' : 'Hostname', value })),
    conditions: observed([accepted, programmed, ...tlsConditions(gateway)], gateway),
    listeners: listenerStatuses(listeners, attached),
  };
}

function listenerStatuses(
  listeners: readonly JudgedListener[],
  attached: ReadonlyMap<JudgedListener, readonly Attachment[]>,
): ListenerStatus[] {
  return listeners.map((each) => ({
    name: each.listener.name,
    supportedKinds: each.supportedKinds,
    attachedRoutes: new Set(
      (attached.get(each) ?? []).filter(({ isAccepted }) => isAccepted).map(({ route }) => route),
    ).size,
    conditions: observed(each.conditions, each.owner),
  }));
}
