import type { Socket } from 'node:net';
import { splitList } from '@kubelab/component-base/ip';
import { pickBackend } from '../../core/http-rules.ts';
import type { RequestFacts } from '../../core/match.ts';
import type { Route, Target } from '../../core/routes.ts';
import { forwardStream } from '../../forward-stream.ts';
import { HTTPS_LISTENER, isIngressPort, type Listener } from '../../listener.ts';
import { PortFront } from '../../port-front.ts';
import { type OpenPort, PortSet } from '../../port-set.ts';
import type { IngressServer, ServerPart } from '../../server.ts';
import type { ServedListener } from './core/served-listener.ts';
import { type Candidate, candidatesFor, chooseGatewayRoute, streamBackends } from './core/match.ts';
import { portKey, type ServedPort } from './core/node-ports.ts';
import { UdpForwarder } from './udp-forward.ts';
import { TlsPort } from './tls-port.ts';

/**
 * Serves the listeners of Gateways. The nodes' ports 80 and 443 are shared with Ingresses. This class opens
 * any other ports itself.
 */
export class GatewayPorts implements ServerPart {
  readonly #server: IngressServer;
  readonly #ports: () => ReadonlyMap<string, ServedPort>;
  readonly #https: TlsPort;
  readonly #open: PortSet;

  /** `ports` is called for each connection and request, so that a change applies to the next one. */
  constructor(server: IngressServer, ports: () => ReadonlyMap<string, ServedPort>) {
    this.#server = server;
    this.#ports = ports;
    this.#https = this.#tlsPort(HTTPS_LISTENER, true, () => this.#sharedWithIngresses(HTTPS_LISTENER.port));
    this.#open = new PortSet(server.options.log);
  }

  findRoute(port: number, facts: RequestFacts, otherwise: () => Route | undefined): Route | undefined {
    return chooseGatewayRoute(this.#sharedWithIngresses(port), facts, otherwise);
  }

  takeTls(socket: Socket): boolean {
    if (this.#sharedWithIngresses(HTTPS_LISTENER.port).length === 0) return false;
    this.#https.take(socket);
    return true;
  }

  async close(): Promise<void> {
    for (const server of this.#https.servers) server.close(() => undefined);
    await this.#open.close();
  }

  /** Opens the ports that Gateways use, and closes those that no Gateway uses any more. */
  follow(): void {
    const { address: anyAddress, options } = this.#server;
    this.#open.follow(
      [...this.#ports().values()].flatMap((served) => {
        const { nodePort, kind } = served;
        if (kind !== 'udp' && isIngressPort(nodePort)) return [];
        // UDP needs a socket for each address, so that a reply comes from the address that the client used.
        return (kind === 'udp' ? splitList(options.flags['node-ip']) : [anyAddress]).map((address) => ({
          port: nodePort,
          address,
          purpose: purposeOf(served),
          create: () => this.#create(served, address),
        }));
      }),
    );
  }

  #sharedWithIngresses(port: number): readonly ServedListener[] {
    return this.#ports().get(portKey('tcp', port))?.listeners ?? [];
  }

  #create(served: ServedPort, address: string): OpenPort {
    const { nodePort, port, kind, isShared } = served;
    const purpose = purposeOf(served);
    // A connection can outlive its port, whose number may then serve another Gateway.
    const listeners = () => {
      const now = this.#ports().get(portKey(kind, nodePort));
      return now !== undefined && purposeOf(now) === purpose ? now.listeners : [];
    };
    const targets = () => this.#targets(candidatesFor(listeners(), '')[0]);
    if (kind === 'udp') return new UdpForwarder(address, () => targets()[0]);
    const findRoute = (facts: RequestFacts) => chooseGatewayRoute(listeners(), facts);
    const listener = { port, isTls: kind === 'tls', findRoute };
    let front: PortFront;
    if (kind === 'tcp') front = new PortFront((socket) => void forwardStream(socket, targets()));
    else if (kind === 'http') front = this.#server.createPlainPort(listener);
    else {
      const tls = this.#tlsPort(listener, isShared, listeners);
      front = new PortFront(
        (socket) => tls.take(socket),
        () => tls.servers,
      );
    }
    return isShared ? this.#server.share(front) : front;
  }

  #tlsPort(listener: Listener, isShared: boolean, listeners: () => readonly ServedListener[]): TlsPort {
    const targets = (candidate: Candidate) => this.#targets(candidate);
    return new TlsPort({ server: this.#server, listener, isShared, listeners, targets });
  }

  #targets(candidate: Candidate | undefined): Target[] {
    const upstream = pickBackend(streamBackends(candidate), this.#server.options.random.float())?.upstream;
    return upstream === undefined ? [] : this.#server.turns.next(upstream);
  }
}

function purposeOf({ kind, port, isShared, listeners }: ServedPort): string {
  return `${kind} ${port} ${isShared ? '' : listeners[0]?.gateway}`;
}
