import net from 'node:net';
import tls from 'node:tls';
import { listen } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { pem, type ServerTls } from '../tls.ts';
import { FirstFrames, type Verdict } from './first-frames.ts';

export interface ListenerOptions {
  /** Whether HTTP/1.1 is served on this port too. */
  readonly allowHttp1: boolean;
  /** The timeout for receiving a new connection's first bytes. */
  readonly handshakeTimeoutMs: number;
  readonly onHttp2: (socket: net.Socket) => void;
  readonly onHttp1: (socket: net.Socket) => void;
  readonly onRejected?: ((address: string, why: string) => void) | undefined;
}

/** The preface with which HTTP/2 clients begin. No HTTP/1.1 request begins like that. */
const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

/**
 * A port that accepts HTTP/2 and HTTP/1.1, in plain text or over TLS. The protocol of a connection is
 * negotiated in the TLS handshake (ALPN), or recognized by its first bytes.
 */
export class Listener {
  readonly #options: ListenerOptions;
  readonly #server: net.Server | tls.Server;
  readonly #security: ServerTls | undefined;
  #last: ServerTls | undefined;
  /** Connections that have not sent their first bytes yet. */
  readonly #silent = new Set<net.Socket>();

  constructor(options: ListenerOptions, security: ServerTls | undefined) {
    this.#options = options;
    this.#security = security;
    this.#last = security;
    if (security === undefined) {
      this.#server = net.createServer({ noDelay: true }, (socket) => this.#detectProtocol(socket));
      return;
    }
    const served = options.allowHttp1 ? ['h2', 'http/1.1'] : ['h2'];
    this.#server = tls.createServer(
      {
        ...contextOf(security),
        // With `ALPNProtocols`, each socket would keep a copy of the list, and that copy would keep a 64 KiB
        // buffer pool in memory.
        ALPNCallback(this: tls.TLSSocket, { protocols }) {
          // Read the address now, because a closed socket only knows it if it has been read before.
          if (options.onRejected !== undefined) addressOf(this);
          return served.find((protocol) => protocols.includes(protocol));
        },
        requestCert: security.clientCa !== undefined,
        rejectUnauthorized: security.clientCa !== undefined && security.requireClientCert !== false,
        handshakeTimeout: options.handshakeTimeoutMs,
        noDelay: true,
      },
      (socket) => this.#detectProtocol(socket),
    );
    this.#server.on('tlsClientError', (error: Error, socket: tls.TLSSocket) =>
      options.onRejected?.(addressOf(socket), handshakeFailure(error, socket)),
    );
    // Use `prependListener`, so that `#refresh` runs before the server's own connection handler starts the
    // TLS handshake.
    this.#server.prependListener('connection', () => this.#refresh());
  }

  /** Listens on `host:port` or `[::1]:port`. Resolves to the port; 0 lets the system choose a free one. */
  async listen(address: string): Promise<number> {
    const colon = address.lastIndexOf(':');
    const host = address.slice(0, colon).replace(/^\[(.*)\]$/, '$1');
    await listen(this.#server, { port: Number(address.slice(colon + 1)), host }).catch((error: Error) => {
      throw new Error(`cannot listen on ${address}: ${error.message}`, { cause: error });
    });
    this.#server.on('error', harmless('a client that was not accepted connects again'));
    return (this.#server.address() as net.AddressInfo).port;
  }

  /** Stops accepting connections. Existing connections stay open. */
  close(): void {
    this.#server.close();
    for (const socket of this.#silent) socket.destroy();
  }

  /** Reloads the TLS certificates for new connections if they have been replaced. */
  #refresh(): void {
    const now = this.#security?.current?.();
    if (now === undefined || now === this.#last) return;
    this.#last = now;
    if (this.#server instanceof tls.Server) this.#server.setSecureContext(contextOf(now));
  }

  #accepts(socket: net.Socket | tls.TLSSocket): boolean {
    const accepts = this.#security?.accepts;
    if (accepts === undefined || !('getPeerX509Certificate' in socket)) return true;
    const certificate = socket.getPeerX509Certificate();
    return certificate !== undefined && accepts(certificate);
  }

  #detectProtocol(socket: net.Socket | tls.TLSSocket): void {
    socket.on('error', harmless('the socket closes itself'));
    if (!this.#accepts(socket)) return void socket.destroy();
    const protocol = 'alpnProtocol' in socket ? socket.alpnProtocol : null;
    if (protocol === 'h2') return this.#options.onHttp2(socket);
    if (protocol === 'http/1.1') return this.#options.onHttp1(socket);
    let start: Buffer = Buffer.alloc(0);
    const look = (piece: Buffer): void => {
      start = Buffer.concat([start, piece]);
      const length = Math.min(start.length, PREFACE.length);
      const isHttp2 = start.compare(PREFACE, 0, length, 0, length) === 0;
      // The rest of the preface is still to come.
      if (isHttp2 && length < PREFACE.length) return;
      stop();
      if (isHttp2) return this.#checkFirstFrames(socket, start.subarray(PREFACE.length));
      socket.unshift(start);
      if (this.#options.allowHttp1) this.#options.onHttp1(socket);
      else socket.destroy();
    };
    const stop = this.#readHandshake(socket, look, () => socket.destroy());
  }

  /**
   * Checks the first headers of a plain-text HTTP/2 connection, then passes the socket to `onHttp2`.
   * `received` holds the bytes that arrived after the preface.
   */
  #checkFirstFrames(socket: net.Socket, received: Buffer): void {
    const frames = new FirstFrames();
    const act = (verdict: Verdict): void => {
      if (verdict.kind === 'wait') return;
      if (verdict.kind === 'greet') return void socket.write(verdict.bytes);
      stop();
      if (verdict.kind === 'refuse') return void socket.destroy();
      socket.unshift(Buffer.concat([PREFACE, verdict.bytes]));
      this.#options.onHttp2(socket);
    };
    const look = (piece: Buffer): void => act(frames.next(piece));
    const stop = this.#readHandshake(socket, look, () => act(frames.end()));
    act(frames.next(received));
  }

  /**
   * Passes a new client's bytes to `take` until the returned function is called. The handshake timeout
   * applies.
   */
  #readHandshake(socket: net.Socket, take: (piece: Buffer) => void, onTimeout: () => void): () => void {
    const timer = setTimeout(onTimeout, this.#options.handshakeTimeoutMs);
    const look = (): void => {
      // Without a size, `read` returns only the first buffered chunk, and the others cause no further event.
      const piece = socket.read(socket.readableLength || undefined) as Buffer | null;
      if (piece !== null) take(piece);
    };
    const stop = (): void => {
      clearTimeout(timer);
      this.#silent.delete(socket);
      socket.off('readable', look).off('close', stop);
    };
    this.#silent.add(socket);
    socket.on('readable', look).on('close', stop);
    return stop;
  }
}

export function contextOf(security: ServerTls): tls.SecureContextOptions {
  const { cert, key, clientCa, crl, ciphers, minVersion = 'TLSv1.2', maxVersion = 'TLSv1.3' } = security;
  return {
    cert: pem(cert),
    key: pem(key),
    minVersion,
    maxVersion,
    ca: pem(clientCa),
    crl: pem(crl),
    ...(ciphers === undefined ? {} : { ciphers }),
  };
}

function addressOf({ remoteAddress, remotePort }: net.Socket): string {
  return remoteAddress === undefined ? '' : `${remoteAddress}:${remotePort}`;
}

/**
 * Node.js reports a client certificate that it has rejected as a closed connection, and keeps the reason in
 * the socket.
 */
function handshakeFailure(error: NodeJS.ErrnoException, { authorizationError }: tls.TLSSocket): string {
  if (!authorizationError) return error.code === 'ECONNRESET' ? 'EOF' : error.message;
  const code = String(authorizationError);
  if (/SELF_SIGNED|UNABLE_TO|SIGNATURE/.test(code)) return 'unable to verify the first certificate';
  return code === 'CERT_HAS_EXPIRED'
    ? 'certificate has expired'
    : `tls: failed to verify certificate: ${code}`;
}
