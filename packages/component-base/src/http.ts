import type { ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';

/**
 * Loads `node:http` without `import`. An `import` would evaluate all of the module's exports, and the
 * `WebSocket` export loads a second HTTP client that costs ten megabytes per process. Types are imported from
 * `node:http` as usual.
 */
export const http = process.getBuiltinModule('node:http');

/**
 * The idle timeout of upstream's servers. Node's default of five seconds is shorter than the pauses of many
 * clients, and a request that is sent while the server is closing the connection is lost.
 */
export const IDLE_CONNECTION: { readonly keepAliveTimeout: number } = { keepAliveTimeout: 90_000 };

/**
 * The size limit for the first line and headers of an HTTP request or response. It matches Go's default of 1
 * MiB, whereas Node's default is 16 KiB.
 */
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

const PLAIN_TEXT = 'text/plain; charset=utf-8';

export function sendText(response: ServerResponse, code: number, text: string, type = PLAIN_TEXT): void {
  response.writeHead(code, { 'Content-Type': type });
  response.end(text);
}

const STATUS_BY_ERROR: Readonly<Record<string, number>> = {
  HPE_HEADER_OVERFLOW: 431,
  HPE_CHUNK_EXTENSIONS_OVERFLOW: 413,
  ERR_HTTP_REQUEST_TIMEOUT: 408,
};
const LINGER_MS = 2_000;

/**
 * A listener for a server's `clientError` event. It sends the same responses as Node does, but drains the
 * rest of the request before it closes the connection. Closing with unread data would reset the connection,
 * and the client would often lose the response.
 */
export function rejectMalformedRequest({ code = '' }: NodeJS.ErrnoException, socket: Duplex): void {
  const status = STATUS_BY_ERROR[code] ?? (code.startsWith('HPE_') ? 400 : undefined);
  if (status === undefined) socket.destroy();
  // The parser repeats its error for each remaining chunk of the request.
  if (status === undefined || socket.writableEnded) return;
  socket.end(`HTTP/1.1 ${status} ${http.STATUS_CODES[status]}\r\nConnection: close\r\n\r\n`);
  const timer = setTimeout(() => socket.destroy(), LINGER_MS).unref();
  socket.once('close', () => clearTimeout(timer));
}

/**
 * Makes an HTTP/1 server read a TLS connection as an ordinary stream. Call it after the server has got the
 * socket.
 *
 * By default, Node.js passes decrypted data straight to the parser, even while the parser is paused because a
 * large response is still being written. The next request then fails with HPE_PAUSED if it is large too.
 */
export function readAsStream(socket: Duplex): void {
  if ((socket as TLSSocket).alpnProtocol === 'h2') return;
  // Adding a listener is what switches the server over.
  const listener = () => undefined;
  socket.on('data', listener).off('data', listener);
}
