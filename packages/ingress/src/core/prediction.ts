/** Describes what the controller would do with a GET request that has no special headers. */
import type { RoutePrediction, RouteQuestion } from '@kubelab/api/route-prediction';
import { chooseUpstream, isRedirectTarget, type RequestFacts } from './match.ts';
import type { Route, WeightedBackend } from './routes.ts';

export async function listAt<T>({ read }: RouteQuestion, path: string): Promise<T[]> {
  return (await read<{ items: T[] | null }>(path))?.items ?? [];
}

export function factsOfUrl({ hostname, pathname, searchParams }: URL): RequestFacts {
  const none = () => undefined;
  const query = (name: string) => searchParams.get(name) ?? undefined;
  return {
    host: hostname.replace(/\.$/, ''),
    path: pathname || '/',
    method: 'GET',
    query,
    header: none,
    cookie: none,
  };
}

export function failure(text: string, next: string, fix?: RoutePrediction['fix']): RoutePrediction {
  return { status: 'failed', text, next, fix };
}

export function wrongScheme({ protocol }: URL, isTls: boolean): RoutePrediction | undefined {
  const scheme = isTls ? 'https' : 'http';
  if (protocol === `${scheme}:`) return undefined;
  const text = `This port serves ${scheme.toUpperCase()}`;
  return protocol.startsWith('http')
    ? failure(`${text}.`, `Use ${scheme}:// in the URL.`)
    : { status: 'unknown', text: `${text}, so the route depends on a URL with ${scheme}://.` };
}

export function usedBackends(backends: readonly WeightedBackend[]) {
  const used = backends.filter(({ weight }) => weight > 0).map(({ upstream }) => upstream);
  return used.length === 0 ? [undefined] : used;
}

export function ruleText({ ingress, path, http }: Route): string {
  const needs = [
    http?.method ?? [],
    [http?.headers ?? [], http?.query ?? []].flat().map(({ name }) => name),
  ].flat();
  const more = needs.length === 0 ? '' : `, with ${needs.join(' and ')}`;
  return `${http === undefined ? 'Ingress' : 'Route'} ${ingress} (${path.type} path ${path.path}${more})`;
}

export function noRoute({ host, path }: RequestFacts, nearby: readonly Route[], notes: readonly string[]) {
  const rules =
    nearby.length === 0
      ? []
      : [
          `This host has only ${nearby.slice(0, 5).map(ruleText).join(', ')}${nearby.length > 5 ? ' and more' : ''}.`,
        ];
  const text = [`No rule matches ${host}${path}, so the response is 404.`, ...rules, ...notes].join(' ');
  return {
    ...failure(text, 'Correct the URL, or add or correct a rule for this host and path.'),
    isUnmatched: true,
  };
}

export function describeRoute(route: Route, url: URL): RoutePrediction {
  const { access, redirect, redirectsToTls, unservable, clientAuthorities } = route.options;
  const rule = ruleText(route);
  const location =
    redirectsToTls && url.protocol === 'http:'
      ? 'HTTPS'
      : (redirect?.location.replace('$scheme://$http_host', '').replace('$is_args$args', '') ??
        (route.http?.redirect !== undefined || isRedirectTarget(route) ? 'another URL' : undefined));
  if (location !== undefined)
    return { status: 'unknown', text: `${rule} redirects to ${location}. Ask again with that URL.` };
  if (access?.isClosed === true)
    return failure(
      `${rule} responds with 503, because an access control annotation is not supported or refers to a missing object.`,
      "Correct the annotation that the Ingress's events name.",
    );
  if (unservable !== undefined)
    return failure(`${rule} responds with 501. ${unservable}.`, 'Use a Service as the backend.');
  const backends =
    route.http === undefined
      ? [...new Set([0, 1 - Number.EPSILON].map((dice) => chooseUpstream(route, factsOfUrl(url), dice)))]
      : usedBackends(route.http.backends);
  return (access?.allowed ?? access?.denied ?? access?.basic ?? access?.external ?? clientAuthorities) ===
    undefined
    ? { status: 'ok', text: `${rule} matches.`, backends }
    : {
        status: 'unknown',
        text: `${rule} matches, but it checks the client's address or credentials.`,
        backends,
      };
}
