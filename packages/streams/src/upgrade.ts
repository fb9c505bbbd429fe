import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { splitList } from '@kubelab/component-base/ip';

/** Whether the upgrade is to a WebSocket. */
export function isWebSocketUpgrade(request: IncomingMessage): boolean {
  return request.headers.upgrade?.toLowerCase() === 'websocket';
}
export function isSpdyUpgrade(request: IncomingMessage): boolean {
  return request.headers.upgrade?.toLowerCase() === 'spdy/3.1';
}

/** Splits a list-valued header into its values. The header may occur several times. */
export function headerList(header: string | readonly string[] | undefined): string[] {
  return [header ?? []].flat().flatMap(splitList);
}

/**
 * The header that selects the stream protocol of an SPDY connection. Clients send it for exec, attach and
 * port-forward.
 */
export const PROTOCOL_HEADER = 'x-stream-protocol-version';

/**
 * Accepts an upgrade to SPDY/3.1, using the first protocol in `accepted` that the client offers. If none
 * matches, rejects the upgrade and returns undefined. If the client offers no protocol, `fallback` is used,
 * if given.
 */
export function acceptSpdy(
  request: IncomingMessage,
  socket: Duplex,
  accepted: readonly string[],
  fallback?: string,
): string | undefined {
  const offered = headerList(request.headers[PROTOCOL_HEADER]);
  const protocol = offered.length === 0 ? fallback : accepted.find((name) => offered.includes(name));
  if (protocol === undefined) {
    const sides = `client supports [${offered.join(' ')}], server accepts [${accepted.join(' ')}]`;
    refuseUpgrade(socket, 403, `unable to upgrade: unable to negotiate protocol: ${sides}`);
    return undefined;
  }
  socket.write(
    'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n' +
      (offered.length === 0 ? '' : `X-Stream-Protocol-Version: ${protocol}\r\n`) +
      '\r\n',
  );
  return protocol;
}

/** Rejects an upgrade by sending a plain HTTP response on its socket. */
export function refuseUpgrade(
  socket: Duplex,
  code: number,
  message: string,
  contentType = 'text/plain',
): void {
  socket.end(
    `HTTP/1.1 ${code} ${REASONS[code] ?? 'Error'}\r\nContent-Type: ${contentType}\r\n` +
      `Content-Length: ${Buffer.byteLength(message)}\r\nConnection: close\r\n\r\n${message}`,
  );
}

const REASONS: Readonly<Record<number, string>> = {
  400: 'Bad Request',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'Not Found',
  500: 'Internal Server Error',
  501: 'Not Implemented',
  503: 'Service Unavailable',
};
