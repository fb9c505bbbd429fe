import type { EventEmitter } from 'node:events';
import type { IncomingMessage, Server } from 'node:http';
import { createSecureServer, createServer as createHttp2Server, type Http2SecureServer } from 'node:http2';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { SecureContext } from 'node:tls';
import { http, readAsStream, rejectMalformedRequest } from '@kubelab/component-base/http';
import { serverNameOf } from './client-hello.ts';
import { INGRESS_ADDRESS } from './core/address-service.ts';
import { chooseRoute, type RequestFacts } from './core/match.ts';
import type { Certificate } from './core/routes.ts';
import { Destinations, type RouteSource, RoundRobin } from './destinations.ts';
import type { IngressFlags } from './flags.ts';
import { forwardStream } from './forward-stream.ts';
import { HTTP1_LIMITS, HTTP2_LIMITS } from './limits.ts';
import { HTTP_LISTENER, HTTPS_LISTENER, type Listener } from './listener.ts';
import { sniff, handOver, PortFront, speaksHttp2 } from './port-front.ts';
import { PortSet } from './port-set.ts';
import type { Request, Response } from './request-facts.ts';
import { RequestHandler, type RequestHandlerOptions } from './request-handler.ts';

export interface IngressServerOptions extends RequestHandlerOptions {
  readonly flags: Pick<IngressFlags, 'node-ip' | 'http-port' | 'https-port'>;
  /**
   * Returns the TLS context for a host name, or undefined to use the default certificate. The context must
   * trust `clientAuthorities`.
   */
  certificate(host: string, clientAuthorities?: string): SecureContext | undefined;
  readonly defaultCertificate: Certificate;
  /**
   * Whether the address belongs to one Gateway or to the Ingresses. The node that announces such an address
   * has it on its interface.
   */
  isAssigned?(address: string): boolean;
}

/** The hooks that an optional part adds to the server. */
export interface ServerPart extends RouteSource {
  /**
   * Called for each connection to the HTTPS port, before TLS is terminated. Returns true if this `ServerPart`
   * takes over the connection.
   */
  takeTls(socket: Socket): boolean;
  close(): Promise<void>;
}

/** Serves HTTP/1.1, HTTP/2 and WebSocket to clients outside the cluster. */
export class IngressServer {
  readonly options: IngressServerOptions;
  /** The address on which every port listens. */
  readonly address: string;
  readonly turns = new RoundRobin();
  readonly #parts: ServerPart[] = [];
  readonly #requests: RequestHandler;
  readonly #http: PortFront;
  readonly #https: PortFront;
  readonly #ofIngresses: PortSet;

