import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { http } from '@kubelab/component-base/http';
import { connectSocket } from '../connect-socket.ts';
import { frameOf } from '../grpc-server/message-reader.ts';
import { type ClientTls, isSecure } from '../tls.ts';
import { MessageSocket } from './message-socket.ts';

export interface MessageStreamOptions {
  /** The server's URL. */
  readonly url: string;
  readonly tls: ClientTls | undefined;
  readonly path: string;
  /** The protocol that the connection is upgraded to (`Upgrade`). */
  readonly protocol: string;
  readonly headers: Readonly<Record<string, string>>;
  /**
   * The ping interval. The connection is closed if a ping is still unanswered when the next one is due, or if
   * the server takes this long to accept the upgrade.
   */
  readonly keepaliveTimeMs: number;
  readonly onOpen: () => void;
  /** Reports the round-trip time of each ping. */
  readonly onRoundTrip: (ms: number) => void;
  /**
   * Called once, unless the caller has cancelled the stream. If the server rejected the request, the error
   * contains the server's text.
   */
  readonly onEnd: (error: Error) => void;
}

/** An empty message serves as a ping. */
export const PING = frameOf(new Uint8Array(0));
const REFUSAL_LENGTH_MAX = 4096;

/**
 * Sends messages to a server on a connection that begins as an HTTP/1.1 request and is then upgraded, so that
 * messages are written directly to the socket. `acceptMessages` is the other end.
 */
export class MessageStream {
  readonly #options: MessageStreamOptions;
  readonly #connecting: Socket;
  readonly #keepalive: NodeJS.Timeout;
  #socket: MessageSocket | undefined;
  /** Frames that were written before the server accepted the stream. */
  #early: Uint8Array[] = [];
  #earlyBytes = 0;
  #sentBytes = 0;
  #pingedAtMs: number | undefined;
  #isOver = false;

  constructor(options: MessageStreamOptions) {
    this.#options = options;
    this.#connecting = connectSocket(options.url, options.tls, 'http/1.1');
    this.#connecting.on('error', (error) => this.#end(error));
    // Create the HTTP request only after the socket has connected. Otherwise, each retry of an unreachable
    // address would spend most of its work on a request that is never sent.
    this.#connecting.on(isSecure(options.url) ? 'secureConnect' : 'connect', () => this.#ask());
    this.#keepalive = setInterval(() => this.#ping(), options.keepaliveTimeMs);
  }

  /** Bytes that are buffered and not sent yet. */
  get bufferedBytes(): number {
    return this.#socket?.bufferedBytes ?? this.#earlyBytes;
  }

  /** Bytes of all messages sent, with their prefixes. */
  get sentBytes(): number {
    return this.#sentBytes;
  }

  /** Sends a message. `frame` must include the message's prefix. */
  write(frame: Uint8Array): void {
    this.#sentBytes += frame.length;
    if (this.#socket !== undefined) return this.#socket.write(frame);
    this.#early.push(frame);
    this.#earlyBytes += frame.length;
  }

  /** Closes the connection; `onEnd` is not called. */
  cancel(): void {
    this.#isOver = true;
    clearInterval(this.#keepalive);
    this.#connecting.destroy();
  }

  #ask(): void {
    const { url, path, protocol, headers } = this.#options;
    const upgrade = http.request({
      createConnection: () => this.#connecting,
      host: new URL(url).host,
      path,
      headers: { ...headers, connection: 'Upgrade', upgrade: protocol },
    });
    upgrade.on('upgrade', (_response, socket, head) => this.#opened(socket, head));
    upgrade.on('response', (response) => void this.#refused(response));
    upgrade.on('error', (error) => this.#end(error));
    upgrade.end();
  }

  #opened(socket: Socket, head: Buffer): void {
    if (this.#isOver) return;
    const { onOpen } = this.#options;
    this.#socket = new MessageSocket(socket, head, {
      receiveBytesMax: 0,
      onMessage: () => this.#ponged(),
      onEnd: (error) => this.#end(error),
    });
    onOpen();
    for (const frame of this.#early.splice(0)) this.#socket.write(frame);
  }

  async #refused(response: IncomingMessage): Promise<void> {
    let text = '';
    try {
      for await (const piece of response.setEncoding('utf8'))
        text = (text + piece).slice(0, REFUSAL_LENGTH_MAX);
    } catch {
      // Reading the body failed, so report the part of the error text that has arrived.
    }
    this.#end(new Error(text.trim() || `HTTP status ${response.statusCode}`));
  }

  #ping(): void {
    if (this.#socket === undefined || this.#pingedAtMs !== undefined) {
      return this.#end(new Error('the server is not responding'));
    }
    this.#pingedAtMs = performance.now();
    this.#socket.write(PING);
  }

  #ponged(): void {
    if (this.#pingedAtMs === undefined) return;
    this.#options.onRoundTrip(performance.now() - this.#pingedAtMs);
    this.#pingedAtMs = undefined;
  }

  #end(error: Error): void {
    if (this.#isOver) return;
    this.cancel();
    this.#options.onEnd(error);
  }
}
