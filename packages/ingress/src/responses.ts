import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { Http2ServerResponse } from 'node:http2';
import { HOP_BY_HOP, http } from '@kubelab/component-base/http';
import type { Answer } from './forward.ts';
import type { Response } from './request-facts.ts';

/** Sends a backend's response to the client. */
export function passBack(
  { response: from }: Answer,
  to: Response,
  cookies: readonly string[],
  change: (headers: OutgoingHttpHeaders) => OutgoingHttpHeaders,
): void {
  const headers: Record<string, string | string[]> = {};
  for (const [name, value] of Object.entries(from.headers)) {
    if (value !== undefined && !HOP_BY_HOP.has(name)) headers[name] = value;
  }
  if (cookies.length > 0) headers['set-cookie'] = [...(from.headers['set-cookie'] ?? []), ...cookies];
  writeHead(to, from.statusCode ?? 502, change(headers));
  from.once('error', () => to.destroy());
  // The cast is needed because Node's types have no common base for HTTP/1 and HTTP/2 responses.
  from.pipe(to as ServerResponse);
}

/**
 * Formats the status line and headers of the response to an upgrade request. If the backend declined the
 * upgrade, the body ends when the connection closes.
 */
export function headText(
  { statusCode, statusMessage, rawHeaders }: IncomingMessage,
  isSwitched: boolean,
): string {
  const lines = [`HTTP/1.1 ${statusCode} ${statusMessage}`, ...(isSwitched ? [] : ['connection: close'])];
  for (let i = 0; i < rawHeaders.length; i += 2) {
    if (isSwitched || !HOP_BY_HOP.has(rawHeaders[i]?.toLowerCase() ?? ''))
      lines.push(`${rawHeaders[i]}: ${rawHeaders[i + 1]}`);
  }
  return `${lines.join('\r\n')}\r\n\r\n`;
}

/** The gRPC status codes that stand for HTTP errors. All others become UNAVAILABLE. */
const GRPC_STATUS: Readonly<Record<number, number>> = { 401: 16, 403: 7, 404: 12, 413: 8, 501: 12, 504: 4 };
const GRPC_UNAVAILABLE = 14;

function isGrpc(response: Response): response is Http2ServerResponse {
  return (
    'stream' in response && /^application\/grpc($|[+;])/.test(response.req.headers['content-type'] ?? '')
  );
}

/**
 * Sends an error with one line of plain text. A gRPC call gets a gRPC status instead, in headers that end the
 * stream.
 */
export function say(response: Response, code: number, text: string, headers: OutgoingHttpHeaders = {}): void {
  if (isGrpc(response)) {
    const { stream } = response;
    const status = { 'grpc-status': GRPC_STATUS[code] ?? GRPC_UNAVAILABLE, 'grpc-message': encodeURI(text) };
    response.statusCode = code;
    if (!stream.destroyed && !stream.closed)
      stream.respond(
        { ...headers, ...status, ':status': 200, 'content-type': 'application/grpc' },
        { endStream: true },
      );
    response.req.resume();
    return;
  }
  writeHead(response, code, { ...headers, 'content-type': 'text/plain; charset=utf-8' });
  response.end(`${text}\n`);
}

export function redirect(response: Response, code: number, location: string): void {
  // Without a body, curl would print nothing.
  writeHead(response, code, { location, 'content-type': 'text/plain; charset=utf-8' });
  response.end(`${code} ${http.STATUS_CODES[code] ?? 'Redirect'}: ${location}\n`);
}

/**
 * Calls `writeHead` on an HTTP/1.1 or HTTP/2 response. Both have this method, but with incompatible types.
 */
export function writeHead(response: Response, code: number, headers: OutgoingHttpHeaders): void {
  if ('stream' in response) response.writeHead(code, headers);
  else response.writeHead(code, headers);
}
