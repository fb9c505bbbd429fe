import type { EventEmitter } from 'node:events';
import type { IncomingMessage, Server } from 'node:http';
import {
  createSecureServer,
  createServer as createHttp2Server,
  type Http2SecureServer,
  type Http2Server,
} from 'node:http2';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { createServer as createTlsServer, type SecureContext, type Server as TlsServer } from 'node:tls';
import { errorMessage } from '@kubelab/component-base';
import { http } from '@kubelab/component-base/http';
import type { ServedListener } from './core/gateway/compile.ts';
import { compareHosts, hostMatches } from './core/gateway/hostnames.ts';
import { chooseStream } from './core/gateway/match.ts';
import { pickBackend, type WeightedBackend } from './core/http-rules.ts';
import type { Target } from './core/routes.ts';
import { serverNameOf } from './client-hello.ts';
import { HTTP1_LIMITS, HTTP2_LIMITS } from './limits.ts';
import { HTTP_LISTENER, HTTPS_LISTENER, type Listener } from './listener.ts';
import { greet, PortFront, speaksHttp2 } from './port-front.ts';
import type { Request, Response } from './request-facts.ts';
import { RequestHandler, type RequestHandlerOptions } from './request-handler.ts';
import { forwardStream, UdpForwarder } from './stream-forward.ts';
import { Turns } from './turns.ts';

export interface IngressServerOptions extends RequestHandlerOptions {
  readonly address: string;
  readonly httpPort: number;
  readonly httpsPort: number;
  /** The certificate for a host name. If it is undefined, the default certificate is used. It must trust `clientAuthorities`. */
  certificate(host: string, clientAuthorities?: string): SecureContext | undefined;
  readonly defaultCertificate: { readonly cert: string; readonly key: string };
}

/** An open port with the servers for its connections. */
interface Entrance {
  listen(port: number, address: string): Promise<void>;
  readonly port: number;
  close(): Promise<void>;
}

/** Serves HTTP/1.1, HTTP/2 and WebSocket to clients outside the cluster, by the routes of Ingresses and Gateways. */
export class IngressServer {
  readonly #options: IngressServerOptions;
  readonly #turns = new Turns();
  readonly #requests: RequestHandler;
  readonly #http: Entrance;
  readonly #https: Entrance;
  /** Ports that only Gateways ask for. */
  readonly #more = new Map<string, Entrance>();

  constructor(options: IngressServerOptions) {
    this.#options = options;
    this.#requests = new RequestHandler(options, this.#turns);
    this.#http = this.#createPlain(HTTP_LISTENER);
    this.#https = this.#createSecure(HTTPS_LISTENER);
  }

