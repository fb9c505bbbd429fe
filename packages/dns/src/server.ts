import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { decode, type Packet } from 'dns-packet';
import { errorMessage, listen, logFailure, type Logger, realClock } from '@kubelab/component-base';
import { encodeAnswer } from './core/fit.ts';
import { answerFromHosts, formatError, type RespondOptions, respond, serverFailure } from './core/respond.ts';
import type { ClusterView } from '@kubelab/api/dns-zone';
import { FrameReader, frame } from './frames.ts';
import { type Resolve, resolver } from './resolver.ts';
import { Upstream } from './upstream.ts';

interface ListenOptions {
  /** On a host with several addresses, do not use a wildcard, because its replies may come from another address than the queried one. */
  readonly address: string;
  readonly port: number;
  readonly log: Logger;
  /** Called for each query with its record type, such as `A` or `SRV`. */
  onQuestion?(transport: 'udp' | 'tcp', type: string): void;
}

export interface DnsServerOptions extends ListenOptions {
  readonly view: ClusterView;
  readonly respond: RespondOptions;
  /** Where to forward queries for names outside the cluster: either an `Upstream` resolver or a list of DNS server addresses. */
  readonly upstream: Upstream | readonly string[];
}

type ListenerOptions = ListenOptions & { readonly resolve: Resolve };

const BIND_ATTEMPTS_MAX = 10;
const HEADER_BYTES = 12;
const TCP_IDLE_MS = 10_000;
const TCP_CONNECTIONS_MAX = 256;

/** Receives DNS queries over UDP and TCP, and sends the answers of `resolve`. */
export class DnsListener {
  readonly #options: ListenerOptions;
  readonly #udp: UdpSocket;
  readonly #tcp: Server;
  #isStopped = false;

  constructor(options: ListenerOptions) {
    this.#options = options;
    this.#udp = createSocket(
      options.address.includes(':') ? 'udp6' : 'udp4',
      (message, { address, port }) => {
        void this.#answer(message, 'udp', address).then(
          (reply) => reply !== undefined && !this.#isStopped && this.#udp.send(reply, port, address),
        );
      },
    );
    this.#tcp = createServer((socket) => this.#serveConnection(socket));
    this.#tcp.maxConnections = TCP_CONNECTIONS_MAX;
  }

  async start(): Promise<void> {
    const { address, port } = this.#options;
    for (let attempt = 1; ; attempt++) {
      await listen(this.#tcp, { port, host: address });
      try {
        await once(this.#udp.bind((this.#tcp.address() as AddressInfo).port, address), 'listening');
        break;
      } catch (error) {
        this.#tcp.close();
        // With port 0, the kernel picks a free TCP port that may be in use for UDP, so retry.
        if (port !== 0 || attempt === BIND_ATTEMPTS_MAX) throw error;
      }
    }
    this.#udp.on('error', (error) => this.#options.log.warn('socket error', { err: error.message }));
  }

  get port(): number {
    return this.#udp.address().port;
  }

  stop(): void {
    this.#isStopped = true;
    this.#udp.close();
    this.#tcp.close();
  }

  #serveConnection(socket: Socket): void {
    const reader = new FrameReader();
    socket.setTimeout(TCP_IDLE_MS, () => socket.destroy());
    socket.on('error', () => socket.destroy());
    socket.on('data', (data) => {
      for (const message of reader.push(data)) {
        void this.#answer(message, 'tcp', socket.remoteAddress).then(
          (reply) => reply !== undefined && socket.write(frame(reply)),
        );
      }
    });
  }

  /** Returns the encoded response, or undefined if the message is not a query. */
  async #answer(message: Uint8Array, transport: 'udp' | 'tcp', client = ''): Promise<Uint8Array | undefined> {
    const { log, resolve } = this.#options;
    let query: Packet;
    try {
      query = decode(Buffer.from(message));
      if (query.type !== 'query') return undefined;
      this.#options.onQuestion?.(transport, query.questions?.[0]?.type ?? 'other');
    } catch (error) {
      log.debug('failed to decode DNS query', { err: errorMessage(error) });
      return message.length < HEADER_BYTES ? undefined : formatError(message);
    }
    try {
      const packet = await resolve(query, message, transport, client);
      return packet instanceof Uint8Array ? packet : encodeAnswer(packet, query, transport);
    } catch (error) {
      logFailure(log, 'failed to answer query', error);
      return encodeAnswer(serverFailure(query), query, transport);
    }
  }
}

/** Serves the cluster's names from the caches, and all other names from the upstream servers. */
export class DnsServer extends DnsListener {
  constructor(options: DnsServerOptions) {
    const { view, upstream: given } = options;
    const upstream = 'ask' in given ? given : new Upstream({ servers: given, clock: realClock });
    const resolve = resolver({
      hosts: (query) => answerFromHosts((name) => upstream.hosts(name), query),
      cluster: (query) => respond(view, options.respond, query),
      forward: (...question) => upstream.ask(...question),
    });
    super({ ...options, resolve });
  }
}
