import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { decode } from 'dns-packet';
import {
  counter,
  errorMessage,
  listen,
  logFailure,
  type Logger,
  type Metrics,
} from '@kubelab/component-base';
import { encodeReply, formatError, OPCODE } from './core/fit.ts';
import { readName } from './core/names.ts';
import { failure, NOTIMP, type Query, type Resolve, SERVFAIL } from './core/query.ts';
import { HEADER_BYTES } from './core/records.ts';
import { FrameReader, frame } from './frames.ts';

const PANICS = counter('coredns_panics_total', 'Queries that failed because of a bug in the DNS server.');

export interface ListenOptions {
  /**
   * On a host with several addresses, do not use a wildcard, because its replies may come from another
   * address than the queried one.
   */
  readonly address: string;
  readonly port: number;
  readonly log: Logger;
  readonly metrics?: Metrics;
  readonly resolve: Resolve;
}

const BIND_ATTEMPTS_MAX = 10;
const TCP_IDLE_MS = 10_000;
const TCP_CONNECTIONS_MAX = 256;

/** Receives DNS queries over UDP and TCP, and sends the answers of `resolve`. */
export class DnsListener {
  readonly #options: ListenOptions;
  readonly #udp: UdpSocket;
  readonly #tcp: Server;
  #isStopped = false;

  constructor(options: ListenOptions) {
    this.#options = options;
    options.metrics?.add(PANICS, {}, 0);
    this.#udp = createSocket(
      options.address.includes(':') ? 'udp6' : 'udp4',
      (message, { address, port }) => {
        void this.#answer(message, 'udp', { address, port }).then(
          (reply) =>
            reply !== undefined && port !== 0 && !this.#isStopped && this.#udp.send(reply, port, address),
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
    const client = { address: socket.remoteAddress ?? '', port: socket.remotePort ?? 0 };
    const reader = new FrameReader();
    socket.setTimeout(TCP_IDLE_MS, () => socket.destroy());
    socket.on('error', () => socket.destroy());
    socket.on('data', (data: Buffer) => {
      for (const message of reader.push(data)) {
        void this.#answer(message, 'tcp', client).then(
          (reply) => reply !== undefined && socket.write(frame(reply)),
        );
      }
    });
  }

  /** Returns the encoded response, or undefined if the message is not a query. */
  async #answer(
    message: Uint8Array,
    transport: 'udp' | 'tcp',
    from: Query['client'],
  ): Promise<Uint8Array | undefined> {
    const { log, resolve, metrics, port } = this.#options;
    const client = { address: from.address.replace(/^::ffff:/, ''), port: from.port };
    let query: Query;
    try {
      const packet = decode(Buffer.from(message));
      if (packet.type !== 'query') return undefined;
      const [question] = packet.questions ?? [];
      if (question !== undefined) question.name = readName(Buffer.from(message), HEADER_BYTES).name;
      const { name = '.', type = '' } = question ?? {};
      query = { packet, bytes: message.length, name, type, transport, client, port, depth: 0 };
      if (((packet.flags ?? 0) & OPCODE) !== 0) return encodeReply(query, failure(NOTIMP));
      if (packet.questions?.length !== 1) return formatError(message);
    } catch (error) {
      log.debug('failed to decode DNS query', { err: errorMessage(error) });
      return message.length < HEADER_BYTES ? undefined : formatError(message);
    }
    try {
      return encodeReply(query, await resolve(query));
    } catch (error) {
      logFailure(log, 'failed to answer query', error);
      metrics?.add(PANICS, {});
      return encodeReply({ ...query, packet: { ...query.packet, additionals: [] } }, failure(SERVFAIL));
    }
  }
}
