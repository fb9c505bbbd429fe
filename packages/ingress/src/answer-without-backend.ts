import { corsHeaders, redirectLocation } from './core/http-rules.ts';
import type { RequestFacts } from './core/match.ts';
import type { Route } from './core/routes.ts';
import { HTTPS_LISTENER, type Listener } from './listener.ts';
import type { Refusals } from './access-guard.ts';
import { authorityOf, isPreflight, type Request, type Response, splitUrl } from './request-facts.ts';
import { redirect, say, writeHead } from './responses.ts';

/** The forwarded ports that clients connect to. A redirect to HTTPS must use the port that the client can reach. */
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

/** Answers requests that need no backend, such as redirects and rejections, and returns whether it did. */
export async function answerWithoutBackend(
  { request, response, route, facts, listener }: Exchange,
  refusals: Refusals,
  publishedPorts: PublishedPorts | undefined,
): Promise<boolean> {
  const { options, http } = route;
  const { path, query } = splitUrl(request.url ?? '/');
  if (options.redirectsToTls && !listener.isTls) {
    const port = tlsPortFor(request, publishedPorts);
    redirect(response, 308, `https://${facts.host}${port === 443 ? '' : `:${port}`}${path}${query}`);
  } else if (options.redirect !== undefined) {
    redirect(response, options.redirect.code, options.redirect.location);
  } else if (options.cors !== undefined && isPreflight(facts)) {
    writeHead(response, 204, corsHeaders(options.cors, facts, true) ?? {});
    response.end();
  } else if (await refuse({ request, response, route, facts, listener }, refusals)) {
    return true;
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
      path,
      query,
    };
    redirect(response, http.redirect.code, redirectLocation(http.redirect, route.path, place));
  } else if (Number(request.headers['content-length'] ?? 0) > options.bodyBytesMax) {
    say(response, 413, '413 Request Entity Too Large');
  } else return false;
  return true;
}

async function refuse(
  { request, response, route, listener }: Exchange,
  refusals: Refusals,
): Promise<boolean> {
  const refusal = await refusals.of(request, response, route, listener);
  if (refusal !== undefined) say(response, refusal.code, refusal.text, refusal.headers);
  return refusal !== undefined;
}

/**
 * Returns the port for a redirect to HTTPS: the published TLS port if the client used the published HTTP port, and otherwise the HTTPS
 * listener's own port.
 */
function tlsPortFor(request: Request, publishedPorts: PublishedPorts | undefined): number {
  const isForwarded =
    publishedPorts !== undefined && authorityOf(request).endsWith(`:${publishedPorts.plain}`);
  return isForwarded ? publishedPorts.tls : HTTPS_LISTENER.port;
}
