import type { AddressInfo } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { listen, type Logger } from '@kubelab/component-base';
import { peerOfSocket } from '../http/peer.ts';
import type { Peer } from '../request/messages.ts';
import { secureOptionsOf, type TlsFiles } from '../serving-tls.ts';

/** Front proxies use only the REST API, so their CA is not trusted here. */
const optionsOf = (tls: TlsFiles) => secureOptionsOf({ ...tls, frontProxyCa: undefined });

/**
 * Terminates TLS in front of the gRPC library, because the library does not support optional client
 * certificates. This listener requests a certificate without requiring one, and closes connections that
 * present an invalid one. The client's identity is read once for each connection.
 */
export class TlsListener {
  readonly #server: Server;
  readonly #sockets = new Set<TLSSocket>();
  /** Keyed by the client's `address:port`, which identifies an open connection. */
  readonly #peers = new Map<string, Peer>();

  constructor(tls: TlsFiles, inject: (socket: TLSSocket) => void, log: Logger) {
    this.#server = createServer({
      ...optionsOf(tls),
      requestCert: true,
      rejectUnauthorized: false,
      ALPNProtocols: ['h2'],
    });
    this.#server.on('tlsClientError', (error) => log.debug('TLS handshake failed', { err: error.message }));
    this.#server.on('secureConnection', (socket) => {
      socket.on('error', () => socket.destroy());
      const peer = peerOfSocket(socket);
      if (peer.certificate === 'invalid') {
        log.warn('closed a connection with an invalid client certificate', { peer: peer.address });
        socket.destroy();
        return;
      }
      this.#keep(socket, peer);
      socket.setNoDelay(true);
      inject(socket);
    });
  }

  useTls(tls: TlsFiles): void {
    this.#server.setSecureContext(optionsOf(tls));
  }

  peerAt(address: string): Peer | undefined {
    return this.#peers.get(address);
  }

  async listen(host: string, port: number): Promise<number> {
    await listen(this.#server, { port, host });
    return (this.#server.address() as AddressInfo).port;
  }

  /** Stops accepting connections, but does not close the open ones. */
  stopListening(): void {
    this.#server.close();
  }

  destroyAll(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #keep(socket: TLSSocket, peer: Peer): void {
    this.#sockets.add(socket);
    this.#peers.set(peer.address, peer);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      if (this.#peers.get(peer.address) === peer) this.#peers.delete(peer.address);
    });
  }
}
