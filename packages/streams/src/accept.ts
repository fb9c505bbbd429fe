import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { errorMessage } from '@kubelab/component-base';
import { createWebSocketStream, type WebSocket, WebSocketServer } from 'ws';
import { CHANNEL_PROTOCOL_V1, negotiate } from './channels.ts';
import {
  type DialPort,
  parsePorts,
  PORT_FORWARD_PROTOCOL,
  serveChannelPortForward,
  servePortForward,
} from './port-forward.ts';
import type { RemoteCommandOptions, RemoteCommandSession } from './remote-command.ts';
import { SpdyConnection } from './spdy/connection.ts';
import { SPDY_COMMAND_PROTOCOLS, spdySession } from './spdy-session.ts';
import { acceptSpdy, headerList, isSpdyUpgrade, isWebSocketUpgrade, refuseUpgrade } from './upgrade.ts';
import { webSocketSession } from './websocket-session.ts';

/** The size limit for client messages, which only carry keystrokes and chunks of files. */
const MESSAGE_BYTES_MAX = 16 * 1024 * 1024;

/**
 * The protocol for tunneling SPDY frames in a WebSocket. kubectl uses it to get through proxies that do not
 * support SPDY.
 */
const TUNNEL_PROTOCOL = `SPDY/3.1+${PORT_FORWARD_PROTOCOL}`;
const CHANNEL_PORT_FORWARD_PROTOCOLS = ['v4.channel.k8s.io', PORT_FORWARD_PROTOCOL];
const PROTOCOL_HEADER = 'sec-websocket-protocol';

/**
 * This server only performs handshakes and tracks no connections, so all components in a process can share
 * it.
 */
const sockets = new WebSocketServer({
  clientTracking: false,
  noServer: true,
  maxPayload: MESSAGE_BYTES_MAX,
  perMessageDeflate: false,
});
sockets.on('headers', (headers, request) => {
  const chosen = chosenProtocols.get(request);
  if (chosen !== undefined) headers.push(`Sec-WebSocket-Protocol: ${chosen}`);
});
const chosenProtocols = new WeakMap<IncomingMessage, string>();

/** Returns the subprotocols that the client offers. If it offers none, plain binary channels are used. */
function offeredProtocols(request: IncomingMessage): string[] {
  return headerList(request.headers[PROTOCOL_HEADER]);
}

/**
 * Completes a WebSocket handshake with the subprotocol that the caller has chosen. The request's protocol
 * header is removed first, because the `ws` library rejects protocol names that contain a slash.
 */
function acceptWebSocket(
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
  protocol: string,
): Promise<WebSocket | undefined> {
  if (offeredProtocols(request).length > 0) chosenProtocols.set(request, protocol);
  delete request.headers[PROTOCOL_HEADER];
  return new Promise((resolve) => {
    sockets.handleUpgrade(request, socket, head, resolve);
    // If `ws` rejects the handshake (invalid key or version), it ends the socket without a callback.
    socket.once('close', () => resolve(undefined));
  });
}

/**
 * Accepts an HTTP upgrade and returns a session over WebSocket channels or SPDY/3.1 streams, depending on the
 * request. If there is no common protocol, rejects the upgrade and returns undefined; kubectl then falls back
 * to its next protocol.
 */
export async function acceptRemoteCommand(
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
  options: RemoteCommandOptions,
): Promise<RemoteCommandSession | undefined> {
  if (isSpdyUpgrade(request)) {
    const chosen = acceptSpdy(request, socket, SPDY_COMMAND_PROTOCOLS, 'channel.k8s.io');
    if (chosen === undefined) return undefined;
    return spdySession(
      (onStream) => new SpdyConnection(socket, { role: 'server', head, onStream }),
      chosen,
      options,
    );
  }
  const offered = offeredProtocols(request);
  const protocol = offered.length === 0 ? CHANNEL_PROTOCOL_V1 : negotiate(offered);
  if (!isWebSocketUpgrade(request) || protocol === undefined) {
    refuseUpgrade(socket, 400, 'unable to upgrade: no channel protocol in common');
    return undefined;
  }
  const ws = await acceptWebSocket(request, socket, head, protocol);
  return ws === undefined ? undefined : webSocketSession(ws, protocol, options);
}

/**
 * Accepts an HTTP upgrade and serves a port-forward until it ends. The transport is SPDY/3.1, SPDY tunneled
 * over a WebSocket, or plain WebSocket channels for the ports in `ports`.
 */
export async function acceptPortForward(
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
  { ports, dial }: { readonly ports: readonly string[]; readonly dial: DialPort },
): Promise<void> {
  const serve = (transport: Duplex, first?: Buffer) =>
    new SpdyConnection(transport, {
      role: 'server',
      onStream: servePortForward(dial),
      ...(first === undefined ? {} : { head: first }),
    }).closed;
  if (isSpdyUpgrade(request)) {
    const chosen = acceptSpdy(request, socket, [PORT_FORWARD_PROTOCOL], PORT_FORWARD_PROTOCOL);
    return chosen === undefined ? undefined : serve(socket, head);
  }
  const offered = offeredProtocols(request);
  const protocol =
    offered.length === 0
      ? PORT_FORWARD_PROTOCOL
      : [TUNNEL_PROTOCOL, ...CHANNEL_PORT_FORWARD_PROTOCOLS].find((name) => offered.includes(name));
  if (!isWebSocketUpgrade(request) || protocol === undefined) {
    refuseUpgrade(socket, 400, 'unable to upgrade: no port-forward protocol in common');
    return;
  }
  let numbers: number[] = [];
  try {
    if (protocol !== TUNNEL_PROTOCOL) numbers = parsePorts(ports);
  } catch (error) {
    refuseUpgrade(socket, 400, errorMessage(error));
    return;
  }
  const ws = await acceptWebSocket(request, socket, head, protocol);
  if (ws === undefined) return;
  if (protocol === TUNNEL_PROTOCOL) await serve(createWebSocketStream(ws));
  else await serveChannelPortForward(ws, numbers, dial);
}
