import type { Socket } from 'node:net';
import { errorMessage } from '@kubelab/component-base';
import { pickBackend } from '../../core/http-rules.ts';
import type { RequestFacts } from '../../core/match.ts';
import type { Route, Target } from '../../core/routes.ts';
import { HTTPS_LISTENER, isIngressPort } from '../../listener.ts';
import { PortFront } from '../../port-front.ts';
import type { IngressServer, ServerPart } from '../../server.ts';
import type { ServedListener } from './core/compile.ts';
import { type ChosenStream, chooseGatewayRoute, chooseStream } from './core/match.ts';
import { forwardStream, UdpForwarder } from './stream-forward.ts';
import { TlsPort } from './tls-port.ts';

/** Serves the listeners of Gateways. Ports 80 and 443 are shared with Ingresses. This class opens any other ports itself. */
export class GatewayPorts implements ServerPart {
  readonly #server: IngressServer;
  readonly #listeners: () => readonly ServedListener[];
  readonly #https: TlsPort;
  readonly #open = new Map<string, PortFront | UdpForwarder>();

  /** `listeners` is called for each connection and request, so that a change applies to the next one. */
  constructor(server: IngressServer, listeners: () => readonly ServedListener[]) {
    this.#server = server;
    this.#listeners = listeners;
    this.#https = this.#tlsPort(HTTPS_LISTENER.port);
  }

  findRoute(port: number, facts: RequestFacts): Route | undefined {
    return chooseGatewayRoute(this.#listeners(), port, facts);
  }

  takeTls(socket: Socket): boolean {
    return this.#https.takeByName(socket);
  }

  async close(): Promise<void> {
    for (const server of this.#https.servers) server.close(() => undefined);
    await Promise.all([...this.#open.values()].map((port) => port.close()));
  }

  /** Opens the ports that Gateways use, and closes those that no Gateway uses any more. */
  follow(): void {
    const wanted = new Map<string, ServedListener>();
    for (const listener of this.#listeners()) {
      const { port, isTls, stream: { protocol } = {} } = listener;
      if (protocol === 'udp' || !isIngressPort(port))
        wanted.set(`${port}/${protocol === 'tcp' || protocol === 'udp' ? protocol : isTls}`, listener);
    }
    for (const [key, port] of this.#open) {
      if (wanted.has(key)) continue;
      this.#open.delete(key);
      void port.close();
    }
    for (const [key, listener] of wanted) {
      if (this.#open.has(key)) continue;
      const port = this.#create(listener);
      this.#open.set(key, port);
      port.listen(listener.port, this.#server.address).catch((error: unknown) => {
        this.#open.delete(key);
        const { log } = this.#server.options;
        log.warn('failed to listen on a Gateway port', { port: listener.port, err: errorMessage(error) });
      });
    }
  }

  #create({ port, isTls, stream }: ServedListener): PortFront | UdpForwarder {
    const targets = (protocol: 'tcp' | 'udp') =>
      this.#targets(chooseStream(this.#listeners(), port, protocol));
    if (stream?.protocol === 'udp') return new UdpForwarder(this.#server.address, () => targets('udp')[0]);
    if (stream?.protocol === 'tcp')
      return new PortFront((socket) => void forwardStream(socket, targets('tcp')));
    if (!isTls) return this.#server.createPlainPort({ port, isTls });
    const tls = this.#tlsPort(port);
    return new PortFront(
      (socket) => tls.take(socket),
      () => tls.servers,
    );
  }

  #tlsPort(port: number): TlsPort {
    const listeners = () => this.#listeners().filter((listener) => listener.port === port);
    return new TlsPort({ server: this.#server, port, listeners, targets: (stream) => this.#targets(stream) });
  }

  #targets(stream: ChosenStream | undefined): Target[] {
    const upstream = pickBackend(stream?.backends ?? [], this.#server.options.random.float())?.upstream;
    return upstream === undefined ? [] : this.#server.turns.next(upstream);
  }
}
