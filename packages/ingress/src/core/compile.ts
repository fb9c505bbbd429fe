import { type ConfigMap, type Ingress, type IngressClass, objectKey, type Secret } from '@kubelab/api';
import { BUILT_IN_ADDRESS } from '@kubelab/api/addons';
import {
  byAge,
  classNameOf,
  hostSettings,
  isCanary,
  isNginx,
  isOurs,
  pathPattern,
  unservableResource,
  value,
} from '@kubelab/api/ingress';
import type { DeepReadonly } from '@kubelab/client';
import { accessOf, CLOSED } from './access.ts';
import { canaryRule, corsOf, customHeadersFrom, routeOptions } from './annotations.ts';
import type { Canary, PathMatch, Route, RouteOptions, RouteTable, Upstream } from './routes.ts';
import { type ServiceSources, targetsOf } from './services.ts';

/** The `spec.controller` value of the IngressClasses that this controller serves. */
export const CONTROLLER = 'kubelab.io/ingress';

export interface RouteSources extends ServiceSources {
  readonly ingresses: readonly DeepReadonly<Ingress>[];
  readonly classes: readonly DeepReadonly<IngressClass>[];
  secret?(key: string): DeepReadonly<Secret> | undefined;
  configMap?(key: string): DeepReadonly<ConfigMap> | undefined;
}

/**
 * The routes of all Ingresses that this controller serves.
 * Invariants
 *   ROUTE-1  the result does not depend on the order of the input: if two rules have the same path, the older Ingress is used
 *   ROUTE-2  longer paths come first, and exact ones before prefixes of the same length
 *   ROUTE-3  an unsupported access control setting fails closed: every request that it might have denied is rejected
 */
export function compileRoutes(sources: RouteSources): RouteTable {
  const ours = sources.ingresses.filter((ingress) => isOurs(ingress, sources.classes)).toSorted(byAge);
  const hosts = new Map<string, Route[]>();
  const canaries = canariesOf(ours, sources);
  const { regexHosts, closedHosts } = hostSettings(ours);
  let fallback: Route | undefined;

  for (const ingress of ours) {
    const annotations = ingress.metadata.annotations ?? {};
    if (isCanary(annotations)) continue;
    const id = objectKey(ingress);
    const namespace = ingress.metadata.namespace ?? '';
    const shared = sharedOptions(ingress, sources);
    const optionsFor = (hasTls: boolean, { resource }: Backend) => ({
      ...routeOptions(annotations, hasTls),
      ...shared,
      ...(resource === undefined ? {} : { unservable: unservableResource(resource) }),
    });
    const reachable = (backend: Backend) => {
      const upstream = upstreamOf(sources, namespace, backend);
      // The fallback Service, used while the backend has no endpoints.
      const other = value(annotations, 'default-backend');
      return upstream.targets.length > 0 || other === undefined
        ? upstream
        : firstPortOf(sources, `${namespace}/${other}`);
    };
    const tlsHosts = new Set((ingress.spec.tls ?? []).flatMap(({ hosts: names }) => names ?? []));
    for (const { host = '', http } of ingress.spec.rules ?? []) {
      for (const { path = '/', pathType, backend } of http?.paths ?? []) {
        const match = pathMatch(path, pathType, regexHosts.has(host), isNginx(ingress));
        if (match === undefined) {
          // The path is invalid. If it has access control, block all requests for its host. Otherwise requests for this path would match a
          // shorter path, which may be unprotected.
          if (shared.access !== undefined) closedHosts.add(host);
          continue;
        }
        const canary = canaries.get(placeKey(host, path));
        const route: Route = {
          ingress: id,
          path: match,
          upstream: reachable(backend),
          canary: canary?.isGuarded === true && shared.access === undefined ? undefined : canary,
          options: optionsFor(isCovered(host, tlsHosts), backend),
        };
        const known = hosts.get(host.toLowerCase());
        if (known === undefined) hosts.set(host.toLowerCase(), [route]);
        else known.push(route);
      }
    }
    if (ingress.spec.defaultBackend !== undefined) {
      fallback ??= {
        ingress: id,
        path: { type: 'prefix', path: '/' },
        upstream: reachable(ingress.spec.defaultBackend),
        options: optionsFor(false, ingress.spec.defaultBackend),
      };
    }
  }
  const closed = (route: Route): Route => ({ ...route, options: { ...route.options, access: CLOSED } });
  for (const [host, routes] of hosts)
    hosts.set(host, inOrder(closedHosts.has(host) ? routes.map(closed) : routes));
  const anyHost = hosts.get('') ?? [];
  hosts.delete('');
  return { hosts, anyHost, fallback };
}

