/** An HTTP request and its response, independent of the server that carries them. */
export interface HttpRequest {
  readonly method: string;
  /** The URL-decoded path, without the query string. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body: AsyncIterable<Uint8Array>;
  /** Whether the request arrived over TLS. */
  readonly isSecure: boolean;
  /** Address and port of the other end. */
  readonly peer: string;
  /** Aborted when the client has disconnected. */
  readonly signal: AbortSignal;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Each chunk of an iterator is sent as soon as it is available. */
  readonly body: string | AsyncIterable<string>;
}

export type HttpHandler = (request: HttpRequest) => Promise<HttpResponse> | HttpResponse;

/**
 * Builds a response like Go's `http.Error`: one line of plain text, with `X-Content-Type-Options: nosniff`.
 */
export function plainText(status: number, text: string): HttpResponse {
  return {
    status,
    headers: { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' },
    body: `${text}\n`,
  };
}

/** Passes GET requests to `handler`, and rejects all other methods with 405. */
export function onlyGet(handler: HttpHandler): HttpHandler {
  const refusal = plainText(405, 'Method Not Allowed');
  const headers = { ...refusal.headers, allow: 'GET' };
  return (request) => (request.method === 'GET' ? handler(request) : { ...refusal, headers });
}
