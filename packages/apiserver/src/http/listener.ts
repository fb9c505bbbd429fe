import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import {
  createSecureServer,
  type Http2SecureServer,
  type Http2ServerRequest,
  type ServerHttp2Session,
} from 'node:http2';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { type ApiError, errors } from '@kubelab/api';
import { type Clock, logFailure, type Logger } from '@kubelab/component-base';
import {
  HEADER_BYTES_MAX,
  IDLE_CONNECTION,
  readAsStream,
  rejectMalformedRequest,
} from '@kubelab/component-base/http';
import type { Pipeline } from '../pipeline.ts';
import { valuesIn } from '../request/header-values.ts';
import type { ApiRequest, Peer } from '../request/messages.ts';
import { errorBody } from '../respond/body.ts';
import { secureOptionsOf, type TlsFiles } from '../serving-tls.ts';
import { type Authorities, authoritiesOf, peerOfSocket } from './peer.ts';
import { readBody } from './read-body.ts';
import type { Upgraded } from './websocket.ts';
import { type AnyResponse, writeResponse } from './write-response.ts';

export interface RestListenerOptions {
  readonly pipeline: Pipeline;
  readonly tls: TlsFiles;
  /** The directives of the Strict-Transport-Security header. */
  readonly hsts?: readonly string[] | undefined;
  readonly upgrade: (request: ApiRequest, connection: Upgraded) => Promise<void>;
  readonly clock: Clock;
  readonly log: Logger;
}

type AnyRequest = IncomingMessage | Http2ServerRequest;

/** Shared by all requests, because creating a new error each time would capture a stack trace. */
const GONE = new Error('the client has disconnected');

const REQUEST_TIMEOUT_MS = 60_000;
/**
 * High enough that clients do not reach it, and priority and fairness limits them instead. Node counts a
 * closed stream a little longer than the client does, so it resets streams of a client that is at the limit.
 */
const CONCURRENT_STREAMS_MAX = 10_000;
/**
 * The maximum amount of unsent data on one connection, beyond which new streams are refused. It must be
 * enough for several concurrent lists of ten thousand pods.
 */
const SESSION_MEMORY_MAX_MB = 256;
const DRAIN_MS = 2_000;
/**
 * The maximum number of request headers. It is high because impersonation uses one header for each of the
 * user's groups.
 */
const HEADERS_MAX = 10_000;

/**
 * There is no overall request timeout. Request bodies that the server reads have their own time limit, and
 * bodies that are proxied to a pod have none.
 */
const HTTP1_LIMITS = {
  ...IDLE_CONNECTION,
  maxHeaderSize: HEADER_BYTES_MAX,
  headersTimeout: REQUEST_TIMEOUT_MS,
  requestTimeout: 0,
};

const HTTP2_LIMITS = {
  settings: { maxConcurrentStreams: CONCURRENT_STREAMS_MAX, maxHeaderListSize: HEADER_BYTES_MAX },
  maxHeaderListPairs: HEADERS_MAX,
  maxSendHeaderBlockLength: HEADER_BYTES_MAX,
  maxSessionMemory: SESSION_MEMORY_MAX_MB,
};

/**
 * Serves the REST API on one TLS port, over HTTP/1.1 and HTTP/2. Client certificates are requested but
 * optional, because clients can also use tokens.
 */
export class RestListener {
  readonly #options: RestListenerOptions;
  readonly #server: Http2SecureServer;
  #tls: TlsFiles;
  #authorities: Authorities | undefined;
  readonly #peers = new WeakMap<object, Peer>();
  readonly #sessions = new Set<ServerHttp2Session>();
  readonly #sockets = new Set<TLSSocket>();

