import { randomBytes } from 'node:crypto';
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';
import { expand, type Variables } from '@kubelab/api/ingress';
import { HOP_BY_HOP } from '@kubelab/component-base/http';
import { changePath } from './core/http-rules.ts';
import { type RequestFacts, rewritePath } from './core/match.ts';
import type { Route } from './core/routes.ts';
import type { BodyLength } from './forward.ts';
import type { Listener } from './listener.ts';

export type Request = IncomingMessage | Http2ServerRequest;
export type Response = ServerResponse | Http2ServerResponse;

/** Returns the request's `Host` or `:authority` header, including the port. */
export function authorityOf({ headers }: Request): string {
  return headers.host ?? String(headers[':authority'] ?? '');
}

export function addressOf({ socket }: Request): string {
  return socket.remoteAddress?.replace(/^::ffff:/, '') ?? '';
}

export function factsOf(request: Request): RequestFacts {
  const { path, query } = splitUrl(request.url ?? '/');
  let parameters: URLSearchParams | undefined;
  return {
    host: authorityOf(request)
      .toLowerCase()
      .replace(/\.?(:\d*)?$/, ''),
    path,
    method: request.method ?? 'GET',
    query: (name) => (parameters ??= new URLSearchParams(query)).get(name) ?? undefined,
    header: (name) => request.headers[name]?.toString(),
    cookie: (name) =>
      request.headers.cookie
        ?.split(/;\s*/)
        .find((part) => part.startsWith(`${name}=`))
        ?.slice(name.length + 1),
  };
}

/**
 * Splits a request target into path and query. If the target is an absolute URL, its other parts are ignored.
 */
export function splitUrl(url: string): { readonly path: string; readonly query: string } {
  const [, path = '', query = ''] = /^(?:[a-z]+:\/\/[^/?#]*)?([^?#]*)(\?[^#]*)?/i.exec(url) ?? [];
  return { path: path || '/', query };
}

/** Returns the path to send to the backend, including the query. */
export function pathFor(route: Route, request: Request): string {
  const { path, query } = splitUrl(request.url ?? '/');
  return route.http === undefined
    ? rewritePath(route, path, query)
    : changePath(route.http.rewrite?.path, route.path, path) + query;
}

/**
 * Returns the headers to send to the backend: the client's headers, plus the X-Forwarded-* headers that
 * identify the client.
 */
export function headersFor(
  request: Request,
  { options, http }: Route,
  listener: Listener,
): IncomingHttpHeaders {
  const { isTls, port } = listener;
  const named = new Set((request.headers.connection ?? '').toLowerCase().split(/\s*,\s*/));
  const headers: IncomingHttpHeaders = {};
  for (const [name, value] of Object.entries(request.headers)) {
    if (!name.startsWith(':') && !HOP_BY_HOP.has(name) && !named.has(name)) headers[name] = value;
  }
  const client = addressOf(request);
  const host = authorityOf(request);
  const scheme = isTls ? 'https' : 'http';
  const { isNginx = false, upstreamHost: vhost } = options;
  const upstreamHost =
    isNginx && vhost?.includes('$') ? expand(vhost, variablesOf(request, listener)) : vhost;
  return {
    ...(options.isErrorPage === true && headers.accept !== undefined && { 'x-format': headers.accept }),
    ...(isNginx ? asNginx(headers, options.access?.basic !== undefined) : headers),
    host: http?.rewrite?.hostname ?? upstreamHost ?? host,
    'x-request-id': headers['x-request-id'] ?? randomBytes(16).toString('hex'),
    'x-real-ip': client,
    'x-forwarded-for': client,
    'x-forwarded-host': host,
    'x-forwarded-port': String(port),
    'x-forwarded-proto': scheme,
    'x-forwarded-scheme': scheme,
    'x-scheme': scheme,
  };
}

/** nginx drops names with underscores, the `Proxy` header, and a password that it has checked itself. */
function asNginx(headers: IncomingHttpHeaders, hasPassword: boolean): IncomingHttpHeaders {
  const isDropped = (name: string) =>
    /[^a-z\d-]|^proxy$|^x-original-forwarded-(for|host)$/.test(name) ||
    (hasPassword && name === 'authorization');
  const kept = Object.entries(headers).filter(([name]) => !isDropped(name));
  const original = kept.flatMap(([name, text]) =>
    /^x-forwarded-(for|host)$/.test(name) ? [[name.replace('x-', 'x-original-'), text] as const] : [],
  );
  return Object.fromEntries([...kept, ...original]);
}

/** Returns the values of the variables in an annotation's URL. */
export function variablesOf(request: Request, { isTls }: Listener): Variables {
  const { path, query } = splitUrl(request.url ?? '/');
  const [scheme, authority] = [isTls ? 'https' : 'http', authorityOf(request)];
  return {
    args: query.slice(1),
    best_http_host: authority,
    escaped_request_uri: encodeURIComponent(path + query),
    host: factsOf(request).host,
    http_host: authority,
    is_args: query.slice(0, 1),
    pass_access_scheme: scheme,
    request_method: request.method ?? 'GET',
    request_uri: path + query,
    scheme,
    uri: path,
  };
}

/**
 * Reports whether this is a CORS preflight request, which browsers send before some cross-origin requests.
 */
export function isPreflight(facts: RequestFacts): boolean {
  return facts.method === 'OPTIONS' && facts.header('access-control-request-method') !== undefined;
}

export function bodyLengthOf(request: Request): BodyLength {
  const { 'content-length': length, 'transfer-encoding': encoding } = request.headers;
  if (length !== undefined) return Number(length);
  return ('stream' in request ? request.stream.endAfterHeaders : encoding === undefined)
    ? undefined
    : 'chunked';
}
