import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { harmless } from '@kubelab/component-base/errors';
import { http } from '@kubelab/component-base/http';
import { PING } from './client.ts';
import { MessageSocket, type MessageSocketOptions } from './message-socket.ts';

/** A request to upgrade an HTTP connection to another protocol. */
export interface Upgrade {
  readonly request: IncomingMessage;
  readonly socket: Socket;
  /** Bytes that arrived after the request. */
  readonly head: Buffer;
}

export interface AcceptOptions extends MessageSocketOptions {
  readonly protocol: string;
  /** A client that has sent nothing for this long is disconnected. */
  readonly idleTimeoutMs: number;
}

/** Accepts an upgrade request and returns the server side of a `MessageStream`. */
export function acceptMessages({ socket, head }: Upgrade, options: AcceptOptions): MessageSocket {
  socket.write(headOf(101, { Connection: 'Upgrade', Upgrade: options.protocol }));
  socket.setTimeout(options.idleTimeoutMs);
  const messages = new MessageSocket(socket, head, {
    ...options,
    onMessage: (bytes) => (bytes.length === 0 ? messages.write(PING) : options.onMessage(bytes)),
  });
  return messages;
}

/** Rejects an upgrade request with an HTTP status, and `text` as the response body. */
export function refuseUpgrade({ socket }: Upgrade, status: number, text: string): void {
  const fields = { 'Content-Type': 'text/plain; charset=utf-8', 'Content-Length': Buffer.byteLength(text) };
  socket.on('error', harmless('the connection is being closed anyway'));
  socket.end(headOf(status, { Connection: 'close', ...fields }) + text);
}

function headOf(status: number, fields: Readonly<Record<string, string | number>>): string {
  const lines = Object.entries(fields).map(([name, value]) => `${name}: ${value}\r\n`);
  return `HTTP/1.1 ${status} ${http.STATUS_CODES[status]}\r\n${lines.join('')}\r\n`;
}
