import type { Server, Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import type { Target } from '../../core/routes.ts';
import { sniff, handOver } from '../../port-front.ts';
import type { IngressServer } from '../../server.ts';
import { serverNameOf } from './client-hello.ts';
import type { ServedListener } from './core/compile.ts';
import { compareHosts, hostMatches } from './core/hostnames.ts';
import { type ChosenStream, chooseStream } from './core/match.ts';
import { forwardStream } from './stream-forward.ts';

interface TlsPortOptions {
  readonly server: IngressServer;
  readonly port: number;
  /** The current listeners of this port. */
  readonly listeners: () => readonly ServedListener[];
  readonly targets: (stream: ChosenStream | undefined) => Target[];
}

/** A TLS port. The SNI host name decides whether a connection goes to a TLSRoute, and whether it needs a client certificate. */
export class TlsPort {
  readonly #options: TlsPortOptions;
  /** HTTPS servers, keyed by the CAs that they require for client certificates. The key `undefined` requires no certificate. */
  readonly #https = new Map<string | undefined, Server>();
  #streams: Server | undefined;

  constructor(options: TlsPortOptions) {
    this.#options = options;
  }

  get servers(): Server[] {
    return [...this.#https.values(), this.#streams ?? []].flat();
  }

  take(socket: Socket): void {
    if (!this.takeByName(socket)) handOver(socket, this.#httpsServer(undefined));
  }

  /**
   * Takes over the connection and routes it by its SNI host name. If the port has no TLS stream listener and requires no client
   * certificates, returns false without reading from the connection.
   */
  takeByName(socket: Socket): boolean {
    const listeners = this.#options.listeners();
    for (const [authorities, server] of this.#https) {
      if (authorities === undefined || listeners.some((each) => each.clientAuthorities === authorities))
        continue;
      this.#https.delete(authorities);
      server.close(() => undefined);
    }
    if (!listeners.some((each) => each.stream?.protocol === 'tls' || each.clientAuthorities !== undefined))
      return false;
    sniff(socket, serverNameOf, (host) => {
      const stream = chooseStream(listeners, this.#options.port, 'tls', host);
      const other = listeners.find(
        (each) => each.stream === undefined && each.isTls && hostMatches(each.hostname, host),
      );
      // The more specific host name wins, whether or not its listener terminates TLS.
      const isStream =
        stream !== undefined && (other === undefined || compareHosts(stream.hostname, other.hostname) < 0);
      if (!isStream) handOver(socket, this.#httpsServer(other?.clientAuthorities));
      else if (stream.isTerminated) handOver(socket, (this.#streams ??= this.#createStreams()));
      else void forwardStream(socket, this.#options.targets(stream));
    });
    return true;
  }

  #httpsServer(clientAuthorities: string | undefined): Server {
    const { server, port } = this.#options;
    const found =
      this.#https.get(clientAuthorities) ?? server.createTls({ port, isTls: true, clientAuthorities });
    this.#https.set(clientAuthorities, found);
    return found;
  }

  /** Terminates TLS for TLSRoutes, whose backends do not speak HTTP. */
  #createStreams(): Server {
    const { server, port, listeners, targets } = this.#options;
    return createTlsServer(
      {
        ...server.options.defaultCertificate,
        SNICallback: (host, give) => give(null, server.options.certificate(host.toLowerCase())),
      },
      (socket) => {
        const host = (typeof socket.servername === 'string' ? socket.servername : '').toLowerCase();
        void forwardStream(socket, targets(chooseStream(listeners(), port, 'tls', host)));
      },
    );
  }
}
