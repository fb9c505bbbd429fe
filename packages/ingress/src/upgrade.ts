import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { pipeBothWays } from '@kubelab/component-base';
import { changeHeaders } from './core/http-rules.ts';
import { isRedirectTarget } from './core/match.ts';
import type { Destinations } from './destinations.ts';
import type { Answer, Forwarder } from './forward.ts';
import type { Listener } from './listener.ts';
import type { Refusals } from './access-guard.ts';
import { bodyLengthOf, factsOf, headersFor, pathFor } from './request-facts.ts';
import { headText } from './responses.ts';

/** A connection whose client wants to switch to WebSocket or another protocol. */
export interface UpgradeRequest {
  readonly request: IncomingMessage;
  readonly client: Duplex;
  /** Data that the client has already sent in the new protocol. */
  readonly head: Buffer;
  readonly listener: Listener;
}

/**
 * Reports whether to forward a request as a protocol upgrade, rather than serve it as a normal request. An
 * upgrade to HTTP/2 is never forwarded, because later requests on that connection would bypass routing. Such
 * a request is not rejected either, because Java and curl offer this upgrade on ordinary requests.
 */
export function isUpgrade(request: IncomingMessage, listener: Listener, destinations: Destinations): boolean {
  if (/\b(h2c?|http|tls)\b/i.test(request.headers.upgrade ?? '') || (bodyLengthOf(request) ?? 0) !== 0)
    return false;
  const route = destinations.findRoute(listener, factsOf(request));
  if (route !== undefined && isRedirectTarget(route)) return false;
  const { options, http } = route ?? {};
  return (
    (options?.redirect ?? http?.redirect) === undefined &&
    (listener.isTls || options?.redirectsToTls !== true)
  );
}

/** Asks the backend to switch protocols. If it agrees, the two connections are piped together. */
export async function upgradeConnection(
  { request, client, head, listener }: UpgradeRequest,
  destinations: Destinations,
  refusals: Refusals,
  forwarder: Forwarder,
): Promise<void> {
  client.on('error', () => client.destroy());
  const facts = factsOf(request);
  const route = destinations.findRoute(listener, facts);
  if (route === undefined || route.options.isUnmatched === true) return refuse(client, '404 Not Found');
  const { upstream, requestHeaders } = destinations.choose(route, facts);
  const targets = upstream === undefined ? [] : destinations.endpoints(route, upstream, facts).targets;
  if (targets.length === 0) return refuse(client, '503 Service Unavailable');
  const verdict = await refusals.of(request, client, route, listener);
  if ('code' in verdict) return refuse(client, verdict.text, verdict.headers);

  const stop = new AbortController();
  client.once('close', () => stop.abort());
  try {
    const answer = await forwarder.send(targets, {
      method: request.method ?? 'GET',
      path: pathFor(route, request),
      headers: {
        ...changeHeaders(headersFor(request, route, listener), [
          ...requestHeaders,
          ...verdict.requestHeaders,
        ]),
        connection: 'upgrade',
        upgrade: request.headers.upgrade,
      },
      options: route.options,
      tls: upstream?.tls,
      body: request,
      length: undefined,
      signal: stop.signal,
    });
    if (answer === undefined) refuse(client, '502 Bad Gateway');
    else join(client, head, answer);
  } catch {
    // The client sees the failure as a closed connection.
    client.destroy();
  }
}

function join(client: Duplex, head: Buffer, { response, upgraded }: Answer): void {
  client.write(headText(response, upgraded !== undefined));
  if (upgraded === undefined) {
    response.once('error', () => client.destroy());
    response.pipe(client);
    return;
  }
  client.write(upgraded.head);
  upgraded.socket.write(head);
  pipeBothWays(client, upgraded.socket);
}

function refuse(
  client: Duplex,
  status: string,
  headers: Readonly<Record<string, string | string[]>> = {},
): void {
  const lines = Object.entries({ ...headers, connection: 'close' }).flatMap(([name, values]) =>
    [values].flat().map((value) => `${name}: ${value}\r\n`),
  );
  client.end(`HTTP/1.1 ${status}\r\n${lines.join('')}\r\n`);
}