  constructor(options: RestListenerOptions) {
    this.#options = options;
    this.#tls = options.tls;
    this.#authorities = authoritiesIn(options.tls);
    this.#server = createSecureServer({
      ...secureOptionsOf(options.tls),
      SNICallback: (host, use) => use(null, this.#tls.contextFor?.(host)),
      allowHTTP1: true,
      ...HTTP1_LIMITS,
      ...HTTP2_LIMITS,
      requestCert: true,
      rejectUnauthorized: false,
    });
    // Remove the header count limit, because by default Node silently drops HTTP/1.1 headers after the first
    // thousand. The limit on their total size is enough.
    Object.assign(this.#server, { maxHeadersCount: 0 });
    this.#server.on('request', (request, response) => {
      // See `AnyResponse` for why this cast is safe.
      void this.#serve(request, response as unknown as AnyResponse);
    });
    this.#server.on(
      'upgrade',
      (request: IncomingMessage, socket: Duplex, head: Buffer) => void this.#upgrade(request, socket, head),
    );
    this.#server.on('session', (session) => {
      this.#sessions.add(session);
      session.once('close', () => this.#sessions.delete(session));
      session.on('error', () => session.destroy());
    });
    this.#server.on('secureConnection', (socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
      socket.on('error', () => socket.destroy());
      socket.setNoDelay(true);
      readAsStream(socket);
    });
    this.#server.on('clientError', rejectMalformedRequest);
    this.#server.on('tlsClientError', (error: Error) =>
      options.log.debug('TLS handshake failed', { err: error.message }),
    );
    this.#server.on('sessionError', (error: Error) =>
      options.log.debug('HTTP/2 session failed', { err: error.message }),
    );
  }

  /** Uses other certificates for new connections. */
  useTls(tls: TlsFiles): void {
    this.#server.setSecureContext(secureOptionsOf(tls));
    this.#tls = tls;
    this.#authorities = authoritiesIn(tls);
  }

  async listen(host: string, port: number): Promise<number> {
    await once(this.#server.listen(port, host), 'listening');
    return (this.#server.address() as AddressInfo).port;
  }

  /**
   * Stops accepting connections, waits up to `DRAIN_MS` for in-flight requests, and then closes all
   * connections.
   */
  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    for (const session of this.#sessions) session.close();
    const force = this.#options.clock.setTimer(DRAIN_MS, () => {
      for (const session of this.#sessions) session.destroy();
      for (const socket of this.#sockets) socket.destroy();
    });
    await closed;
    force.cancel();
  }

  async #serve(raw: AnyRequest, response: AnyResponse): Promise<void> {
    const { pipeline, clock, log, hsts } = this.#options;
    const gone = new AbortController();
    response.once('close', () => gone.abort(GONE));
    response.on('error', () => gone.abort(GONE));
    const request = this.#request(raw, gone.signal);
    try {
      let answer = await pipeline.handle(request);
      if (hsts !== undefined)
        answer = { ...answer, headers: { ...answer.headers, 'strict-transport-security': hsts.join('; ') } };
      if (answer.endsSession === true && 'stream' in raw) raw.stream.session?.close();
      await writeResponse(response, answer, { clock, signal: gone.signal });
      // The rest of the body is discarded, because the connection could otherwise not be reused.
      if (!raw.complete) raw.resume();
    } catch (error) {
      if (!gone.signal.aborted)
        logFailure(log, 'the response was interrupted', error, { path: request.path });
      response.destroy();
    }
  }

  async #upgrade(raw: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    const gone = new AbortController();
    socket.once('close', () => gone.abort(GONE));
    socket.on('error', () => socket.destroy());
    const request: ApiRequest = { ...this.#request(raw, gone.signal), isUpgrade: true };
    try {
      await this.#options.upgrade(request, { raw, socket, head });
    } catch (error) {
      refuseUpgrade(socket, this.#options.pipeline.refusal(error, request));
    }
  }

  #request(raw: AnyRequest, signal: AbortSignal): ApiRequest {
    const url = raw.url ?? '/';
    const mark = url.indexOf('?');
    const source = raw as IncomingMessage;
    let body: Promise<Uint8Array> | undefined;
    return {
      method: raw.method ?? 'GET',
      path: mark < 0 ? url : url.slice(0, mark),
      query: new URLSearchParams(mark < 0 ? '' : url.slice(mark + 1)),
      headers: flatHeaders(raw.headers),
      valuesOf: (name) => valuesIn(raw.rawHeaders, name),
      peer: this.#peerOf(raw),
      body: () => {
        body ??= withTimeout(readBody(source), this.#options.clock);
        return body;
      },
      ...(hasBody(raw) && { stream: source }),
      signal,
    };
  }

  /** Returns the client's identity, which is read from its certificate once for each connection. */
  #peerOf(raw: AnyRequest): Peer {
    const isHttp2 = 'stream' in raw;
    const session = isHttp2 ? raw.stream.session : undefined;
    const key: object = session ?? raw.socket;
    return this.#peers.getOrInsertComputed(key, () =>
      peerOfSocket(raw.socket as TLSSocket, this.#authorities),
    );
  }
}

function authoritiesIn({ clientCa, frontProxyCa }: TlsFiles): Authorities | undefined {
  return frontProxyCa === undefined ? undefined : authoritiesOf(clientCa, frontProxyCa);
}

function hasBody(raw: AnyRequest): boolean {
  if (raw.headers['content-length'] !== undefined) return true;
  return 'stream' in raw ? !raw.stream.endAfterHeaders : raw.headers['transfer-encoding'] !== undefined;
}

function flatHeaders(headers: IncomingMessage['headers']): Record<string, string | undefined> {
  const flat: Record<string, string | undefined> = Object.create(null) as Record<string, string | undefined>;
  for (const [name, value] of Object.entries(headers))
    flat[name] = Array.isArray(value) ? value.join(', ') : value;
  return flat;
}

function withTimeout(body: Promise<Uint8Array>, clock: Clock): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const timer = clock.setTimer(REQUEST_TIMEOUT_MS, () =>
      reject(errors.timeout('the request body did not arrive in time')),
    );
    body.then(resolve, reject).finally(() => timer.cancel());
  });
}

/**
 * Writes the response to a rejected upgrade directly to the socket, because there is no response object any
 * more.
 */
export function refuseUpgrade(socket: Duplex, error: ApiError): void {
  const { code, headers, body } = errorBody(error);
  const lines = Object.entries({
    ...headers,
    'content-length': String(body.length),
    connection: 'close',
  }).map(([name, value]) => `${name}: ${value}\r\n`);
  socket.end(
    Buffer.concat([
      Buffer.from(`HTTP/1.1 ${code} ${error.reason ?? 'Error'}\r\n${lines.join('')}\r\n`),
      body,
    ]),
  );
}
