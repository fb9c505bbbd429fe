import type { Socket } from 'node:net';
import { MessageReader } from '../grpc-server/message-reader.ts';

export interface MessageSocketOptions {
  /** Size limit of one message. */
  readonly receiveBytesMax: number;
  readonly onMessage: (bytes: Uint8Array) => void;
  /** Called once when the connection ends, unless the caller destroyed the socket. */
  readonly onEnd: (error: Error) => void;
}

/**
 * A connection that sends and receives whole messages. As in gRPC, each frame has a flag byte (0), a length
 * and the payload. `write` sends synchronously if the socket's buffer has room.
 */
export class MessageSocket {
  readonly #socket: Socket;
  readonly #options: MessageSocketOptions;
  readonly #reader: MessageReader;
  #isOver = false;

  /** `head` contains the bytes that were already read from the socket. */
  constructor(socket: Socket, head: Buffer, options: MessageSocketOptions) {
    this.#socket = socket;
    this.#options = options;
    this.#reader = new MessageReader(options.receiveBytesMax, undefined);
    socket.on('data', (piece: Buffer) => this.#data(piece));
    socket.on('error', (error) => this.#end(error));
    for (const event of ['end', 'close'])
      socket.on(event, () => this.#end(new Error('the connection was closed')));
    socket.on('timeout', () => this.#end(new Error('the peer has stopped sending')));
    if (head.length > 0) socket.unshift(head);
  }

  /** Bytes that are buffered and not sent yet. */
  get bufferedBytes(): number {
    return this.#socket.writableLength;
  }

  /** Sends a message. `frame` must include the message's prefix. */
  write(frame: Uint8Array): void {
    if (!this.#isOver) this.#socket.write(frame);
  }

  destroy(): void {
    this.#isOver = true;
    this.#socket.destroy();
  }

  #data(piece: Buffer): void {
    try {
      this.#reader.push(piece, this);
    } catch (error) {
      this.#end(error instanceof Error ? error : new Error(String(error)));
    }
  }

  /** Called by the message reader. */
  message(bytes: Uint8Array): void {
    if (!this.#isOver) this.#options.onMessage(bytes);
  }

  #end(error: Error): void {
    if (this.#isOver) return;
    this.destroy();
    this.#options.onEnd(error);
  }
}
