import { compareHosts, hostMatches, patternsFor } from '@kubelab/api/gateway-rules';
import { matchesRules } from '../../../core/http-rules.ts';
import { matchesPath, type RequestFacts } from '../../../core/match.ts';
import type { Route, WeightedBackend } from '../../../core/routes.ts';
import type { ServedListener } from './served-listener.ts';

/** A listener that could serve a host. */
export interface Candidate {
  readonly listener: ServedListener;
  /** The most specific host name of its routes that matches the host. */
  readonly routeHost: string | undefined;
  /** False if the listener has neither a host name nor a route for the host. */
  readonly isNamed: boolean;
}

/**
 * Whether the listener admits or forwards whole connections, so that no other listener can answer in its
 * place.
 */
export function isExclusive(listener: ServedListener): boolean {
  return hasChecks(listener) || listener.stream !== undefined;
}

function hasChecks({ clientAuthorities, isClosed }: ServedListener): boolean {
  return clientAuthorities !== undefined || isClosed === true;
}

/**
 * Returns one listener of each Gateway for a host, given the listeners of one port in the plan's order. The
 * most specific listener comes first. Among equals, the order is: the most specific route, a listener that
 * checks its clients, and the oldest Gateway.
 */
export function candidatesFor(listeners: readonly ServedListener[], host: string): Candidate[] {
  const patterns = [...patternsFor(host)];
  const found = new Map<string, Candidate>();
  for (const listener of listeners) {
    const { gateway, hostname, routes, stream } = listener;
    if (found.has(gateway) || !hostMatches(hostname, host)) continue; // GATEWAY-2
    const routeHost = patterns.find((pattern) =>
      stream === undefined ? routes.has(pattern) : stream.routes.some((each) => each.hostname === pattern),
    );
    found.set(gateway, { listener, routeHost, isNamed: hostname !== '' || routeHost !== undefined });
  }
  return [...found.values()].sort(
    (a, b) =>
      compareHosts(a.listener.hostname, b.listener.hostname) ||
      Number(b.isNamed) - Number(a.isNamed) ||
      compareHosts(a.routeHost ?? a.listener.hostname, b.routeHost ?? b.listener.hostname) ||
      Number(hasChecks(b.listener)) - Number(hasChecks(a.listener)),
  );
}

/**
 * Returns the backends for a connection or a datagram. If several routes have the same host name, the oldest
 * wins.
 */
export function streamBackends(candidate: Candidate | undefined): readonly WeightedBackend[] {
  const route = candidate?.listener.stream?.routes.find(({ hostname }) => hostname === candidate.routeHost);
  return route?.backends ?? [];
}

/** Returns a listener's routes for a host, in the order in which they are tried. */
export function routesFor({ routes }: ServedListener, host: string): Route[] {
  return [...patternsFor(host)].flatMap((pattern) => routes.get(pattern) ?? []);
}

/**
 * Returns the route that matches a request, given the listeners of its port. If there is none, `otherwise` is
 * asked.
 * GATEWAY-4: a request for a listener that checks its clients is never answered by a less specific listener,
 * or by `otherwise`.
 */
export function chooseGatewayRoute(
  listeners: readonly ServedListener[],
  facts: RequestFacts,
  otherwise?: () => Route | undefined,
): Route | undefined {
  for (const { listener, isNamed } of candidatesFor(listeners, facts.host)) {
    if (!isNamed) break;
    if (listener.isClosed === true) return undefined;
    const found = routesFor(listener, facts.host).find(
      ({ path, http }) => matchesPath(path, facts.path) && (http === undefined || matchesRules(http, facts)),
    );
    if (found !== undefined || isExclusive(listener)) return found;
  }
  return otherwise?.();
}
