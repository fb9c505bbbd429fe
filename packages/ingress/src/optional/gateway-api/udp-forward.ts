import { createSocket, type RemoteInfo, type Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { isIPv6 } from 'node:net';
import { harmless } from '@kubelab/component-base/errors';
import type { Target } from '../../core/routes.ts';

/** A UDP client's session expires after this idle time. */
const UDP_IDLE_MS = 60_000;
const UDP_CLIENTS_MAX = 10_000;

interface UdpClient {
  readonly socket: UdpSocket;
  readonly target: Target;
  usedAtMs: number;
}

/** A UDP port of a Gateway. Each client stays with one backend for as long as it keeps sending. */
export class UdpForwarder {
  readonly #socket: UdpSocket;
  readonly #clients = new Map<string, UdpClient>();
  readonly #pick: () => Target | undefined;
  readonly #sweep: NodeJS.Timeout;

  constructor(address: string, pick: () => Target | undefined) {
    this.#pick = pick;
    this.#socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
    this.#socket.on('message', (data, from) => this.#pass(data, from));
    this.#sweep = setInterval(() => this.#forgetIdle(), UDP_IDLE_MS / 2).unref();
  }

  async listen(port: number, address: string): Promise<void> {
    await once(this.#socket.bind(port, address), 'listening');
    this.#socket.on('error', harmless('UDP allows dropping a reply that cannot be sent'));
  }

  async close(): Promise<void> {
    clearInterval(this.#sweep);
    this.#socket.close();
    for (const { socket } of this.#clients.values()) socket.close();
  }

  #pass(data: Buffer, from: RemoteInfo): void {
    const key = `${from.address} ${from.port}`;
    const client = this.#clients.get(key) ?? this.#connect(key, from);
    if (client === undefined) return;
    client.usedAtMs = performance.now();
    client.socket.send(data, client.target.port, client.target.host);
  }

  #connect(key: string, { address, port }: RemoteInfo): UdpClient | undefined {
    const target = this.#pick();
    if (target === undefined || this.#clients.size >= UDP_CLIENTS_MAX) return undefined;
    const client = {
      socket: createSocket(isIPv6(target.host) ? 'udp6' : 'udp4'),
      target,
      usedAtMs: performance.now(),
    };
    if (target.localAddress !== undefined) client.socket.bind(0, target.localAddress);
    client.socket.on('message', (answer) => {
      client.usedAtMs = performance.now();
      this.#socket.send(answer, port, address);
    });
    client.socket.on('error', () => this.#forget(key));
    this.#clients.set(key, client);
    return client;
  }

  #forgetIdle(): void {
    const now = performance.now();
    for (const [key, { usedAtMs }] of this.#clients) if (now - usedAtMs > UDP_IDLE_MS) this.#forget(key);
  }

  #forget(key: string): void {
    const client = this.#clients.get(key);
    if (this.#clients.delete(key)) client?.socket.close();
  }
}
