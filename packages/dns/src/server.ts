import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { decode, encode, type Packet, RECURSION_DESIRED } from 'dns-packet';
import { errorMessage, listen, logFailure, type Logger, realClock } from '@kubelab/component-base';
import { encodeAnswer } from './core/fit.ts';
import { answerFromHosts, formatError, type RespondOptions, respond, serverFailure } from './core/respond.ts';
import type { ClusterView } from './core/zone.ts';
import { FrameReader, frame } from './frames.ts';
import { Upstream } from './upstream.ts';

export interface DnsServerOptions {
  /** Must be a specific address, because a wildcard socket may reply from a different address than the one that was queried. */
  readonly address: string;
  readonly port: number;
  readonly view: ClusterView;
  readonly respond: RespondOptions;
  /** Where to forward queries for names outside the cluster: either an `Upstream` resolver or a list of DNS server addresses. */
  readonly upstream: Upstream | readonly string[];
  readonly log: Logger;
  /** Called for each query with its record type, such as `A` or `SRV`. */
  onQuestion?(transport: 'udp' | 'tcp', type: string): void;
}

/** The maximum number of aliases that are followed for one query, as in CoreDNS. */
const ALIASES_MAX = 10;
const BIND_ATTEMPTS_MAX = 10;
const HEADER_BYTES = 12;
const TCP_IDLE_MS = 10_000;
const TCP_CONNECTIONS_MAX = 256;

/** Serves DNS over UDP and TCP: the cluster's names from the caches, all other names from the upstream servers. */
export class DnsServer {
  readonly #options: DnsServerOptions;
  readonly #upstream: Upstream;
  readonly #udp: UdpSocket;
  readonly #tcp: Server;

  constructor(options: DnsServerOptions) {
    this.#options = options;
    const { upstream } = options;
    this.#upstream = 'ask' in upstream ? upstream : new Upstream({ servers: upstream, clock: realClock });
    this.#udp = createSocket(
      options.address.includes(':') ? 'udp6' : 'udp4',
      (message, { address, port }) => {
        void this.#answer(message, 'udp').then(
          (reply) => reply !== undefined && this.#udp.send(reply, port, address),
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
    this.#udp.close();
    this.#tcp.close();
  }

  #serveConnection(socket: Socket): void {
    const reader = new FrameReader();
    socket.setTimeout(TCP_IDLE_MS, () => socket.destroy());
    socket.on('error', () => socket.destroy());
    socket.on('data', (data) => {
      for (const message of reader.push(data)) {
        void this.#answer(message, 'tcp').then((reply) => reply !== undefined && socket.write(frame(reply)));
      }
    });
  }

  /** Returns the encoded response, or undefined if the message is not a query. */
  async #answer(message: Uint8Array, transport: 'udp' | 'tcp'): Promise<Uint8Array | undefined> {
    const { log } = this.#options;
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
      const packet = await this.#resolve(query, message, transport);
      return packet instanceof Uint8Array ? packet : encodeAnswer(packet, query, transport);
    } catch (error) {
      logFailure(log, 'failed to answer query', error);
      return encodeAnswer(serverFailure(query), query, transport);
    }
  }

  /** Returns the answer of this server, or the unchanged bytes of an upstream server's answer. */
  async #resolve(query: Packet, message: Uint8Array, transport: 'udp' | 'tcp'): Promise<Packet | Uint8Array> {
    const { view } = this.#options;
    const upstream = this.#upstream;
    const fromHosts = answerFromHosts((name) => upstream.hosts(name), query);
    if (fromHosts !== undefined) return fromHosts;
    const response = respond(view, this.#options.respond, query);
    if (response !== undefined) return this.#followAliases(query, response);
    return (await upstream.ask(query, message, transport)) ?? serverFailure(query);
  }

  /**
   * Follows an ExternalName's CNAME and adds the target's addresses, because stub resolvers do not follow CNAMEs. A CNAME that would form a
   * loop is omitted, so ExternalNames that refer to each other resolve to no addresses.
   */
  async #followAliases(query: Packet, packet: Packet): Promise<Packet> {
    const [question] = query.questions ?? [];
    if (question === undefined || (question.type !== 'A' && question.type !== 'AAAA')) return packet;
    const seen = new Set([question.name.toLowerCase()]);
    const aliases: NonNullable<Packet['answers']> = [];
    let answers = packet.answers ?? [];
    for (;;) {
      const [alias] = answers;
      if (alias?.type !== 'CNAME') return { ...packet, answers: [...aliases, ...answers] };
      const target = alias.data.toLowerCase().replace(/\.$/, '');
      if (seen.has(target) || aliases.length === ALIASES_MAX) return { ...packet, answers: aliases };
      seen.add(target);
      aliases.push(alias);
      const next: Packet = {
        type: 'query',
        id: query.id ?? 0,
        flags: RECURSION_DESIRED,
        questions: [{ type: question.type, name: alias.data, class: 'IN' }],
      };
      const response = respond(this.#options.view, this.#options.respond, next);
      if (response === undefined) {
        // Use the upstream answer as is: that server has already followed any further CNAMEs.
        const reply = await this.#upstream.ask(next, encode(next), 'udp');
        const found = reply === undefined ? [] : (decode(Buffer.from(reply)).answers ?? []);
        return { ...packet, answers: [...aliases, ...found] };
      }
      answers = response.answers ?? [];
    }
  }
}
