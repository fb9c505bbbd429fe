import type { Server, Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { serverNameOf } from '../../client-hello.ts';
import type { Target } from '../../core/routes.ts';
import { forwardStream } from '../../forward-stream.ts';
import type { Listener } from '../../listener.ts';
import { sniff, handOver } from '../../port-front.ts';
import type { IngressServer } from '../../server.ts';
import type { ServedListener } from './core/served-listener.ts';
import { type Candidate, candidatesFor, isExclusive } from './core/match.ts';

interface TlsPortOptions {
  readonly server: IngressServer;
  readonly listener: Listener;
  /** Whether all Gateways share the port. */
  readonly isShared: boolean;
  /** The current listeners of this port. */
  readonly listeners: () => readonly ServedListener[];
  readonly targets: (candidate: Candidate) => Target[];
}

/**
 * A TLS port. The SNI host name selects the listener, which decides on the certificate, the check of the
 * client, and passthrough.
 */
export class TlsPort {
  readonly #options: TlsPortOptions;
  /** The servers that terminate TLS, by `settingsOf` their listeners. */
  readonly #servers = new Map<string, Server>();

  constructor(options: TlsPortOptions) {
    this.#options = options;
  }

  get servers(): Server[] {
    return [...this.#servers.values()];
  }

  take(socket: Socket): void {
    sniff(socket, serverNameOf, (host) => {
      const candidate = this.#choose(host);
      const listener = candidate?.listener;
      const { isShared, server } = this.#options;
      if (isShared && candidate?.isNamed !== true && server.passThrough(socket, host)) return;
      if (candidate === undefined) {
        if (isShared) handOver(socket, this.#serverFor(undefined));
        else socket.destroy();
      } else if (listener?.isClosed === true)
        socket.destroy(); // GATEWAY-3
      else if (listener?.stream === undefined) handOver(socket, this.#serverFor(listener));
      else if (candidate.routeHost === undefined) socket.destroy();
      else if (listener.stream.isTerminated) handOver(socket, this.#serverFor(listener));
      else void forwardStream(socket, this.#options.targets(candidate));
    });
  }

  /**
   * On a shared port, a listener does not keep other hosts away from the Ingresses, unless it has a route for
   * them.
   */
  #choose(host: string): Candidate | undefined {
    const { listeners, isShared } = this.#options;
    return candidatesFor(listeners(), host).find(
      ({ listener, isNamed }) => isNamed || !isShared || !isExclusive(listener),
    );
  }

  #serverFor(listener: ServedListener | undefined): Server {
    const known = this.#servers.get(settingsOf(listener));
    if (known !== undefined) return known;
    const current = new Set([undefined, ...this.#options.listeners()].map(settingsOf));
    for (const [settings, server] of this.#servers) {
      if (current.has(settings)) continue;
      this.#servers.delete(settings);
      server.close(() => undefined);
    }
    const created =
      listener?.stream === undefined ? this.#createHttps(listener) : this.#createStream(listener);
    this.#servers.set(settingsOf(listener), created);
    return created;
  }

  #createHttps(served: ServedListener | undefined): Server {
    const { server, listener, isShared } = this.#options;
    const { hostname = '', certificate, clientAuthorities } = served ?? {};
    // On a shared port, an Ingress's certificate takes precedence over that of a listener without a host
    // name.
    return server.createTls({ ...listener, clientAuthorities }, certificate, isShared && hostname === '');
  }

  /** Terminates TLS for TLSRoutes, whose backends do not speak HTTP. */
  #createStream(listener: ServedListener): Server {
    return createTlsServer({ ...listener.certificate }, (socket) => {
      const candidate = this.#choose(
        typeof socket.servername === 'string' ? socket.servername.toLowerCase() : '',
      );
      socket.on('error', () => socket.destroy());
      const isSame = candidate !== undefined && settingsOf(candidate.listener) === settingsOf(listener);
      void forwardStream(socket, isSame ? this.#options.targets(candidate) : []);
    });
  }
}

function settingsOf(listener: ServedListener | undefined): string {
  if (listener === undefined) return '';
  const { hostname, stream, certificate, clientAuthorities, isClosed } = listener;
  return [hostname, stream?.protocol, isClosed, certificate?.cert, clientAuthorities].join(' ');
}
