import { matchesRules } from '../../../core/http-rules.ts';
import { matchesPath, type RequestFacts } from '../../../core/match.ts';
import type { Route, WeightedBackend } from '../../../core/routes.ts';
import type { ServedListener, StreamListener } from './compile.ts';
import { compareHosts, hostMatches, patternsFor } from './hostnames.ts';

export interface ChosenStream {
  /** The listener's host name. */
  readonly hostname: string;
  readonly isTerminated: boolean;
  readonly backends: readonly WeightedBackend[];
}

/** Returns the backends for a connection to this port, or undefined if no listener matches its protocol and host. */
export function chooseStream(
  listeners: readonly ServedListener[],
  port: number,
  protocol: StreamListener['protocol'],
  host = '',
): ChosenStream | undefined {
  // As for HTTP requests, the listener with the most specific host name wins.
  for (const { port: own, hostname, stream } of listeners) {
    if (stream?.protocol !== protocol || own !== port || !hostMatches(hostname, host)) continue;
    const route = stream.routes
      .filter((each) => hostMatches(each.hostname, host))
      .toSorted((a, b) => compareHosts(a.hostname, b.hostname))[0];
    return { hostname, isTerminated: stream.isTerminated, backends: route?.backends ?? [] };
  }
  return undefined;
}

/** Returns the Gateway route that matches a request on this port, or undefined if there is none. */
export function chooseGatewayRoute(
  listeners: readonly ServedListener[],
  port: number,
  facts: RequestFacts,
): Route | undefined {
  const seen = new Set<string>();
  for (const listener of listeners) {
    if (
      listener.stream !== undefined ||
      listener.port !== port ||
      seen.has(listener.gateway) ||
      !hostMatches(listener.hostname, facts.host)
    )
      continue;
    seen.add(listener.gateway);
    for (const pattern of patternsFor(facts.host)) {
      const found = listener.routes
        .get(pattern)
        ?.find(
          ({ path, http }) =>
            matchesPath(path, facts.path) && (http === undefined || matchesRules(http, facts)),
        );
      if (found !== undefined) return found;
    }
  }
  return undefined;
}

/**
 * Returns the Secret that contains the certificate for a host. An Ingress's certificate takes precedence over that of a listener without a
 * host name.
 */
export function chooseSecret(
  listeners: readonly ServedListener[],
  host: string,
  ofIngresses: string | undefined,
): string | undefined {
  for (const pattern of patternsFor(host)) {
    const listener = listeners.find(
      ({ hostname, certificates }) => hostname === pattern && certificates.length > 0,
    );
    if (listener !== undefined) return (pattern === '' ? ofIngresses : undefined) ?? listener.certificates[0];
  }
  return ofIngresses;
}
