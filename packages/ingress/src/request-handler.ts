import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import { errorMessage, type Logger } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { Refusals } from './access-guard.ts';
import { answerWithoutBackend, type PublishedPorts, routeHeaders } from './answer-without-backend.ts';
import { changeHeaders, corsHeaders } from './core/http-rules.ts';
import type { RequestFacts } from './core/match.ts';
import type { Route } from './core/routes.ts';
import type { DestinationOptions, Destinations, RoundRobin } from './destinations.ts';
import { Forwarder, LargeBodyError, SilentBackendError } from './forward.ts';
import { GrpcForwarder } from './grpc-forward.ts';
import type { Listener } from './listener.ts';
import { type Mirror, mirrorRequest } from './mirror.ts';
import { bodyLengthOf, factsOf, headersFor, pathFor, type Request, type Response } from './request-facts.ts';
import { passBack, say } from './responses.ts';
import { isUpgrade, type UpgradeRequest, upgradeConnection } from './upgrade.ts';

export interface RequestHandlerOptions extends DestinationOptions {
  readonly publishedPorts?: PublishedPorts | undefined;
  readonly log: Logger;
  /** Returns more text for the response to a request that matches no route. */
  notFoundHint?(): string;
  /** Called with the status code of each response. */
  onAnswer?(code: number): void;
}

/** Handles each request according to its route. */
export class RequestHandler {
  readonly #options: RequestHandlerOptions;
  readonly #destinations: Destinations;
  readonly #refusals: Refusals;
  readonly #forwarder = new Forwarder();
  readonly #grpc = new GrpcForwarder();

  constructor(options: RequestHandlerOptions, destinations: Destinations, turns: RoundRobin) {
    this.#options = options;
    this.#destinations = destinations;
    this.#refusals = new Refusals({ table: () => options.table(), turns, forwarder: this.#forwarder });
  }

  /** Closes idle connections to backends. */
  close(): void {
    this.#forwarder.close();
    this.#grpc.close();
  }

  isUpgrade(request: IncomingMessage, listener: Listener): boolean {
    return isUpgrade(request, listener, this.#destinations);
  }

  upgrade(upgrade: UpgradeRequest): Promise<void> {
    return upgradeConnection(upgrade, this.#destinations, this.#refusals, this.#forwarder);
  }

  serve(request: Request, response: Response, listener: Listener): void {
    // Node.js throws on some user-configured headers. Catch the error so that it does not crash the process.
    this.#serve(request, response, listener).catch((error: unknown) => {
      this.#options.log.warn('request failed', { err: errorMessage(error) });
      response.destroy();
    });
  }

