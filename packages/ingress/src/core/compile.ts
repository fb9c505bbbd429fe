import { type IngressClass, objectKey } from '@kubelab/api';
import { BUILT_IN_ADDRESS } from '@kubelab/api/addons';
import {
  type AnyIngress,
  byAge,
  classNameOf,
  hostSettings,
  isCanary,
  isCatchAll,
  isNginx,
  isOurs,
  pathPattern,
  type Referenced,
  rejectionsOf,
  value,
  withoutIgnored,
} from '@kubelab/api/ingress';
import type { DeepReadonly } from '@kubelab/client';
import { CLOSED } from './access.ts';
import { isPassthrough } from './annotations.ts';
import { Canaries } from './canaries.ts';
import { redirectRoute, ROOT, routeOf } from './route.ts';
import type { PathMatch, Route, RouteTable, Upstream } from './routes.ts';
import type { ServiceSources } from './services.ts';

/** The `spec.controller` value of the IngressClasses that this controller serves. */
export const CONTROLLER = 'kubelab.io/ingress';

export interface RouteSources extends ServiceSources, Referenced {
  readonly ingresses: readonly AnyIngress[];
  readonly classes: readonly DeepReadonly<IngressClass>[];
}

/**
 * The routes of all Ingresses that this controller serves.
 * Invariants
 *   ROUTE-1  the result does not depend on the order of the input: if two rules have the same path, the older
 *            Ingress is used
 *   ROUTE-2  longer paths come first, and exact ones before prefixes of the same length
 *   ROUTE-3  an unsupported access control setting fails closed: every request that it might have denied is
 *            rejected
 *   ROUTE-4  for the class `nginx`, each host is a server of its own: its requests never reach that class's
 *            routes for other hosts
 */
export function compileRoutes(sources: RouteSources): RouteTable {
  const ours = sources.ingresses
    .filter((ingress) => isOurs(ingress, sources.classes))
    .map(withoutIgnored)
    .toSorted(byAge);
  const main = ours.filter(({ metadata }) => !isCanary(metadata.annotations ?? {}));
  const canaries = new Canaries(ours, sources);
  const { regexHosts, closedHosts } = hostSettings(ours);
  const hasTls = tlsRule(main);
  const hasCatchAll = main.some(isCatchAll);
  const hosts = new Map<string, Route[]>();
  const servers = new Map<string, Route>();
  const appRoots = new Map<string, Route>();
  const passedHosts = new Set<string>();
  let fallback: Route | undefined;

  for (const ingress of main) {
    const { annotations = {} } = ingress.metadata;
    const { rules = [], defaultBackend } = ingress.spec;
    const appRoot = value(annotations, 'app-root');
    const isAccepted = rejectionsOf(ingress).length === 0;

    for (const { host = '', http } of rules) {
      const place = { ingress, sources, hasTls: hasTls(ingress, host) };
      const routes = hosts.getOrInsert(host, []);
      if (isNginx(ingress) && host !== '' && !servers.has(host))
        servers.set(host, routeOf(place, ROOT, defaultBackend));
      if (isPassthrough(annotations)) passedHosts.add(host);
      if (appRoot !== undefined && /^\/./.test(appRoot) && !appRoots.has(host) && isAccepted)
        appRoots.set(host, redirectRoute(objectKey(ingress), '/', 302, appRoot, isNginx(ingress)));

      for (const { path = '/', pathType, backend } of http?.paths ?? []) {
        if (hasCatchAll && isNginx(ingress) && host === '' && path === '/' && pathType !== 'Exact') continue;
        const match = pathMatch(path, pathType, regexHosts.has(host));
        const route = routeOf(place, match ?? ROOT, backend);
        if (match !== undefined) routes.push(canaries.addTo(route, { host, path, pathType }));
        // Requests for an invalid path would match a shorter path, which may be unprotected.
        else if (route.options.access !== undefined) closedHosts.add(host);
      }
    }

    if (defaultBackend !== undefined && (isCatchAll(ingress) || !isNginx(ingress)))
      fallback ??= canaries.addTo(fallbackOf(ingress, sources), undefined);
  }

  const passthrough = new Map<string, Upstream>();
  for (const [host, own] of hosts) {
    const finish = (route: Route): Route =>
      closedHosts.has(host)
        ? { ...route, options: { ...route.options, access: CLOSED } }
        : canaries.share(route);
    const routes = inOrder([...own.map(finish), ...slashRedirects(own)]);
    const server = servers.get(host);
    if (server !== undefined) servers.set(host, finish(server));
    const appRoot = appRoots.get(host);
    hosts.set(host, appRoot === undefined ? routes : [appRoot, ...routes]);

    const passed = passedHosts.has(host)
      ? passthroughOf([...routes, servers.get(host) ?? []].flat())
      : undefined;
    if (passed !== undefined && host !== '') passthrough.set(host, passed);
  }

  const anyHost = hosts.get('') ?? [];
  hosts.delete('');
  return { hosts, anyHost, fallback, servers, passthrough };
}

