import type { Duplex } from 'node:stream';

/**
 * `node:http` as `require` gives it. An `import` would read all of its exports, among them `WebSocket`, for which Node loads a whole second
 * HTTP client: ten megabytes in every process that never uses it. Types are imported from `node:http` as usual.
 */
export const http = process.getBuiltinModule('node:http');

/**
 * How long a server keeps a connection that no request uses, as upstream's servers do. Node's own five seconds are shorter than the pauses
 * of many clients, and a request that is sent while the server closes the connection is lost.
 */
export const IDLE_CONNECTION: { readonly keepAliveTimeout: number } = { keepAliveTimeout: 90_000 };

/** The size of the first line and the headers of a request or response, as Go's servers have it. Node's own limit is 16 KiB. */
export const HEADER_BYTES_MAX = 1024 * 1024;

/** Headers that only apply to one connection (RFC 9110 §7.6.1). */
export const HOP_BY_HOP: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
  'http2-settings',
]);

const STATUS_BY_ERROR: Readonly<Record<string, number>> = {
  HPE_HEADER_OVERFLOW: 431,
  HPE_CHUNK_EXTENSIONS_OVERFLOW: 413,
  ERR_HTTP_REQUEST_TIMEOUT: 408,
};
const LINGER_MS = 2_000;

/**
 * A listener for a server's `clientError` event. It sends the same responses as Node does, but discards the rest of the request before it
 * closes the connection. Closing with unread data resets the connection, and the client would often lose the response.
 */
export function rejectMalformedRequest({ code = '' }: NodeJS.ErrnoException, socket: Duplex): void {
  const status = STATUS_BY_ERROR[code] ?? (code.startsWith('HPE_') ? 400 : undefined);
  if (status === undefined) socket.destroy();
  // The parser reports its error again for each further piece of the request.
  if (status === undefined || socket.writableEnded) return;
  socket.end(`HTTP/1.1 ${status} ${http.STATUS_CODES[status]}\r\nConnection: close\r\n\r\n`);
  const timer = setTimeout(() => socket.destroy(), LINGER_MS).unref();
  socket.once('close', () => clearTimeout(timer));
}
