import type { Server as HttpServer, IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import http2 from 'node:http2';
import type { Socket } from 'node:net';
import { http, readAsStream, rejectMalformedRequest } from '@kubelab/component-base/http';
import { batchService } from '../batch.ts';
import type { ServiceHandlers } from '../handlers.ts';
import type { ServiceDefinition } from '../proto.ts';
import type { Upgrade } from '../message-stream/accept.ts';
import type { ServerTls } from '../tls.ts';
import { Connection, type ConnectionOptions } from './connection.ts';
import { Listener } from './listener.ts';
import { Methods } from './methods.ts';
import { Outbox } from './outbox.ts';
import { type BatchesStream, serveBatches } from './serve-batches.ts';
import { serveStream } from './serve-stream.ts';

export interface ServerOptions {
  /** Size limit of a request message; default 4 MiB. */
  readonly receiveBytesMax?: number;
  /** Number of streams that a connection may have open; default: unlimited. */
  readonly streamsMax?: number;
  /** Interval of pings to clients, and the time limit for their responses; default 30 s and 10 s. */
  readonly keepaliveTimeMs?: number;
  readonly keepaliveTimeoutMs?: number;
  /**
   * The minimum interval between a client's pings. Clients that ping more often are disconnected
   * (`too_many_pings`). The default of 0 means no limit.
   */
  readonly pingTimeMinMs?: number;
  /**
   * The time limit for a new connection's TLS handshake. The same limit then applies to the wait for the
   * client's first bytes. The default is 10 s.
   */
  readonly handshakeTimeoutMs?: number;
  /**
   * Handles non-gRPC requests on the same ports: all HTTP/1.1 requests, and HTTP/2 requests with another
   * content type. The latter use Node's compatibility layer (`http2.Http2ServerRequest`). Without this
   * handler, HTTP/1.1 connections are closed and non-gRPC HTTP/2 requests get a 415.
   */
  readonly onHttp?: RequestListener;
  /**
   * Handles HTTP/1.1 upgrade requests (see `acceptMessages` and `refuseUpgrade`). If this is set but `onHttp`
   * is not, HTTP/1.1 requests that do not ask for an upgrade get status 426.
   */
  readonly onUpgrade?: (upgrade: Upgrade) => void;
  /** Called when a TLS handshake fails. `address` is the client's, or empty if it is no longer known. */
  readonly onRejected?: (address: string, why: string) => void;
}

const RECEIVE_BYTES_MAX = 4 * 1024 * 1024;
const KEEPALIVE_TIME_MS = 30_000;
const KEEPALIVE_TIMEOUT_MS = 10_000;
const HANDSHAKE_TIMEOUT_MS = 10_000;
/**
 * If a call is answered before the client has finished sending, the client may keep sending for at least this
 * long.
 */
const LINGER_MS = 5000;

/** Limits for one HTTP/2 connection; see also `connection.ts`. */
const HTTP2_OPTIONS: http2.ServerOptions = {
  settings: {
    initialWindowSize: 1024 * 1024,
    maxHeaderListSize: 64 * 1024,
  },
  // The memory limit in megabytes for streams, headers and unread responses. Above this limit, new streams
  // are rejected.
  maxSessionMemory: 512,
  // The connection is closed if the client sends more than this many invalid frames.
  maxSessionInvalidFrames: 100,
  maxSessionRejectedStreams: 1000,
  // The rate limit for stream cancellations by a client (burst, and rate per second). Cancelling many watches
  // at once is legitimate.
  streamResetBurst: 5000,
  streamResetRate: 500,
};

/**
 * Serves gRPC services on any number of addresses. Node (nghttp2) provides HTTP/2; this class adds gRPC's
 * message framing, statuses, deadlines and limits.
 */
export class GrpcServer {
  readonly #methods = new Methods();
  readonly #options: ConnectionOptions;
  readonly #http2: http2.Http2Server;
  readonly #http1: HttpServer;
  readonly #handshakeTimeoutMs: number;
  readonly #onRejected: ServerOptions['onRejected'];
  readonly #listeners: Listener[] = [];
  readonly #connections = new Set<Connection>();
  /** Sockets that were upgraded and no longer belong to the HTTP server. */
  readonly #upgraded = new Set<Socket>();
  readonly #timers: NodeJS.Timeout[];
  #onEmpty: (() => void) | undefined;
  #isStopped = false;

  constructor(options: ServerOptions = {}) {
    // Streams are unlimited by default, as in etcd, because clients open a stream for each watch.
    const { streamsMax: maxConcurrentStreams = 2 ** 31 - 1 } = options;
    const settings = { ...HTTP2_OPTIONS.settings, maxConcurrentStreams };
    this.#http2 = http2.createServer({ ...HTTP2_OPTIONS, settings });
    this.#options = {
      methods: this.#methods,
      outbox: new Outbox(),
      receiveBytesMax: options.receiveBytesMax ?? RECEIVE_BYTES_MAX,
      keepaliveTimeoutMs: options.keepaliveTimeoutMs ?? KEEPALIVE_TIMEOUT_MS,
      pingTimeMinMs: options.pingTimeMinMs ?? 0,
      onHttp: options.onHttp,
    };
    this.#handshakeTimeoutMs = options.handshakeTimeoutMs ?? HANDSHAKE_TIMEOUT_MS;
    this.#onRejected = options.onRejected;
    this.#http1 = http.createServer(options.onHttp ?? upgradeRequired);
    this.#http1.on('clientError', rejectMalformedRequest);
    // Node only enforces request timeouts after the 'listening' event. This server never listens itself, so
    // emit the event here.
    this.#http1.emit('listening');
    if (options.onUpgrade !== undefined) this.#upgradeBy(options.onUpgrade);
    this.#http2.on('session', (session) => this.#connected(session));
    this.#timers = [
      this.#every(options.keepaliveTimeMs ?? KEEPALIVE_TIME_MS, (connection) => connection.ping()),
      this.#every(LINGER_MS, (connection) => connection.closeLingering()),
    ];
  }

  addService(definition: ServiceDefinition, handlers: ServiceHandlers): void {
    this.#methods.add(definition, handlers);
  }

  /** Lets clients send their unary calls on one stream, see `Channel.batched`. */
  acceptBatches(): void {
    const Calls = (stream: BatchesStream) => serveBatches(stream, this.#methods, () => this.#isStopped);
    this.addService(batchService(), { bidi: { Calls } });
  }

  /**
   * Listens on `address` and resolves to the bound port. With port 0, the system chooses a free port. Serves
   * plaintext unless `tls` is set.
   */
  async listen(address: string, tls?: ServerTls): Promise<number> {
    const listener = new Listener(
      {
        allowHttp1: this.#options.onHttp !== undefined || this.#http1.listenerCount('upgrade') > 0,
        handshakeTimeoutMs: this.#handshakeTimeoutMs,
        onRejected: this.#onRejected,
        onHttp2: (socket) => this.serve(socket),
        onHttp1: (socket) => {
          this.#http1.emit('connection', socket);
          readAsStream(socket);
        },
      },
      tls,
    );
    const port = await listener.listen(address);
    this.#listeners.push(listener);
    return port;
  }

  /** Serves an HTTP/2 connection that another listener accepted, after its TLS handshake. */
  serve(socket: Socket): void {
    if (this.#isStopped) socket.destroy();
    else this.#http2.emit('connection', socket);
  }

  /** Gives active calls `graceMs` to finish, then cancels them. */
  async stop(graceMs = 1000): Promise<void> {
    this.#isStopped = true;
    for (const listener of this.#listeners) listener.close();
    for (const timer of this.#timers) clearInterval(timer);
    for (const connection of this.#connections) connection.close();
    this.#http1.close();
    for (const socket of this.#upgraded) socket.destroy();
    if (this.#connections.size > 0) {
      await new Promise<void>((resolve) => {
        const force = setTimeout(resolve, graceMs);
        this.#onEmpty = () => {
          clearTimeout(force);
          resolve();
        };
      });
    }
    for (const connection of this.#connections) connection.destroy();
    this.#http1.closeAllConnections();
  }

  #every(intervalMs: number, act: (connection: Connection) => void): NodeJS.Timeout {
    return setInterval(() => this.#connections.forEach(act), intervalMs).unref();
  }

  #upgradeBy(onUpgrade: (upgrade: Upgrade) => void): void {
    this.#http1.on('upgrade', (request, socket: Socket, head) => {
      // Our upgrade requests have no body. Until a body has arrived, Node.js passes a wrapper instead of the
      // socket.
      if (!request.complete) return void socket.destroy();
      this.#upgraded.add(socket);
      socket.on('close', () => this.#upgraded.delete(socket));
      onUpgrade({ request, socket, head });
    });
  }

  #connected(session: http2.ServerHttp2Session): void {
    const connection = new Connection(session, this.#options, serveStream);
    this.#connections.add(connection);
    session.on('close', () => {
      this.#connections.delete(connection);
      if (this.#connections.size === 0) this.#onEmpty?.();
    });
  }
}

/** Responds with 426 Upgrade Required on a port that only accepts HTTP/1.1 for protocol upgrades. */
function upgradeRequired(_request: IncomingMessage, response: ServerResponse): void {
  response.writeHead(426, { connection: 'close' }).end();
}