/**
 * Returns a function that says whether a rule's host has a certificate. In ingress-nginx, any `tls` entry
 * gives one to all hosts of its Ingress, if only the default one, and it counts for every Ingress of those
 * hosts.
 */
function tlsRule(ingresses: readonly AnyIngress[]): (ingress: AnyIngress, host: string) => boolean {
  const hostsOf = (ingress: AnyIngress) => {
    const { tls = [], rules = [] } = ingress.spec;
    if (isNginx(ingress)) return tls.length === 0 ? [] : rules.flatMap(({ host }) => host || []);
    return tls.flatMap(({ hosts }) => hosts ?? []);
  };
  const all = new Set(ingresses.flatMap(hostsOf));

  return (ingress, host) => {
    const secure = isNginx(ingress) ? all : new Set(hostsOf(ingress));
    return secure.has(host) || secure.has(wildcardOf(host));
  };
}

function fallbackOf(ingress: AnyIngress, sources: RouteSources): Route {
  const route = routeOf({ ingress, sources, hasTls: false }, ROOT, ingress.spec.defaultBackend);
  if (!isNginx(ingress)) return route;

  const ignored = { redirect: undefined, redirectsToTls: false, rewriteTarget: undefined };
  return { ...route, options: { ...route.options, ...ignored } };
}

/** If there is a rule for `/docs/` but none for `/docs`, nginx redirects `/docs` to it. */
function slashRedirects(routes: readonly Route[]): Route[] {
  const paths = new Set(routes.map(({ path }) => path.path));
  return routes.flatMap(({ ingress, path: { type, path }, options }) =>
    options.isNginx === true && type !== 'regex' && /.\/$/.test(path) && !paths.has(path.slice(0, -1))
      ? redirectRoute(ingress, path.slice(0, -1), 301, `${path}$is_args$args`, true)
      : [],
  );
}

/**
 * Returns the backend of a host's path `/`. ROUTE-3: there is none if access control needs to see the
 * requests.
 */
function passthroughOf(routes: readonly Route[]): Upstream | undefined {
  if (routes.some(({ options }) => options.access !== undefined)) return undefined;
  return routes.find(({ path, options }) => path.path === '/' && options.isUnmatched !== true)?.upstream;
}

/** Returns the address in an annotation of the Ingress's class. minikube's add-on sets this annotation. */
export function classAddressOf(
  ingress: AnyIngress,
  classes: readonly DeepReadonly<IngressClass>[],
): string | undefined {
  const found = classes.find(({ metadata }) => metadata.name === classNameOf(ingress));
  return found?.metadata.annotations?.[BUILT_IN_ADDRESS] || undefined;
}

function pathMatch(path: string, pathType: string, isRegex: boolean): PathMatch | undefined {
  if (!isRegex) return { type: pathType === 'Exact' ? 'exact' : 'prefix', path };

  const pattern = pathPattern(`^${path}`, 'i');
  return pattern === undefined ? undefined : { type: 'regex', path, pattern };
}

function inOrder(routes: readonly Route[]): Route[] {
  const isExact = ({ path }: Route) => Number(path.type === 'exact');
  // ingress-nginx tries regular expressions of the same length in descending order.
  const text = ({ path, options }: Route) =>
    options.isNginx === true && path.type === 'regex' ? path.path : '';
  // Sorting is stable, so the older Ingress stays first.
  return routes.toSorted(
    (a, b) =>
      b.path.path.length - a.path.path.length ||
      isExact(b) - isExact(a) ||
      Number(text(b) > text(a)) - Number(text(b) < text(a)),
  );
}

/** `shop.example.org` → `*.example.org` */
export function wildcardOf(host: string): string {
  const dot = host.indexOf('.');
  return dot < 0 ? '' : `*${host.slice(dot)}`;
}