  constructor(options: IngressServerOptions) {
    this.options = options;
    const addresses = options.flags['node-ip'];
    const everywhere = addresses.includes(':') ? '::' : '0.0.0.0';
    this.address = addresses.includes(',') ? everywhere : addresses;
    this.#requests = new RequestHandler(
      options,
      new Destinations(options, this.turns, this.#parts),
      this.turns,
    );
    this.#http = this.share(this.createPlainPort(HTTP_LISTENER));
    const secure = this.createTls(HTTPS_LISTENER);
    this.#https = this.share(
      new PortFront(
        (socket) => this.#parts.some((part) => part.takeTls(socket)) || this.#meetTls(socket, secure),
        () => [secure],
      ),
    );
    this.#ofIngresses = new PortSet(options.log);
  }

  #meetTls(socket: Socket, secure: Http2SecureServer): void {
    if ((this.options.table().passthrough?.size ?? 0) === 0) handOver(socket, secure);
    else sniff(socket, serverNameOf, (host) => this.passThrough(socket, host) || handOver(socket, secure));
  }

  /** Forwards a TLS connection as it is, if an Ingress asks for that. Returns whether it did. */
  passThrough(socket: Socket, host: string): boolean {
    const upstream = this.options.table().passthrough?.get(host);
    if (upstream !== undefined) void forwardStream(socket, this.turns.next(upstream));
    return upstream !== undefined;
  }

  /**
   * Keeps a shared port from answering on an assigned address, which it would do if it listens on all
   * addresses of the node.
   */
  share(front: PortFront): PortFront {
    if (this.address !== this.options.flags['node-ip'])
      front.refuses = (address) => this.options.isAssigned?.(address) === true;
    return front;
  }

  /** Opens or closes the ports behind the address of the Ingresses. They do not serve Gateways. */
  serveIngressAddress(isServed: boolean): void {
    const findRoute = (facts: RequestFacts) => chooseRoute(this.options.table(), facts);
    const create = (port: number) => {
      if (port === HTTP_LISTENER.port) return this.createPlainPort({ ...HTTP_LISTENER, findRoute });
      const secure = this.createTls({ ...HTTPS_LISTENER, findRoute });
      return new PortFront(
        (socket) => this.#meetTls(socket, secure),
        () => [secure],
      );
    };
    this.#ofIngresses.follow(
      (isServed ? INGRESS_ADDRESS.ports : []).map(({ port, targetPort }) => ({
        port: targetPort,
        address: this.address,
        purpose: 'ingresses',
        create: () => create(port),
      })),
    );
  }

  add(part: ServerPart): void {
    this.#parts.push(part);
  }

  async start(): Promise<void> {
    await this.#http.listen(this.options.flags['http-port'], this.address);
    await this.#https.listen(this.options.flags['https-port'], this.address);
  }

  /**
   * Checks the HTTP port and the HTTPS port with `isForOthers`. If it returns true, the server stops
   * listening on that port. If it returns false, the server resumes listening there. Throws if the port is in
   * use.
   */
  async leavePorts(isForOthers: (port: number) => boolean): Promise<void> {
    const { 'http-port': plain, 'https-port': secure } = this.options.flags;
    const fronts = [
      [this.#http, plain],
      [this.#https, secure],
    ] as const;
    await Promise.all(
      fronts.map(async ([front, port]) => {
        if (isForOthers(port)) front.release();
        else if (front.port === 0) await front.listen(port, this.address);
      }),
    );
  }

  get ports(): { readonly http: number; readonly https: number } {
    return { http: this.#http.port, https: this.#https.port };
  }

  /** Stops accepting connections, and lets requests in flight finish. */
  async stop(): Promise<void> {
    await Promise.all(
      [this.#http, this.#https, this.#ofIngresses, ...this.#parts].map((each) => each.close()),
    );
    this.#requests.close();
  }

  /**
   * Creates a plaintext port that serves HTTP/1.1 and HTTP/2. For HTTP/2, a client must connect with prior
   * knowledge (h2c without an upgrade), as gRPC clients do.
   */
  createPlainPort(listener: Listener): PortFront {
    const http1 = http.createServer();
    this.#serveHttp1(http1, listener);
    const http2 = createHttp2Server(HTTP2_LIMITS);
    http2.on('request', (request, response) => this.#requests.serve(request, response, listener));
    return new PortFront(
      (socket) =>
        sniff(socket, speaksHttp2, (isHttp2) =>
          isHttp2 ? handOver(socket, http2) : http1.emit('connection', socket),
        ),
      () => [http1, http2],
    );
  }

  /**
   * Creates a server that terminates TLS and handles the requests on each connection. The server does not
   * listen on a port itself. It presents `certificate`, unless `asksIngresses` is set and an Ingress has a
   * certificate for the host.
   */
  createTls(
    listener: Listener,
    certificate = this.options.defaultCertificate,
    asksIngresses = true,
  ): Http2SecureServer {
    const { options } = this;
    const { clientAuthorities: ca } = listener;
    const server = createSecureServer({
      allowHTTP1: true,
      ...HTTP2_LIMITS,
      ...certificate,
      ...(ca === undefined ? {} : { ca, requestCert: true, rejectUnauthorized: true }),
      SNICallback: (host, give) =>
        give(null, asksIngresses ? options.certificate(host.toLowerCase(), ca) : undefined),
    });
    this.#serveHttp1(server, listener);
    return server.on('secureConnection', readAsStream);
  }

  /**
   * The limits are set as properties, so that the same code applies them to the plain server and to the TLS
   * server.
   */
  #serveHttp1(server: Server | Http2SecureServer, listener: Listener): void {
    const shouldUpgradeCallback = (request: IncomingMessage) => this.#requests.isUpgrade(request, listener);
    const events: EventEmitter = Object.assign(server, HTTP1_LIMITS, { shouldUpgradeCallback });
    events.on('request', (request: Request, response: Response) =>
      this.#requests.serve(request, response, listener),
    );
    events.on('clientError', rejectMalformedRequest);
    events.on('upgrade', (request: IncomingMessage, client: Duplex, head: Buffer) => {
      this.#requests.upgrade({ request, client, head, listener }).catch(() => {
        // The client sees the failure as a closed connection.
        client.destroy();
      });
    });
    // Node starts enforcing the header timeout on the 'listening' event. These servers never listen, so emit
    // it here.
    events.emit('listening');
  }
}
