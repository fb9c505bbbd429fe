import { type Random, realClock } from '@kubelab/component-base';
import { affinityCookie, indexOfPod } from './core/affinity.ts';
import { pickBackend } from './core/http-rules.ts';
import { chooseRoute, chooseUpstream, type RequestFacts } from './core/match.ts';
import type { HeaderChange, Route, RouteTable, Target, Upstream } from './core/routes.ts';
import type { Listener } from './listener.ts';

export interface DestinationOptions {
  /**
   * Returns the current routing table. It is called for each request, so a new table applies to the next
   * request and not to requests in flight.
   */
  table(): RouteTable;
  readonly random: Random;
}

/** Routes that take precedence over those of Ingresses. */
export interface RouteSource {
  /** `otherwise` returns the route to use if this source leaves the request to others. */
  findRoute(port: number, facts: RequestFacts, otherwise: () => Route | undefined): Route | undefined;
}

/** The Service chosen for a request, and the header changes to apply. */
export interface Destination {
  /** Undefined if the route's backend is invalid. */
  readonly upstream: Upstream | undefined;
  readonly requestHeaders: readonly HeaderChange[];
  readonly responseHeaders: readonly HeaderChange[];
}

/**
 * Finds where a request goes: first its route, then one of the route's Services, then the Service's
 * endpoints.
 */
export class Destinations {
  readonly #options: DestinationOptions;
  readonly #turns: RoundRobin;
  readonly #sources: readonly RouteSource[];

  constructor(options: DestinationOptions, turns: RoundRobin, sources: readonly RouteSource[]) {
    this.#sources = sources;
    this.#options = options;
    this.#turns = turns;
  }

  findRoute({ port, findRoute }: Listener, facts: RequestFacts): Route | undefined {
    if (findRoute !== undefined) return findRoute(facts);
    const from = (index: number): Route | undefined => {
      const source = this.#sources[index];
      return source === undefined
        ? chooseRoute(this.#options.table(), facts)
        : source.findRoute(port, facts, () => from(index + 1));
    };
    return from(0);
  }

  choose(route: Route, facts: RequestFacts): Destination {
    const dice = this.#options.random.float();
    const { http } = route;
    if (http === undefined) {
      const { requestHeaders = [] } = route.options;
      return { upstream: chooseUpstream(route, facts, dice), requestHeaders, responseHeaders: [] };
    }
    const backend = pickBackend(http.backends, dice);
    return {
      upstream: backend?.upstream,
      requestHeaders: [...http.requestHeaders, ...(backend?.requestHeaders ?? [])],
      responseHeaders: [...http.responseHeaders, ...(backend?.responseHeaders ?? [])],
    };
  }

  /**
   * Returns the endpoints in the order in which to try them, and the affinity cookie that pins the client to
   * the first endpoint.
   */
  endpoints(
    route: Route,
    upstream: Upstream,
    facts: RequestFacts,
    isTls = false,
  ): { targets: Target[]; cookie?: string } {
    const rotated = this.#turns.next(upstream);
    const [first] = rotated;
    const { affinity, isNginx = false } = route.options;
    const isLegacyCanary = upstream === route.canary?.upstream && !route.canary.isSticky;
    if (first === undefined || affinity === undefined || isLegacyCanary) return { targets: rotated };

    const known = indexOfPod(route, rotated, facts);
    if (known >= 0) return { targets: [...rotated.slice(known), ...rotated.slice(0, known)] };
    const settings = isNginx && isTls ? { ...affinity, isSecure: true } : affinity;
    return { targets: rotated, cookie: affinityCookie(settings, upstream, first, realClock.now()) };
  }
}

/** The counters restart beyond this many upstreams, so that those of deleted Services do not accumulate. */
const UPSTREAMS_MAX = 10_000;

/** Round-robin load balancing over the endpoints of each upstream. */
export class RoundRobin {
  /** The number of requests sent to each upstream so far. */
  readonly #turns = new Map<string, number>();

  /** Returns all endpoints, starting with the next one in round-robin order. */
  next({ id, targets }: Upstream): Target[] {
    if (targets.length === 0) return [];
    if (this.#turns.size > UPSTREAMS_MAX) this.#turns.clear();
    const turn = this.#turns.get(id) ?? 0;
    this.#turns.set(id, (turn + 1) % Number.MAX_SAFE_INTEGER);
    const start = turn % targets.length;
    return [...targets.slice(start), ...targets.slice(0, start)];
  }
}
