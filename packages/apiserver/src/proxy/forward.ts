import type { IncomingMessage, RequestOptions } from 'node:http';
import type { Readable } from 'node:stream';
import { createGunzip, createInflate } from 'node:zlib';
import { ApiError, errors } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base';
import { HEADER_BYTES_MAX, HOP_BY_HOP, http } from '@kubelab/component-base/http';
import { askForUpgrade, type Refusal, type Upgraded } from '../kubelet/client.ts';
import type { ApiRequest, Outcome } from '../request/messages.ts';
import type { Backend } from './backend.ts';
import { linkRewriter, proxiedUrl } from './links.ts';

/**
 * Headers that are not forwarded. Credentials and impersonation headers are only for the API server, and
 * `framingOf` sets Content-Length separately.
 */
const WITHHELD = /^(:|authorization$|impersonate-|x-remote-|x-forwarded-(uri|host|proto)$|content-length$)/;

/** A request path, split into the proxy prefix and the path for the backend. */
export interface ProxyPath {
  /** `/api/v1/namespaces/default/pods/web/proxy`. */
  readonly prefix: string;
  /** The path after the prefix. Empty if the request path ends at the prefix, without a trailing slash. */
  readonly rest: string;
}

export function proxyPath(path: string): ProxyPath {
  const end = /^\/api\/[^/]+\/(?:namespaces\/[^/]+\/)?[^/]+\/[^/]+\/proxy(?=\/|$)/.exec(path)?.[0].length;
  if (end === undefined) throw errors.noSuchPath();
  return { prefix: path.slice(0, end), rest: path.slice(end) };
}

/**
 * Forwards a request of any method and streams the response. Links in HTML pages are rewritten to go through
 * the proxy.
 */
export async function forwardRequest(request: ApiRequest, backend: Backend): Promise<Outcome> {
  const { prefix, rest } = proxyPath(request.path);
  const query = request.query.toString();
  if (rest === '' && (request.method === 'GET' || request.method === 'HEAD')) {
    // Redirect to the path with a trailing slash. Without it, relative links in the page would replace the
    // last path segment.
    const location = `${prefix}/${query === '' ? '' : `?${query}`}`;
    return { kind: 'stream', code: 301, headers: { location }, body: nothing() };
  }
  const sent = { ...headersFor(request, prefix + rest), ...framingOf(request) };
  const how = options(request, backend, sent, rest);
  const response =
    backend.get !== undefined && request.method === 'GET' && request.stream === undefined
      ? await backend
          .get({ ...how, createConnection: undefined })
          .catch((error: unknown) => Promise.reject(unreachable(error)))
      : await ask(request, how);
  const host = request.headers[':authority'] ?? request.headers['host'] ?? '';
  const headers = endToEnd(response.headers);
  if (typeof headers['location'] === 'string')
    headers['location'] = proxiedUrl(headers['location'], prefix, host);
  let body: Readable = response;
  if (response.headers['content-type']?.split(';')[0]?.trim() === 'text/html' && request.method !== 'HEAD') {
    const plain = decompressed(response);
    if (plain !== undefined) {
      body = plain.pipe(linkRewriter(prefix, host));
      response.once('error', (error) => body.destroy(error));
      for (const name of ['content-length', 'content-encoding', 'etag']) delete headers[name];
    }
  }
  return {
    kind: 'stream',
    code: response.statusCode ?? 502,
    headers,
    body: body as AsyncIterable<Uint8Array>,
  };
}

async function* nothing(): AsyncGenerator<Uint8Array> {}

/**
 * Returns the Content-Length or Transfer-Encoding header for the request body. Node only adds these
 * automatically for POST, PUT and PATCH. Without either header, the backend would read the body as the next
 * request.
 */
function framingOf({ stream, headers }: ApiRequest): Record<string, string> {
  const length = headers['content-length'];
  if (stream === undefined) return {};
  return length === undefined ? { 'transfer-encoding': 'chunked' } : { 'content-length': length };
}

function ask(request: ApiRequest, how: RequestOptions): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const asked = http.request(how, resolve);
    asked.once('error', (error) => reject(unreachable(error)));
    request.stream?.once('error', () => asked.destroy());
    if (request.stream === undefined) asked.end();
    else request.stream.pipe(asked);
  });
}

function options(
  { method, query, signal }: ApiRequest,
  backend: Backend,
  headers: Record<string, string>,
  path: string,
): RequestOptions {
  const text = query.toString();
  return {
    method,
    path: `${path || '/'}${text === '' ? '' : `?${text}`}`,
    maxHeaderSize: HEADER_BYTES_MAX,
    headers,
    signal,
    setHost: false,
    createConnection: (_options, done) => {
      backend.connect(signal).then(
        (socket) => done(null, socket),
        (error: Error) => done(error, undefined as never),
      );
      return undefined;
    },
  };
}

function unreachable(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  return errors.serviceUnavailable(`error trying to reach service: ${errorMessage(error)}`);
}

function headersFor({ headers, peer }: ApiRequest, uri: string): Record<string, string> {
  const passed: Record<string, string> = {};
  for (const [name, value] of Object.entries(headers)) {
    if (value !== undefined && !HOP_BY_HOP.has(name) && !WITHHELD.test(name)) passed[name] = value;
  }
  const { 'x-forwarded-for': before } = passed;
  const client = peer.address.replace(/:\d+$/, '');
  return {
    ...passed,
    host: headers[':authority'] ?? headers['host'] ?? 'localhost',
    'x-forwarded-uri': uri,
    'x-forwarded-for': before === undefined ? client : `${before}, ${client}`,
  };
}

function endToEnd(headers: IncomingMessage['headers']): Record<string, string | string[]> {
  return Object.fromEntries(
    Object.entries(headers).flatMap(([name, value]) =>
      value === undefined || HOP_BY_HOP.has(name) ? [] : [[name, value]],
    ),
  );
}

/** Returns the decompressed response body, or undefined if its Content-Encoding is not supported. */
function decompressed(response: IncomingMessage): Readable | undefined {
  switch (response.headers['content-encoding'] ?? 'identity') {
    case 'identity':
      return response;
    case 'gzip':
      return response.pipe(createGunzip());
    case 'deflate':
      return response.pipe(createInflate());
    default:
      return undefined;
  }
}

/** Requests an upgrade from a backend: WebSocket or any other protocol. */
export function forwardUpgrade(request: ApiRequest, backend: Backend): Promise<Upgraded | Refusal> {
  const { prefix, rest } = proxyPath(request.path);
  const upgrade = request.headers['upgrade'] ?? '';
  const headers = { ...headersFor(request, prefix + rest), connection: 'Upgrade', upgrade };
  return askForUpgrade(http.request(options(request, backend, headers, rest)), unreachable);
}