  async #serve(request: Request, response: Response, listener: Listener): Promise<void> {
    response.on('error', harmless('a close event follows'));
    response.once('finish', () => this.#options.onAnswer?.(response.statusCode));
    request.on('error', harmless('a close event follows'));
    const facts = factsOf(request);
    const route = this.#destinations.findRoute(listener, facts);
    const notFound = () => say(response, 404, `default backend - 404${this.#options.notFoundHint?.() ?? ''}`);
    if (route === undefined) return notFound();

    const exchange = { request, response, route, facts, listener };
    const added = routeHeaders(exchange);
    try {
      for (const [name, text] of Object.entries(added)) response.setHeader(name, text);
    } catch (error) {
      this.#options.log.warn('invalid response header', { ingress: route.ingress, err: errorMessage(error) });
      return say(response, 502, '502 Bad Gateway');
    }
    const admission = await answerWithoutBackend(exchange, this.#refusals, this.#options.publishedPorts);
    if (admission === undefined) return;
    const { options, http } = route;
    if (options.isUnmatched === true) return notFound();

    const { upstream, requestHeaders, responseHeaders } = this.#destinations.choose(route, facts);
    if (upstream === undefined) return say(response, 500, '500 Internal Server Error');
    const { targets, cookie } = this.#destinations.endpoints(route, upstream, facts, listener.isTls);
    const [first] = targets;
    if (first === undefined) return say(response, 503, '503 Service Temporarily Unavailable');
    const path = pathFor(route, request);
    const isHttp2 = options.protocol.startsWith('grpc') || upstream.speaksHttp2 === true;
    const headers = changeHeaders(headersFor(request, route, listener), [
      ...requestHeaders,
      ...admission.requestHeaders,
    ]);
    if (isHttp2 && ('stream' in request || options.isNginx === true)) {
      const { host, ...others } = headers;
      const call = {
        ...others,
        te: /\btrailers\b/.test(String(request.headers.te)) ? 'trailers' : undefined,
        ':method': request.method,
        ':authority': host,
        ':path': path,
      };
      const limits = options.isNginx === true ? options : undefined;
      const place = { target: first, isTls: options.protocol === 'grpcs', tls: upstream.tls, limits };
      const cookies = limits === undefined ? [] : [admission.cookies, cookie ?? []].flat();
      const change = (answer: OutgoingHttpHeaders) =>
        changeHeaders({ ...answer, ...added }, [
          ...responseHeaders,
          ...cookies.map((value) => ({ action: 'add', name: 'set-cookie', value }) as const),
        ]);
      if ('stream' in request && 'stream' in response)
        this.#grpc.forward(call, request, response, place, change);
      else this.#grpc.convert(call, request as IncomingMessage, response as ServerResponse, place, change);
      return;
    }

    const signal = timeLimit(response, http?.requestTimeoutMs);
    const outgoing = {
      method: request.method ?? 'GET',
      path,
      headers,
      options,
      length: bodyLengthOf(request),
    };
    try {
      const body = mirrorRequest(request, outgoing, this.#mirrorsOf(route, facts), this.#forwarder);
      const answer = await this.#forwarder.send(targets, { ...outgoing, body, signal, tls: upstream.tls });
      if (answer === undefined) return say(response, 502, '502 Bad Gateway');
      const cors = http?.cors && corsHeaders(http.cors, facts, false);
      const cookies = [(answer.response.statusCode ?? 0) < 400 ? admission.cookies : [], cookie ?? []].flat();
      passBack(answer, response, cookies, (headers) =>
        changeHeaders({ ...headers, ...cors, ...added }, responseHeaders),
      );
    } catch (error) {
      if (signal.aborted) return;
      this.#options.log.warn('backend request failed', { ingress: route.ingress, err: errorMessage(error) });
      if (response.headersSent) response.destroy();
      else if (error instanceof SilentBackendError) say(response, 504, '504 Gateway Timeout');
      else if (error instanceof LargeBodyError) say(response, 413, '413 Request Entity Too Large');
      else say(response, 502, '502 Bad Gateway');
    }
  }

  /**
   * Returns the mirrors that receive a copy of this request. Each mirror is included at random, with its
   * configured `share` as the probability.
   */
  #mirrorsOf(route: Route, facts: RequestFacts): Mirror[] {
    return (route.http?.mirrors ?? [])
      .filter(({ share }) => this.#options.random.float() < share)
      .map(({ upstream }) => ({
        upstream,
        targets: this.#destinations.endpoints(route, upstream, facts).targets,
      }));
  }
}

/**
 * Returns a signal that is aborted when the response is complete, the client disconnects, or the route's
 * request timeout expires (with a 504).
 */
function timeLimit(response: Response, timeoutMs: number | undefined): AbortSignal {
  const stop = new AbortController();
  const giveUp = () => {
    if (response.headersSent) response.destroy();
    else say(response, 504, '504 Gateway Timeout');
    stop.abort();
  };
  const timer = timeoutMs === undefined ? undefined : setTimeout(giveUp, timeoutMs);
  response.once('close', () => {
    clearTimeout(timer);
    stop.abort();
  });
  return stop.signal;
}