  /** HTTP/1.1, and HTTP/2 for clients that know beforehand that it is spoken, as those of gRPC. */
  #createPlain(listener: Listener): Entrance {
    const http1 = http.createServer();
    this.#serveHttp1(http1, listener);
    const http2 = createHttp2Server(HTTP2_LIMITS);
    http2.on('request', (request, response) => this.#requests.serve(request, response, listener));
    return this.#open(
      (socket) =>
        greet(socket, speaksHttp2, (isHttp2) =>
          isHttp2 ? handOn(socket, http2) : http1.emit('connection', socket),
        ),
      () => [http1, http2],
    );
  }

  /** Connections for a TLSRoute are led away by the name that the client asks for; all others are decrypted here. */
  #createSecure(listener: Listener): Entrance {
    const { port } = listener;
    const secure = this.#createTls(listener);
    const streams = this.#createTlsStreams(port);
    /** Servers that demand certificates of clients, by the authorities that they trust. */
    const checking = new Map<string, Http2SecureServer>();
    const serverFor = (clientAuthorities: string | undefined) => {
      if (clientAuthorities === undefined) return secure;
      const server = checking.get(clientAuthorities) ?? this.#createTls({ ...listener, clientAuthorities });
      checking.set(clientAuthorities, server);
      return server;
    };
    const meet = (socket: Socket) => {
      const listeners = (this.#options.gateways?.() ?? []).filter((each) => each.port === port);
      for (const [authorities, server] of checking) {
        if (listeners.some((each) => each.clientAuthorities === authorities)) continue;
        checking.delete(authorities);
        server.close(() => undefined);
      }
      if (
        !listeners.some((each) => each.stream?.protocol === 'tls' || each.clientAuthorities !== undefined)
      ) {
        handOn(socket, secure);
        return;
      }
      greet(socket, serverNameOf, (host) => {
        const stream = chooseStream(listeners, port, 'tls', host);
        const other = listeners.find(
          (each) => each.stream === undefined && each.isTls && hostMatches(each.hostname, host),
        );
        // The more specific name counts, whether the listener decrypts or not.
        const isStream =
          stream !== undefined && (other === undefined || compareHosts(stream.hostname, other.hostname) < 0);
        if (!isStream) handOn(socket, serverFor(other?.clientAuthorities));
        else if (stream.isTerminated) handOn(socket, streams);
        else forwardStream(socket, this.#streamTargets(stream.backends));
      });
    };
    return this.#open(meet, () => [secure, streams, ...checking.values()]);
  }

  /** Decrypts connections for TLSRoutes, whose backends speak other protocols than HTTP. */
  #createTlsStreams(port: number): TlsServer {
    const options = this.#options;
    return createTlsServer(
      {
        ...options.defaultCertificate,
        SNICallback: (host, give) => give(null, options.certificate(host.toLowerCase())),
      },
      (socket) => {
        const host = (typeof socket.servername === 'string' ? socket.servername : '').toLowerCase();
        const stream = chooseStream(this.#options.gateways?.() ?? [], port, 'tls', host);
        forwardStream(socket, this.#streamTargets(stream?.backends ?? []));
      },
    );
  }

  #createTcp(port: number): Entrance {
    return new PortFront((socket) => {
      const stream = chooseStream(this.#options.gateways?.() ?? [], port, 'tcp');
      forwardStream(socket, this.#streamTargets(stream?.backends ?? []));
    });
  }

  #createUdp(port: number): Entrance {
    return new UdpForwarder(this.#options.address, () => {
      const stream = chooseStream(this.#options.gateways?.() ?? [], port, 'udp');
      return this.#streamTargets(stream?.backends ?? [])[0];
    });
  }

  #streamTargets(backends: readonly WeightedBackend[]): Target[] {
    const upstream = pickBackend(backends, this.#options.random.float())?.upstream;
    return upstream === undefined ? [] : this.#turns.next(upstream);
  }

  #open(
    meet: (socket: Socket) => void,
    servers: () => readonly (Server | Http2Server | Http2SecureServer | TlsServer)[],
  ): Entrance {
    const front = new PortFront(meet);
    return {
      listen: (port, address) => front.listen(port, address),
      get port() {
        return front.port;
      },
      async close() {
        const closed = front.close();
        // These servers have no port of their own, so closing them only ends idle connections.
        for (const server of servers()) server.close(() => undefined);
        await closed;
      },
    };
  }

  #createTls(listener: Listener): Http2SecureServer {
    const options = this.#options;
    const { clientAuthorities: ca } = listener;
    const server = createSecureServer({
      allowHTTP1: true,
      ...HTTP2_LIMITS,
      ...options.defaultCertificate,
      ...(ca === undefined ? {} : { ca, requestCert: true, rejectUnauthorized: true }),
      SNICallback: (host, give) => give(null, options.certificate(host.toLowerCase(), ca)),
    });
    this.#serveHttp1(server, listener);
    return server;
  }

  /** The limits are set as properties, because the server for TLS does not take them as options in every Node 24. */
  #serveHttp1(server: Server | Http2SecureServer, listener: Listener): void {
    const shouldUpgradeCallback = (request: IncomingMessage) => this.#requests.isUpgrade(request, listener);
    const events: EventEmitter = Object.assign(server, HTTP1_LIMITS, { shouldUpgradeCallback });
    events.on('request', (request: Request, response: Response) =>
      this.#requests.serve(request, response, listener),
    );
    events.on('upgrade', (request: IncomingMessage, client: Duplex, head: Buffer) => {
      this.#requests.upgrade({ request, client, head, listener }).catch(() => client.destroy());
    });
    // Node begins to watch for clients that never finish their headers when a server listens, and these get their connections from a front.
    events.emit('listening');
  }

  /** Opens the ports that Gateways use, and closes those that no Gateway uses any more. */
  followPorts(listeners: readonly (Listener & Pick<ServedListener, 'stream'>)[]): void {
    const wanted = new Map<string, Listener & Pick<ServedListener, 'stream'>>(
      listeners
        .filter(
          ({ port, stream }) =>
            stream?.protocol === 'udp' || (port !== HTTP_LISTENER.port && port !== HTTPS_LISTENER.port),
        )
        .map((listener) => {
          const { port, isTls, stream } = listener;
          const isStream = stream?.protocol === 'tcp' || stream?.protocol === 'udp';
          return [`${port}/${isStream ? stream.protocol : isTls}`, listener] as const;
        }),
    );
    for (const [key, server] of this.#more) {
      if (wanted.has(key)) continue;
      this.#more.delete(key);
      void server.close();
    }
    for (const [key, listener] of wanted) {
      if (this.#more.has(key)) continue;
      const server = this.#create(listener);
      this.#more.set(key, server);
      server.listen(listener.port, this.#options.address).catch((error: unknown) => {
        this.#more.delete(key);
        this.#options.log.warn('a port of a Gateway cannot be served', {
          port: listener.port,
          err: errorMessage(error),
        });
      });
    }
  }

  #create({ port, isTls, stream }: Listener & Pick<ServedListener, 'stream'>): Entrance {
    if (stream?.protocol === 'udp') return this.#createUdp(port);
    if (stream?.protocol === 'tcp') return this.#createTcp(port);
    return isTls ? this.#createSecure({ port, isTls }) : this.#createPlain({ port, isTls });
  }

  async start(): Promise<void> {
    const { address, httpPort, httpsPort } = this.#options;
    await this.#http.listen(httpPort, address);
    await this.#https.listen(httpsPort, address);
  }

  get ports(): { readonly http: number; readonly https: number } {
    return { http: this.#http.port, https: this.#https.port };
  }

  /** Accepts no new connections. Running requests are finished. */
  async stop(): Promise<void> {
    await Promise.all([this.#http, this.#https, ...this.#more.values()].map((server) => server.close()));
    this.#requests.close();
  }
}

/** These servers answer nothing any more when the client has closed its side, unlike HTTP/1.1. */
function handOn(socket: Socket, server: Http2Server | Http2SecureServer | TlsServer): void {
  socket.allowHalfOpen = false;
  server.emit('connection', socket);
}
