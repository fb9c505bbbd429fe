import { staysWith } from './affinity.ts';
import { wildcardOf } from './compile.ts';
import type { Canary, PathMatch, Route, RouteTable, Upstream } from './routes.ts';

export interface RequestFacts {
  /** The host in lower case, without a port. */
  readonly host: string;
  /** The path without the query. */
  readonly path: string;
  readonly method: string;
  query(name: string): string | undefined;
  header(name: string): string | undefined;
  cookie(name: string): string | undefined;
}

/**
 * Chooses the route of a request: first by exact host, then by wildcard, then from rules without a host, and
 * finally the default backend.
 */
export function chooseRoute(table: RouteTable, { host, path: written }: RequestFacts): Route | undefined {
  const path = normalPath(written);
  const names = [host, wildcardOf(host), ''];
  const server = names.find((name) => table.servers?.has(name)) ?? '';
  const matches = ({ path: match, options: { isNginx = false } }: Route) =>
    // nginx compares a prefix as a string, so `/docs/` does not match `/docs`.
    matchesPath(match, path) && !(isNginx && match.type === 'prefix' && !path.startsWith(match.path));

  for (const name of names) {
    const routes = name === '' ? table.anyHost : table.hosts.get(name);
    const found = routes?.find(
      (route) => (name === server || route.options.isNginx !== true) && matches(route),
    );
    if (found !== undefined) return found;
  }

  // ROUTE-4. A default backend of the class `kubelab` serves all hosts that have none of their own.
  const own = table.servers?.get(server);
  const isLeftOpen =
    own === undefined || (own.options.isUnmatched === true && table.fallback?.options.isNginx === false);
  return isLeftOpen ? table.fallback : own;
}

/**
 * Normalizes a path as backends do: decodes safe characters, collapses repeated slashes, and resolves `.` and
 * `..`. Otherwise a client could spell a protected path differently and match an unprotected route.
 */
function normalPath(path: string): string {
  if (!/%|\/[./]/.test(path)) return path;
  const decoded = path.replace(/%([0-7][\da-f])/gi, (escape, hex: string) => {
    const char = String.fromCharCode(Number.parseInt(hex, 16));
    return /[\w.~/!$&'()*,:=@-]/.test(char) ? char : escape;
  });
  const parts: string[] = [];
  for (const part of decoded.split('/')) {
    if (part === '..') parts.pop();
    else if (part !== '' && part !== '.') parts.push(part);
  }
  return `/${[...parts, ...(/\/\.{0,2}$/.test(decoded) ? [''] : [])].join('/')}`;
}

/**
 * Reports whether the path matches. Prefixes are compared by whole path elements: `/foo` matches `/foo/bar`
 * but not `/foobar`.
 */
export function matchesPath(match: PathMatch, path: string): boolean {
  switch (match.type) {
    case 'exact':
      return path === match.path;
    case 'prefix': {
      const prefix = match.path.replace(/\/+$/, '');
      return path === prefix || path.startsWith(`${prefix}/`) || prefix === '';
    }
    case 'regex':
      return match.pattern.test(path);
  }
}

/**
 * Chooses between the route's main Service and its canary for a request. `dice` is a random number in [0, 1).
 */
export function chooseUpstream(route: Route, request: RequestFacts, dice: number): Upstream {
  const { canary } = route;
  if (canary === undefined || canary.upstream.targets.length === 0) return route.upstream;
  if (route.upstream.targets.length === 0) {
    if (route.options.isNginx === true) return route.upstream;
  } else if (staysWith(route, route.upstream, request)) return route.upstream;

  const isSticking = canary.isSticky && staysWith(route, canary.upstream, request);
  return isSticking || isForCanary(canary, request, dice) ? canary.upstream : route.upstream;
}

// #region canary
function isForCanary(canary: Canary, request: RequestFacts, dice: number): boolean {
  const header = canary.header === undefined ? undefined : request.header(canary.header);
  if (header !== undefined) {
    if (canary.headerValue !== undefined) {
      if (header === canary.headerValue) return true;
    } else if (canary.headerPattern !== undefined) {
      if (canary.headerPattern.test(header)) return true;
    } else if (header === 'always') return true;
    else if (header === 'never') return false;
  }
  const cookie = canary.cookie === undefined ? undefined : request.cookie(canary.cookie);
  if (cookie === 'always') return true;
  if (cookie === 'never') return false;
  return dice * canary.weightTotal < canary.weight;
}
// #endregion

/** Applies the route's rewrite target and returns the path to send to the backend, including the query. */
export function rewritePath(route: Route, path: string, query: string): string {
  const target = route.options.rewriteTarget;
  if (target === undefined || target === route.path.path) return path + query;
  const match = route.path.type === 'regex' ? route.path.pattern.exec(normalPath(path)) : undefined;
  const rewritten = target.replace(/\$(\d)/g, (_, group: string) => match?.[Number(group)] ?? '');
  const rest = rewritten.includes('?') ? query.replace('?', '&') : query;
  return (rewritten.startsWith('/') || isRedirectTarget(route) ? rewritten : `/${rewritten}`) + rest;
}

/** nginx redirects the client if the rewrite target is a whole URL. */
export function isRedirectTarget({ options }: Route): boolean {
  return options.isNginx === true && /^https?:\/\//.test(options.rewriteTarget ?? '');
}
