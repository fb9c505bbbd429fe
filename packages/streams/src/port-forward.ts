import { Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { errorMessage, realClock } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { WebSocket } from 'ws';
import { decodeFrame, encodeFrame } from './channels.ts';
import type { SpdyConnection, SpdyStream } from './spdy/connection.ts';

export const PORT_FORWARD_PROTOCOL = 'portforward.k8s.io';

/** Connects to a port of the pod. */
export type DialPort = (port: number) => Promise<Duplex>;

/**
 * Signals a connection failure that is only detected after `dial` has returned its stream. The stream fails
 * with this error, and the client sees the same result as if `dial` had thrown it.
 */
export class PortForwardError extends Error {}

const PORT_MAX = 65_535;
const NORMAL_CLOSURE = 1000;
/**
 * How long the pod may keep sending after the client has half-closed. With kubectl, a disconnect looks the
 * same as a half-close.
 */
const HALF_CLOSED_MS = 3000;

/** Parses `port=80&port=443` or `port=80,443`. Throws upstream's error messages for invalid input. */
export function parsePorts(values: readonly string[]): number[] {
  const words = values.flatMap((value) => value.split(','));
  if (words.length === 0) throw new Error('query parameter "port" is required');
  return words.map((word) => {
    const port = Number(word);
    if (!/^\d{1,5}$/.test(word) || port < 1 || port > PORT_MAX)
      throw new Error(`invalid port ${JSON.stringify(word)}`);
    return port;
  });
}

interface Pair {
  error?: SpdyStream;
  data?: SpdyStream;
}

/**
 * Serves the pod's side of a port-forward over SPDY. For each connection, the client opens two streams,
 * `error` and `data`, with the same `requestid`. A connection's errors are reported on its error stream and
 * do not affect other connections.
 */
export function servePortForward(dial: DialPort): (stream: SpdyStream) => void {
  const waiting = new Map<string, Pair>();
  return (stream) => {
    const { streamtype: type, port, requestid } = stream.headers;
    if ((type !== 'error' && type !== 'data') || port === undefined) {
      stream.destroy();
      return;
    }
    // A client that sends no request ID opens the error stream immediately before the data stream, so the two
    // can be paired by stream ID.
    const id = requestid ?? String(type === 'error' ? stream.id : stream.id - 2);
    const pair = waiting.get(id) ?? {};
    pair[type] = stream;
    waiting.set(id, pair);
    stream.once('close', () => waiting.delete(id));
    if (pair.error === undefined || pair.data === undefined) return;
    waiting.delete(id);
    void forward(pair.data, pair.error, port, dial);
  };
}

async function forward(data: SpdyStream, error: SpdyStream, port: string, dial: DialPort): Promise<void> {
  error.resume();
  let target: Duplex;
  try {
    target = await dial(parsePorts([port])[0] ?? 0);
  } catch (reason) {
    // End the error stream before the data stream, because a client reads the error stream as soon as it sees
    // the connection end.
    error.end(errorMessage(reason), () => data.end());
    data.resume();
    return;
  }
  await relay(data, target);
  error.end(target.errored instanceof PortForwardError ? target.errored.message : undefined);
}

/**
 * Copies bytes in both directions, and resolves when the target has finished sending. A client that
 * half-closes can keep reading for `HALF_CLOSED_MS`. An error on either side also closes the other.
 */
async function relay(client: Duplex, target: Duplex): Promise<void> {
  target.on('error', harmless('the pipelines close both sides'));
  const answered = pipeline(target, client).catch(harmless('the client sees a closed connection'));
  const asked = pipeline(client, target).catch(harmless('the client sees a closed connection'));
  await Promise.race([answered, asked]);
  const limit = realClock.setTimer(HALF_CLOSED_MS, () => target.destroy());
  await answered;
  limit.cancel();
}

/**
 * Serves a port-forward over plain WebSocket channels, as client libraries use it. Each port gets one
 * connection. For the port at index n, channel 2n carries the data and channel 2n+1 the errors. The first
 * message on each channel is the port number.
 */
export async function serveChannelPortForward(
  socket: WebSocket,
  ports: readonly number[],
  dial: DialPort,
): Promise<void> {
  const connections = ports.map((port, index) => {
    const number = Buffer.alloc(2);
    number.writeUInt16LE(port);
    for (const channel of [2 * index, 2 * index + 1]) socket.send(encodeFrame(channel, number));
    return { port, connection: new ChannelDuplex(socket, 2 * index) };
  });
  socket.on('message', (data: Buffer) => {
    const frame = decodeFrame(data);
    if (frame === undefined || frame.channel % 2 === 1) return;
    connections[frame.channel / 2]?.connection.push(frame.payload);
  });
  const end = () => {
    for (const { connection } of connections) connection.destroy();
  };
  socket.on('close', end);
  socket.on('error', end);
  await Promise.all(
    connections.map(async ({ port, connection }, index) => {
      try {
        const target = await dial(port);
        await relay(connection, target);
        if (target.errored instanceof PortForwardError) throw target.errored;
      } catch (reason) {
        socket.send(encodeFrame(2 * index + 1, errorMessage(reason)));
      }
    }),
  );
  socket.close(NORMAL_CLOSURE);
}

/**
 * The data channel of one port. While it has unread data, the WebSocket is paused, which also blocks the
 * other ports.
 */
class ChannelDuplex extends Duplex {
  readonly #socket: WebSocket;
  readonly #channel: number;

  constructor(socket: WebSocket, channel: number) {
    super({ allowHalfOpen: true });
    this.#socket = socket;
    this.#channel = channel;
    this.on('error', harmless('the next read or write reports the error'));
  }
  override push(chunk: Uint8Array | null): boolean {
    const hasRoom = chunk === null || chunk.length > 0 ? super.push(chunk) : true;
    if (!hasRoom && chunk !== null) this.#socket.pause();
    return hasRoom;
  }
  override _read(): void {
    this.#socket.resume();
  }
  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    this.#socket.send(encodeFrame(this.#channel, chunk), (error) => done(error ?? null));
  }
}

/**
 * The client side of a port-forward: opens one connection to a port and returns it as a stream. If the
 * connection fails, the error message is the text from the SPDY error stream.
 */
export function forwardedConnection(connection: SpdyConnection, port: number, requestId: string): Duplex {
  const headers = { port: String(port), requestid: requestId };
  const error = connection.open({ ...headers, streamtype: 'error' });
  error.end();
  const data = connection.open({ ...headers, streamtype: 'data' });
  let message = '';
  error.on('data', (chunk: Buffer) => (message += chunk.toString()));
  error.once('end', () => {
    if (message !== '') data.destroy(new Error(message));
  });
  return data;
}
