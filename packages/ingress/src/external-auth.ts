/** Asks the server in `auth-url` whether a request may pass. */
import type { IncomingMessage } from 'node:http';
import { expand } from '@kubelab/api/ingress';
import { harmless } from '@kubelab/component-base/errors';
import { wildcardOf } from './core/compile.ts';
import { chooseRoute, rewritePath } from './core/match.ts';
import { factsOfUrl } from './core/prediction.ts';
import type { ExternalAuthentication, Route, RouteOptions, RouteTable, Target } from './core/routes.ts';
import type { RoundRobin } from './destinations.ts';
import type { Forwarder } from './forward.ts';
import type { Listener } from './listener.ts';
import { headersFor, type Request, splitUrl, variablesOf } from './request-facts.ts';

export interface ExternalAuthDeps {
  readonly table: () => RouteTable;
  readonly turns: RoundRobin;
  readonly forwarder: Forwarder;
}

/** ingress-nginx does not send these headers to the authentication server. */
const ONLY_FOR_BACKENDS = /^x-(forwarded-(host|port|proto|scheme)|scheme)$/;

/** Returns the server's response without its body, or undefined if there is none. */
export async function askAuthServer(
  auth: ExternalAuthentication,
  { request, route, listener }: { request: Request; route: Route; listener: Listener },
  signal: AbortSignal,
  deps: ExternalAuthDeps,
): Promise<IncomingMessage | undefined> {
  const variables = variablesOf(request, listener);
  const text = expand(auth.url, variables);
  const url = URL.parse(text);
  // The client must not be able to change the URL's path with its Host header.
  if (url === null || !/^[\w.:[\]-]*$/.test(variables.http_host)) return undefined;
  const server = serverAt(url, text, auth, { options: route.options, host: variables.host }, deps.table());
  if (server === undefined) return undefined;

  const forBackend = Object.entries(headersFor(request, route, listener));
  const headers = {
    ...Object.fromEntries(
      forBackend.filter(([name]) => !(route.options.isNginx && ONLY_FOR_BACKENDS.test(name))),
    ),
    host: url.host,
    'x-original-url': `${variables.scheme}://${variables.http_host}${variables.request_uri}`,
    'x-original-method': variables.request_method,
    'x-auth-request-redirect': variables.request_uri,
    'x-sent-from': 'nginx-ingress-controller',
  };
  const targets = deps.turns.next({ id: auth.url, targets: server.targets });
  const answer = await deps.forwarder
    .send(targets, { ...server, method: 'GET', headers, body: request, length: undefined, signal })
    .catch(harmless('the client gets 500'));
  return answer?.response.on('error', harmless('the body is not used')).resume();
}

/**
 * Finds the server behind a URL. The node cannot resolve the hosts of Ingresses, so their routes are used
 * directly. A host that comes from the request is never looked up elsewhere.
 */
function serverAt(
  url: URL,
  text: string,
  auth: ExternalAuthentication,
  { options, host: requested }: { readonly options: RouteOptions; readonly host: string },
  table: RouteTable,
): { targets: readonly Target[]; path: string; options: RouteOptions } | undefined {
  const { path, query } = splitUrl(text);
  const isTls = url.protocol === 'https:';
  const isOwn = [url.hostname, wildcardOf(url.hostname)].some((host) => table.hosts.has(host));
  const protocol = isTls ? 'https' : 'http';
  const targets = auth.targets[protocol];
  if (targets !== undefined && !isOwn)
    return { targets, path: path + query, options: { ...options, protocol } };
  // For another host, a rule without a host or the default backend would answer, and so admit the request.
  if (!isOwn && url.hostname !== requested) return undefined;

  const route = chooseRoute(table, { ...factsOfUrl(url), path });
  const { access, redirect, redirectsToTls } = route?.options ?? {};
  const isIndirect = (access?.isClosed ?? access?.basic ?? access?.external ?? redirect) !== undefined;
  if (route === undefined || isIndirect || (redirectsToTls === true && !isTls)) return undefined;
  return { targets: route.upstream.targets, path: rewritePath(route, path, query), options: route.options };
}
