import type { X509Certificate } from 'node:crypto';
import type { RequestListener } from 'node:http';
import {
  constants,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from 'node:http2';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { realClock } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { Methods } from './methods.ts';
import type { Outbox } from './outbox.ts';
import { PingGuard } from './ping-guard.ts';

export interface ConnectionOptions {
  readonly methods: Methods;
  readonly outbox: Outbox;
  readonly receiveBytesMax: number;
  readonly keepaliveTimeoutMs: number;
  readonly pingTimeMinMs: number;
  /** Answers requests that are not gRPC. */
  readonly onHttp: RequestListener | undefined;
}

type Serve = (
  connection: Connection,
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  rawHeaders: readonly string[],
) => void;

/** The flow-control window for incoming data, shared by all calls on the connection. */
const WINDOW_BYTES = 8 * 1024 * 1024;
/**
 * The limit on a client's unread response bytes. Once it is reached, the client's new calls wait. It can be
 * exceeded, because calls that arrive in the same event loop iteration all start before their response sizes
 * are known.
 */
const UNREAD_BYTES_MAX = 64 * 1024 * 1024;

/** One client's HTTP/2 connection. */
export class Connection {
  readonly options: ConnectionOptions;
  readonly #session: ServerHttp2Session;
  readonly identity: Identity;
  readonly #pings: PingGuard;
  #callCount = 0;
  #unreadBytes = 0;
  /** Callbacks that are deferred until the client has read enough of the pending response data. */
  #waiting: (() => void)[] = [];
  /**
   * Streams whose response is complete, but which the client has not half-closed yet. Each call to
   * `closeLingering` moves them to `#lingeredLong`.
   */
  #lingering = new Set<ServerHttp2Stream>();
  #lingeredLong = new Set<ServerHttp2Stream>();
  #pingTimer: NodeJS.Timeout | undefined;

  constructor(session: ServerHttp2Session, options: ConnectionOptions, serve: Serve) {
    this.options = options;
    this.#session = session;
    this.identity = identityOf(session.socket);
    this.#pings = new PingGuard(options.pingTimeMinMs);
    session.on('error', harmless('a close event follows'));
    session.on('ping', () => this.#pinged());
    session.on('close', () => clearTimeout(this.#pingTimer));
    session.once('connect', () => {
      if (!session.destroyed) session.setLocalWindowSize(WINDOW_BYTES);
    });
    session.on('stream', (stream, headers, _flags, rawHeaders: readonly string[]) => {
      stream.on('error', harmless('a close event follows, which cancels the call'));
      this.whenRead(() => serve(this, stream, headers, rawHeaders));
    });
  }

  /**
   * Calls `run` immediately, unless the client has too much unread response data. In that case, `run` is
   * called once the client has caught up.
   */
  whenRead(run: () => void): void {
    if (this.#unreadBytes <= UNREAD_BYTES_MAX) run();
    else this.#waiting.push(run);
  }

  callOpened(): void {
    this.#callCount++;
  }

  /** Called whenever a call has ended, for whatever reason. */
  callClosed(): void {
    this.#callCount--;
  }

  /** Adds a response's size to the count of bytes that the client has not read yet. */
  unread(bytes: number): void {
    this.#unreadBytes += bytes;
  }

  /**
   * Removes a response's bytes from the unread count. This is also called if the client has disconnected and
   * will never read the response.
   */
  read(bytes: number): void {
    this.#unreadBytes -= bytes;
    if (this.#waiting.length === 0 || this.#unreadBytes > UNREAD_BYTES_MAX / 2) return;
    for (const run of this.#waiting.splice(0)) this.whenRead(run);
  }

  /** Called when messages are sent. */
  sent(): void {
    this.#pings.sent();
  }

  /** Gives the client some time to half-close a stream that was answered early. */
  linger(stream: ServerHttp2Stream): void {
    this.#lingering.add(stream);
  }

  lingered(stream: ServerHttp2Stream): void {
    this.#lingering.delete(stream);
    this.#lingeredLong.delete(stream);
  }

  /**
   * Called periodically. Closes each stream that was already answered before the previous call, but that the
   * client has not yet half-closed.
   */
  closeLingering(): void {
    // Do not close a stream if its client has finished sending since the previous call, because that client
    // may still be reading a large response.
    for (const stream of this.#lingeredLong)
      if (!stream.readableEnded) stream.close(constants.NGHTTP2_NO_ERROR);
    this.#lingeredLong = this.#lingering;
    this.#lingering = new Set();
  }

  /** Sends a keepalive ping, and disconnects the client if it does not respond in time. */
  ping(): void {
    if (this.#pingTimer !== undefined || this.#session.destroyed) return;
    this.#pingTimer = setTimeout(() => this.destroy(), this.options.keepaliveTimeoutMs);
    this.#session.ping(() => {
      clearTimeout(this.#pingTimer);
      this.#pingTimer = undefined;
    });
  }

  /** Sends GOAWAY, and closes the connection once the active calls have ended. */
  close(): void {
    this.#session.close();
  }

  destroy(): void {
    this.#session.destroy();
  }

  #pinged(): void {
    if (!this.#pings.pinged(realClock.monotonic(), this.#callCount > 0)) return;
    this.#session.goaway(constants.NGHTTP2_ENHANCE_YOUR_CALM, 0, Buffer.from('too_many_pings'));
    this.#session.destroy();
  }
}

/** Ignores errors of streams and connections, because the 'close' event reports them too. */

/** Identifies a connection's client by its address and certificate. */
export interface Identity {
  /** Address and port. */
  readonly peer: string;
  /** The verified certificate; undefined if the client sent none, or one that is not valid. */
  readonly certificate: X509Certificate | undefined;
  readonly commonName: string | undefined;
}

/**
 * Reads the client's address and certificate. Called once per connection, because a socket loses this
 * information when it closes.
 */
function identityOf(socket: Socket | TLSSocket): Identity {
  const peer = `${socket.remoteAddress ?? ''}:${socket.remotePort ?? 0}`;
  // Test the value of `authorized` rather than using the `in` operator, which does not work on the socket
  // proxy of an HTTP/2 session.
  const secure = socket as Partial<TLSSocket>;
  if (secure.authorized !== true) return { peer, certificate: undefined, commonName: undefined };
  const { CN } = secure.getPeerCertificate?.().subject ?? {};
  // Ignore the common name if the subject has several, because it is unclear which one identifies the client.
  const commonName = typeof CN === 'string' && CN !== '' ? CN : undefined;
  return { peer, certificate: secure.getPeerX509Certificate?.(), commonName };
}
