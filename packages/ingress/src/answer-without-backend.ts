import { expand } from '@kubelab/api/ingress';
import { corsHeaders, nginxCorsHeaders, redirectLocation } from './core/http-rules.ts';
import { isRedirectTarget, type RequestFacts } from './core/match.ts';
import type { Route } from './core/routes.ts';
import { HTTPS_LISTENER, type Listener } from './listener.ts';
import type { Admission, Refusals } from './access-guard.ts';
import {
  authorityOf,
  isPreflight,
  pathFor,
  type Request,
  type Response,
  splitUrl,
  variablesOf,
} from './request-facts.ts';
import { redirect, say, writeHead } from './responses.ts';

/**
 * The forwarded ports that clients connect to. A redirect to HTTPS must use the port that the client can
 * reach.
 */
export interface PublishedPorts {
  readonly plain: number;
  readonly tls: number;
}

interface Exchange {
  readonly request: Request;
  readonly response: Response;
  readonly route: Route;
  readonly facts: RequestFacts;
  readonly listener: Listener;
}

const HSTS = { 'strict-transport-security': 'max-age=31536000; includeSubDomains' };

/** Returns the headers that an Ingress adds to every response, including the controller's own. */
export function routeHeaders({ route: { options }, facts, listener }: Exchange): Record<string, string> {
  const { cors, isNginx = false, responseHeaders } = options;
  return {
    ...(cors && (isNginx ? nginxCorsHeaders(cors, facts) : corsHeaders(cors, facts, false))),
    ...(isNginx && listener.isTls ? HSTS : {}),
    ...responseHeaders,
  };
}

/**
 * Answers a request that needs no backend, such as a redirect or a rejection. Otherwise, returns its
 * admission.
 */
export async function answerWithoutBackend(
  exchange: Exchange,
  refusals: Refusals,
  publishedPorts: PublishedPorts | undefined,
): Promise<Admission | undefined> {
  if (answerBeforeAccess(exchange, publishedPorts)) return undefined;

  const { request, response, route, facts, listener } = exchange;
  const { options, http } = route;
  const verdict = await refusals.of(request, response, route, listener);
  if ('code' in verdict) {
    say(response, verdict.code, verdict.text, verdict.headers);
  } else if (options.unservable !== undefined) {
    say(response, 501, `501 Not Implemented: ${options.unservable}`);
  } else if (http?.cors !== undefined && isPreflight(facts)) {
    writeHead(response, 204, corsHeaders(http.cors, facts, true) ?? {});
    response.end();
  } else if (http?.redirect !== undefined) {
    const place = {
      isTls: listener.isTls,
      authority: authorityOf(request),
      port: listener.port,
      tlsPort: tlsPortFor(request, publishedPorts),
      ...splitUrl(request.url ?? '/'),
    };
    redirect(response, http.redirect.code, redirectLocation(http.redirect, route.path, place));
  } else if (isTooLarge(exchange)) {
    say(response, 413, '413 Request Entity Too Large');
  } else return verdict;
  return undefined;
}

/** Sends the answers of an Ingress that every client gets, and returns whether it did. */
function answerBeforeAccess(exchange: Exchange, publishedPorts: PublishedPorts | undefined): boolean {
  const { request, response, route, facts, listener } = exchange;
  const { cors, isNginx = false, redirectsToTls, dropsSlash, redirect: rule } = route.options;

  if (isNginx && route.options.access?.isClosed === true) {
    say(response, 503, '503 Service Temporarily Unavailable');
  } else if (isNginx && isTooLarge(exchange)) {
    say(response, 413, '413 Request Entity Too Large');
  } else if (isNginx && facts.method === 'OPTIONS' && cors && nginxCorsHeaders(cors, facts)) {
    writeHead(response, 204, {});
    response.end();
  } else if (rule === undefined && isRedirectTarget(route)) {
    redirect(response, 302, pathFor(route, request));
  } else if (redirectsToTls && !listener.isTls) {
    const port = tlsPortFor(request, publishedPorts);
    const url = `https://${facts.host}${port === 443 ? '' : `:${port}`}${variablesOf(request, listener).request_uri}`;
    redirect(response, 308, dropsSlash === true ? url.replace(/\/$/, '') : url);
  } else if (rule !== undefined) {
    redirect(response, rule.code, expand(rule.location, variablesOf(request, listener)));
  } else if (!isNginx && cors !== undefined && isPreflight(facts)) {
    writeHead(response, 204, corsHeaders(cors, facts, true) ?? {});
    response.end();
  } else return false;
  return true;
}

function isTooLarge({ request, route }: Exchange): boolean {
  return Number(request.headers['content-length'] ?? 0) > route.options.bodyBytesMax;
}

/**
 * Returns the port for a redirect to HTTPS: the published TLS port if the client used the published HTTP
 * port, and otherwise the HTTPS listener's own port.
 */
function tlsPortFor(request: Request, publishedPorts: PublishedPorts | undefined): number {
  const isForwarded =
    publishedPorts !== undefined && authorityOf(request).endsWith(`:${publishedPorts.plain}`);
  return isForwarded ? publishedPorts.tls : HTTPS_LISTENER.port;
}