/** Returns the address in an annotation of the Ingress's class. minikube's add-on sets this annotation. */
export function classAddressOf(
  ingress: DeepReadonly<Ingress>,
  classes: readonly DeepReadonly<IngressClass>[],
): string | undefined {
  const found = classes.find(({ metadata }) => metadata.name === classNameOf(ingress));
  return found?.metadata.annotations?.[BUILT_IN_ADDRESS] || undefined;
}

/**
 * Collects the backends of canary Ingresses. `isGuarded` marks a canary that has its own access control annotations. Such a canary only
 * receives requests if the main Ingress also has access control.
 */
function canariesOf(ingresses: readonly DeepReadonly<Ingress>[], sources: RouteSources) {
  const found = new Map<string, Canary & { readonly isGuarded: boolean }>();
  for (const ingress of ingresses) {
    const annotations = ingress.metadata.annotations ?? {};
    if (!isCanary(annotations)) continue;
    const isGuarded = accessOf(annotations, '', () => undefined) !== undefined;
    for (const { host = '', http } of ingress.spec.rules ?? []) {
      for (const { path = '/', backend } of http?.paths ?? []) {
        const upstream = upstreamOf(sources, ingress.metadata.namespace ?? '', backend);
        const key = placeKey(host, path);
        if (!found.has(key)) found.set(key, { ...canaryRule(annotations), upstream, isGuarded });
      }
    }
  }
  return found;
}

type Backend = DeepReadonly<NonNullable<Ingress['spec']['defaultBackend']>>;

function sharedOptions(
  { metadata }: DeepReadonly<Ingress>,
  sources: RouteSources,
): Pick<RouteOptions, 'access' | 'cors' | 'responseHeaders'> {
  const { annotations = {}, namespace = '' } = metadata;
  const name = customHeadersFrom(annotations);
  const headers =
    name === undefined ? undefined : sources.configMap?.(name.includes('/') ? name : `${namespace}/${name}`);
  return {
    access: accessOf(annotations, namespace, (key) => sources.secret?.(key)),
    cors: corsOf(annotations),
    responseHeaders: headers?.data,
  };
}

/** Returns the upstream for the Service's first port, which is the port that ingress-nginx uses for a default backend. */
function firstPortOf(sources: RouteSources, key: string): Upstream {
  const port = sources.service(key)?.spec.ports?.[0]?.port;
  return { id: `${key}:${port}`, targets: targetsOf(sources, key, port) };
}

function upstreamOf(sources: RouteSources, namespace: string, { service: named }: Backend): Upstream {
  const key = `${namespace}/${named?.name ?? ''}`;
  const wanted = named?.port?.name ?? named?.port?.number;
  return { id: `${key}:${wanted}`, targets: targetsOf(sources, key, wanted) };
}

function pathMatch(
  path: string,
  pathType: string,
  isRegex: boolean,
  isNginx: boolean,
): PathMatch | undefined {
  if (isRegex) {
    const pattern = pathPattern(`^${path}`, 'i');
    return pattern === undefined ? undefined : { type: 'regex', path, pattern };
  }

  // ingress-nginx compares such a path as a string, so `/ind` also matches `/index.html`.
  if (isNginx && pathType === 'ImplementationSpecific' && /[^/]$/.test(path))
    return { type: 'regex', path, pattern: new RegExp(`^${RegExp.escape(path)}`) };
  return pathType === 'Exact' ? { type: 'exact', path } : { type: 'prefix', path };
}

function inOrder(routes: readonly Route[]): Route[] {
  const isExact = ({ path }: Route) => Number(path.type === 'exact');
  // Sorting is stable, so the older Ingress stays first.
  return routes.toSorted((a, b) => b.path.path.length - a.path.path.length || isExact(b) - isExact(a));
}

function isCovered(host: string, tlsHosts: ReadonlySet<string>): boolean {
  return tlsHosts.has(host) || tlsHosts.has(wildcardOf(host));
}

/** `shop.example.org` → `*.example.org` */
export function wildcardOf(host: string): string {
  const dot = host.indexOf('.');
  return dot < 0 ? '' : `*${host.slice(dot)}`;
}

function placeKey(host: string, path: string): string {
  return `${host.toLowerCase()} ${path}`;
}
