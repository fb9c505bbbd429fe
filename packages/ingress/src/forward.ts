import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { Agent as TlsAgent, request as httpsRequest } from 'node:https';
import type { Duplex, Readable } from 'node:stream';
import { HEADER_BYTES_MAX, http } from '@kubelab/component-base/http';
import { verifyingName } from '@kubelab/component-base/server-name';
import type { BackendTls, RouteOptions, Target } from './core/routes.ts';
import { CONNECT_TIMEOUT_MS } from './limits.ts';
import { checkServerIdentity, type ConnectionOptions, type PeerCertificate } from 'node:tls';

export type BodyLength = number | 'chunked' | undefined;

/** The request for a backend, independent of the client's protocol. */
export interface Outgoing {
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly options: RouteOptions;
  /** If set, the backend's certificate is verified. */
  readonly tls?: BackendTls | undefined;
  /**
   * The request body. It is only read after a backend has accepted the connection, so that another backend
   * can be tried until then.
   */
  readonly body: Readable;
  /** The body length that the client declared; undefined if there is no body. */
  readonly length: BodyLength;
  readonly signal: AbortSignal;
}

export interface Answer {
  readonly response: IncomingMessage;
  /**
   * Only set if the backend switched protocols: the connection to the backend, and the data already received
   * on it.
   */
  readonly upgraded?: { readonly socket: Duplex; readonly head: Buffer } | undefined;
}

const IDLE_CONNECTION_MS = 15_000;
const NGINX_TRIES = 3;

/** Errors that show that the backend has not started to process the request. */
const NOT_REACHED = new Set([
  'ECONNREFUSED',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ETIMEDOUT',
  'ENOTFOUND',
  'EAI_AGAIN',
]);

/** The backend accepted the request but did not answer within the route's timeout. */
export class SilentBackendError extends Error {
  override readonly name = 'SilentBackendError';
  override readonly message = 'the backend did not respond in time';
}

/** A body without a declared length has exceeded the route's limit. */
export class LargeBodyError extends Error {
  override readonly name = 'LargeBodyError';
  override readonly message = 'the body is too large';
}

/** Connections to backends, kept open between requests. */
export class Forwarder {
  readonly #http = new http.Agent({ keepAlive: true, timeout: IDLE_CONNECTION_MS });
  // Pods often serve self-signed certificates. ingress-nginx does not verify them by default either.
  readonly #https = new TlsAgent({ keepAlive: true, timeout: IDLE_CONNECTION_MS, rejectUnauthorized: false });
  readonly #verified = new TlsAgent({ keepAlive: true, timeout: IDLE_CONNECTION_MS });

  close(): void {
    this.#http.destroy();
    this.#https.destroy();
    this.#verified.destroy();
  }

  /** Tries the targets in order until one responds. Returns undefined if all are unreachable. */
  async send(targets: readonly Target[], outgoing: Outgoing): Promise<Answer | undefined> {
    const { method, options, length, signal } = outgoing;
    // nginx also repeats an idempotent request that has failed or timed out.
    const canRepeat = options.isNginx === true && !length && !/^(POST|PATCH|LOCK)$/.test(method);
    const tried = options.isNginx === true ? targets.slice(0, NGINX_TRIES) : targets;

    for (const [index, target] of tried.entries()) {
      const answer = await this.#ask(target, outgoing).catch((error: unknown) => {
        if (!canRepeat || signal.aborted || index === tried.length - 1) throw error;
        return undefined;
      });
      if (answer !== undefined) return answer;
    }
    return undefined;
  }

  #ask(target: Target, outgoing: Outgoing): Promise<Answer | undefined> {
    const { method, path, headers, options, tls, body, length, signal } = outgoing;
    const hasBody = length !== undefined && length !== 0;
    return new Promise((resolve, reject) => {
      const isTls = options.protocol === 'https' || tls !== undefined;
      const request = (isTls ? httpsRequest : http.request)({
        ...target,
        method,
        path,
        headers: framed(headers, length),
        maxHeaderSize: HEADER_BYTES_MAX,
        signal,
        ...(tls === undefined
          ? { agent: isTls ? this.#https : this.#http }
          : { agent: this.#verified, ...verified(tls) }),
      });
      let isSent = false;
      const timer = setTimeout(() => request.destroy(unreachable(target)), CONNECT_TIMEOUT_MS);
      const connected = () => {
        clearTimeout(timer);
        request.setTimeout(options.readTimeoutMs, () => request.destroy(new SilentBackendError()));
        isSent = true;
        if (!hasBody) return void request.end();
        let bytes = 0;
        body.on('data', (chunk: Buffer) => {
          bytes += chunk.length;
          if (bytes > options.bodyBytesMax) request.destroy(new LargeBodyError());
        });
        body.pipe(request);
        // Discard the rest of the body once the backend stops reading, so that the client can read the
        // response.
        request.once('close', () => body.unpipe(request).resume());
      };
      request.once('socket', (socket) => {
        if (socket.connecting) socket.once(isTls ? 'secureConnect' : 'connect', connected);
        else connected();
      });
      request.once('response', (response) => resolve({ response }));
      request.once('upgrade', (response, socket, head) => {
        socket.setTimeout(0);
        resolve({ response, upgraded: { socket, head } });
      });
      request.once('error', (error: NodeJS.ErrnoException) => {
        clearTimeout(timer);
        // Retry if the backend closed a keep-alive connection just as this request reused it.
        const wasClosed = request.reusedSocket && !hasBody && error.code === 'ECONNRESET';
        if (wasClosed) resolve(this.#ask(target, outgoing));
        else if (!isSent && NOT_REACHED.has(error.code ?? '')) resolve(undefined);
        else reject(error);
      });
    });
  }
}

/**
 * FORWARD-1: sets `Content-Length` or `Transfer-Encoding` on every request that has a body. Without one of
 * these headers, the backend would read the body as the next request.
 *
 * Node.js sets them by itself only for POST, PUT and PATCH. This function sets them for any method,
 * regardless of the client's `Connection` header and the route's filters.
 */
function framed(
  { 'content-length': _length, 'transfer-encoding': _encoding, ...headers }: IncomingHttpHeaders,
  length: BodyLength,
): IncomingHttpHeaders {
  if (length === undefined) return headers;
  return length === 'chunked'
    ? { ...headers, 'transfer-encoding': length }
    : { ...headers, 'content-length': String(length) };
}

function unreachable({ host, port }: Target): Error {
  return Object.assign(new Error(`${host}:${port} does not accept connections`), { code: 'ETIMEDOUT' });
}

/** Returns TLS options that verify a backend's certificate according to a BackendTLSPolicy. */
export function verified({ hostname, names, authorities }: BackendTls): ConnectionOptions {
  return {
    ...verifyingName(hostname),
    ...(authorities === undefined ? {} : { ca: authorities }),
    checkServerIdentity(_host, certificate) {
      if (names.length === 0) return checkServerIdentity(hostname, certificate);
      const isFound = names.some((name) => hasName(certificate, name));
      return isFound ? undefined : new Error(`the certificate does not match any of ${names.join(', ')}`);
    },
  };
}

function hasName(certificate: PeerCertificate, name: string): boolean {
  if (!name.includes('://')) return checkServerIdentity(name, certificate) === undefined;
  return (certificate.subjectaltname ?? '').split(/,\s*/).includes(`URI:${name}`);
}
