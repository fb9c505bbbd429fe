/** Builds the route for one path of an Ingress. */
import { objectKey } from '@kubelab/api';
import {
  type AnyIngress,
  backendPortOf,
  isNginx,
  PLACE_VARIABLE,
  type Referenced,
  referencesOf,
  unservableResource,
  value,
} from '@kubelab/api/ingress';
import { accessOf } from './access.ts';
import { routeOptions } from './annotations.ts';
import type { HeaderChange, PathMatch, Route, Upstream } from './routes.ts';
import { type ServiceSources, targetsOf } from './services.ts';

type Backend = NonNullable<AnyIngress['spec']['defaultBackend']>;

interface Place {
  readonly ingress: AnyIngress;
  readonly sources: Referenced & ServiceSources;
  /** Whether the rule's host has a certificate. */
  readonly hasTls: boolean;
}

export const ROOT: PathMatch = { type: 'prefix', path: '/' };
const NOWHERE: Upstream = { id: '', targets: [] };

/** Without a backend, the route answers 404, but only after its redirects and access control. */
export function routeOf(
  { ingress, sources, hasTls }: Place,
  path: PathMatch,
  backend: Backend | undefined,
): Route {
  const own = backend && upstreamOf(ingress, sources, backend);
  const standIn = own?.targets.length === 0 ? standInOf(ingress, sources) : undefined;
  const isErrorPage = standIn !== undefined && isNginx(ingress);
  const { configMap } = referencesOf(ingress);
  const headers = configMap === undefined ? undefined : sources.configMap?.(configMap)?.data;
  const options = routeOptions(ingress, path.path, hasTls);
  const names = namesOf(ingress, backend);
  return {
    ingress: objectKey(ingress),
    path,
    upstream: standIn ?? own ?? NOWHERE,
    options: {
      ...options,
      upstreamHost: isNginx(ingress)
        ? options.upstreamHost?.replace(PLACE_VARIABLE, (_, name: keyof typeof names) => names[name])
        : options.upstreamHost,
      isUnmatched: backend === undefined,
      access: accessOf(ingress, sources, path.path),
      requestHeaders: isErrorPage ? standInHeaders(names) : [],
      isErrorPage,
      responseHeaders: Object.fromEntries(
        Object.entries(headers ?? {}).map(([name, text]) => [name.toLowerCase(), text]),
      ),
      unservable: backend?.resource && unservableResource(backend.resource),
    },
  };
}

/** Returns a route that redirects exactly one path to another one on the same host. */
export function redirectRoute(
  ingress: string,
  path: string,
  code: number,
  to: string,
  nginx: boolean,
): Route {
  const redirect = { code, location: `$scheme://$http_host${to}` };
  const unused = {
    protocol: 'http',
    redirectsToTls: false,
    readTimeoutMs: 0,
    bodyBytesMax: Infinity,
  } as const;
  return {
    ingress,
    path: { type: 'exact', path },
    upstream: NOWHERE,
    options: { ...unused, redirect, isNginx: nginx },
  };
}

export function upstreamOf(
  ingress: AnyIngress,
  sources: ServiceSources,
  { service: named }: Backend,
): Upstream {
  const key = `${ingress.metadata.namespace}/${named?.name ?? ''}`;
  const service = sources.service(key);
  const wanted = backendPortOf(ingress, service, named?.port?.name ?? named?.port?.number);

  // ingress-nginx also translates the port of an ExternalName Service.
  const isAlias = isNginx(ingress) && service?.spec.type === 'ExternalName';
  const listed = isAlias
    ? service.spec.ports?.find(({ name, port }) => wanted === name || wanted === port)
    : undefined;
  return { id: `${key}:${wanted}`, targets: targetsOf(sources, key, Number(listed?.targetPort) || wanted) };
}

/**
 * Returns the first port of the Service in `default-backend`, which is used while a backend has no endpoints.
 */
function standInOf({ metadata }: AnyIngress, sources: ServiceSources): Upstream | undefined {
  const name = value(metadata.annotations ?? {}, 'default-backend');
  if (name === undefined) return undefined;

  const key = `${metadata.namespace}/${name}`;
  const port = sources.service(key)?.spec.ports?.[0]?.port;
  return { id: `${key}:${port}`, targets: targetsOf(sources, key, port) };
}

/** Returns the values of nginx's variables that describe a route. */
function namesOf({ metadata }: AnyIngress, { service }: Backend = {}) {
  return {
    namespace: metadata.namespace ?? '',
    ingress_name: metadata.name,
    service_name: service?.name ?? '',
    service_port: String(service?.port?.name ?? service?.port?.number ?? ''),
  };
}

/** The headers from which a server for error pages learns what has failed. */
function standInHeaders(names: Readonly<Record<string, string>>): HeaderChange[] {
  return Object.entries({ code: '503', ...names }).map(([name, text]) => ({
    action: 'set',
    name: `x-${name.replace('_', '-')}`,
    value: text,
  }));
}
