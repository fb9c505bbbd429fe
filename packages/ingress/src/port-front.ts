import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { listen } from '@kubelab/component-base';

/** The first bytes of an HTTP/2 connection without TLS (RFC 9113 §3.4). */
const HTTP2_PREFACE = Buffer.from('PRI * HTTP/2.0\r\n');
/** A client that stays silent for this long is disconnected. */
const SNIFF_TIMEOUT_MS = 60_000;

/** Accepts the connections of a port, and passes each to the server for its protocol. */
export class PortFront {
  /** Connections to a local address for which this returns true are reset. */
  refuses: (address: string) => boolean = () => false;
  readonly #server: Server;
  readonly #behind: () => readonly Server[];

  /**
   * `meet` is called with each new connection, and must pass it to a server. `behind` returns all the servers
   * that `meet` can pass connections to.
   */
  constructor(meet: (socket: Socket) => void, behind: () => readonly Server[] = () => []) {
    this.#behind = behind;
    this.#server = createServer({ allowHalfOpen: true }, (socket) => {
      socket.on('error', () => socket.destroy());
      if (this.refuses(socket.localAddress?.replace(/^::ffff:/, '') ?? '')) socket.resetAndDestroy();
      else meet(socket);
    });
  }

  listen(port: number, address: string): Promise<void> {
    return listen(this.#server, { port, host: address });
  }

  /** Frees the port until `listen` is called again. Open connections continue. */
  release(): void {
    if (this.#server.listening) this.#server.close();
  }

  get port(): number {
    return (this.#server.address() as AddressInfo | null)?.port ?? 0;
  }

  /** Stops accepting connections, and resolves when the last one has closed. */
  close(): Promise<void> {
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
      // The servers behind this listener have no ports of their own, so closing them only ends their idle
      // connections.
      for (const server of this.#behind()) server.close(() => undefined);
    });
  }
}

/**
 * Passes a socket to a TLS or HTTP/2 server. Unlike HTTP/1.1 servers, these do not support half-open
 * connections.
 */
export function handOver(socket: Socket, server: Server): void {
  socket.allowHalfOpen = false;
  server.emit('connection', socket);
}

/**
 * Reads from the socket until `judge` recognizes the protocol. The bytes are then pushed back, so that the
 * protocol's server can read them.
 */
export function sniff<T>(
  socket: Socket,
  judge: (bytes: Buffer) => T | undefined,
  take: (verdict: T) => void,
): void {
  let bytes: Buffer = Buffer.alloc(0);
  const timer = setTimeout(() => socket.destroy(), SNIFF_TIMEOUT_MS);
  const forget = () => clearTimeout(timer);
  const look = () => {
    // Without a size, `read` returns only the first buffered chunk, and the others cause no further event.
    const piece = socket.read(socket.readableLength || undefined) as Buffer | null;
    if (piece === null) return;
    bytes = Buffer.concat([bytes, piece]);
    const verdict = judge(bytes);
    if (verdict === undefined) return;
    socket.off('readable', look);
    socket.off('close', forget);
    forget();
    socket.unshift(bytes);
    take(verdict);
  };
  socket.on('readable', look);
  socket.on('close', forget);
}

/**
 * Reports whether the bytes start with the HTTP/2 preface. Returns undefined until there are enough bytes to
 * distinguish HTTP/2 from HTTP/1.1.
 */
export function speaksHttp2(bytes: Buffer): boolean | undefined {
  const length = Math.min(bytes.length, HTTP2_PREFACE.length);
  const isAlike = bytes.compare(HTTP2_PREFACE, 0, length, 0, length) === 0;
  return isAlike && length < HTTP2_PREFACE.length ? undefined : isAlike;
}
