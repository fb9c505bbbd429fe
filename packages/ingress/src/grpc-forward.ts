import type { IncomingMessage, ServerResponse } from 'node:http';
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  type Http2ServerRequest,
  type Http2ServerResponse,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
} from 'node:http2';
import { harmless } from '@kubelab/component-base/errors';
import { verified } from './forward.ts';
import type { BackendTls, RouteOptions, Target } from './core/routes.ts';
import { CONNECT_TIMEOUT_MS, HTTP2_LIMITS } from './limits.ts';
import type { Request } from './request-facts.ts';
import { say } from './responses.ts';

const CONNECTION_HEADERS = new Set(['connection', 'host', 'keep-alive', 'transfer-encoding', 'upgrade']);

/** The gRPC status that tells clients to retry. */
const UNAVAILABLE = { 'grpc-status': '14', 'grpc-message': 'the backend cannot be reached' } as const;

interface Backend {
  readonly target: Target;
  readonly isTls: boolean;
  readonly tls?: BackendTls | undefined;
  /** If set, a call is cancelled when its backend is silent for too long, or its body is too large. */
  readonly limits?: Pick<RouteOptions, 'readTimeoutMs' | 'bodyBytesMax'> | undefined;
}

type ChangeHeaders = (headers: OutgoingHttpHeaders) => OutgoingHttpHeaders;

/** HTTP/2 connections to gRPC backends, one for each backend, shared by all calls. */
export class GrpcForwarder {
  readonly #sessions = new Map<string, ClientHttp2Session>();

  close(): void {
    for (const session of this.#sessions.values()) session.destroy();
  }

  /** Forwards a call with its trailers, which contain gRPC's status. */
  forward(
    headers: IncomingHttpHeaders,
    request: Http2ServerRequest,
    response: Http2ServerResponse,
    backend: Backend,
    change: ChangeHeaders,
  ): void {
    const call = this.#call(headers, request, backend);
    // Use the HTTP/2 stream directly, because Node's response object cannot set END_STREAM on the HEADERS
    // frame.
    const { stream } = response;
    const answer = (head: OutgoingHttpHeaders, isEnd: boolean) => {
      if (stream.destroyed || stream.closed) return;
      response.statusCode = Number(head[':status']);
      stream.respond(head, { endStream: isEnd, waitForTrailers: !isEnd });
    };
    call.once('response', ({ ':status': status = 200, ...head }, flags) => {
      // gRPC sends its status in the trailers, or in headers that end the stream if there is no message.
      const isEnd = (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0;
      try {
        answer({ ...change(head), ':status': status }, isEnd);
      } catch {
        // A filter has set a header that HTTP/2 forbids.
        call.close(constants.NGHTTP2_CANCEL);
      }
      if (isEnd || !stream.headersSent) call.resume();
      else call.pipe(stream, { end: false });
    });
    let hasTrailers = false;
    call.once('trailers', (trailers) => {
      hasTrailers = true;
      response.addTrailers(trailers);
    });
    const finish = () => {
      request.unpipe(call).resume();
      if (!stream.headersSent)
        answer({ ':status': 200, 'content-type': 'application/grpc', ...UNAVAILABLE }, true);
      else if (!stream.writableEnded && !stream.destroyed) {
        const isBroken = !hasTrailers && (call.rstCode ?? 0) !== constants.NGHTTP2_NO_ERROR;
        if (!isBroken) stream.end();
        else if (!String(headers['content-type']).startsWith('application/grpc'))
          stream.close(constants.NGHTTP2_INTERNAL_ERROR);
        else {
          response.addTrailers(UNAVAILABLE);
          stream.end();
        }
      }
    };
    call.once('end', finish).once('close', finish);
    response.once('close', () => call.close(constants.NGHTTP2_CANCEL));
  }

  /** Forwards a request that came over HTTP/1.1. */
  convert(
    headers: IncomingHttpHeaders,
    request: IncomingMessage,
    response: ServerResponse,
    backend: Backend,
    change: ChangeHeaders,
  ): void {
    const call = this.#call(headers, request, backend);
    call.once('response', ({ ':status': status = 200, ...head }) => {
      call.pipe(response.writeHead(status, change(head)), { end: false });
    });
    call.once('trailers', (trailers) => response.addTrailers(trailers));

    const finish = () => {
      request.unpipe(call).resume();
      if (response.writableEnded) return;
      if (!response.headersSent) say(response, 502, '502 Bad Gateway');
      else if ((call.rstCode ?? 0) === constants.NGHTTP2_NO_ERROR) response.end();
      else response.destroy();
    };
    call.once('end', finish).once('close', finish);
    response.once('close', () => call.close(constants.NGHTTP2_CANCEL));
  }

  #call(headers: IncomingHttpHeaders, request: Request, backend: Backend): ClientHttp2Stream {
    const call = this.#session(backend).request(
      Object.fromEntries(Object.entries(headers).filter(([name]) => !CONNECTION_HEADERS.has(name))),
    );
    call.on('error', harmless('a close event follows'));
    // Node.js sends a GET without a body.
    if (call.writable) request.pipe(call);
    if (backend.limits === undefined) return call;

    const { readTimeoutMs, bodyBytesMax } = backend.limits;
    const cancel = () => call.close(constants.NGHTTP2_CANCEL);
    let bytes = 0;
    request.on('data', (chunk: Buffer) => (bytes += chunk.length) > bodyBytesMax && cancel());
    call.setTimeout(readTimeoutMs, cancel);
    return call;
  }

  #session({ target: { host, port, localAddress }, isTls, tls }: Backend): ClientHttp2Session {
    const isSecure = isTls || tls !== undefined;
    const url = `${isSecure ? 'https' : 'http'}://${host.includes(':') ? `[${host}]` : host}:${port}`;
    const key = tls === undefined ? url : `${url} ${JSON.stringify(tls)}`;
    const known = this.#sessions.get(key);
    if (known !== undefined && !known.closed && !known.destroyed) return known;
    const session = connect(url, {
      ...HTTP2_LIMITS,
      ...(localAddress === undefined ? {} : { localAddress }),
      ...(tls === undefined ? { rejectUnauthorized: false } : verified(tls)),
    });
    const timer = setTimeout(() => session.connecting && session.destroy(), CONNECT_TIMEOUT_MS).unref();
    session.once('connect', () => clearTimeout(timer));
    session.on('error', () => session.destroy());
    session.once('close', () => this.#sessions.get(key) === session && this.#sessions.delete(key));
    this.#sessions.set(key, session);
    return session;
  }
}
