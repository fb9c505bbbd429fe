import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { dial, listen, type Logger, pipeBothWays, UsageError } from '@kubelab/component-base';
import { lookupOnce } from '@kubelab/component-base/lookup';

export interface BalancerOptions {
  readonly listen: readonly Address[];
  readonly backends: readonly Address[];
  readonly connectTimeoutMs: number;
  readonly log: Logger;
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

/**
 * Forwards TCP connections to the backends in round-robin order. TLS is passed through unchanged.
 *
 * LB-1: a client's connection is only refused after every backend has refused it. A backend that has refused
 * a connection is tried last until it responds again, so that a dead backend does not keep delaying
 * connections.
 */
export class Balancer {
  readonly #options: BalancerOptions;
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #failing = new Set<Address>();
  #turn = 0;
  #hasNoBackend = false;

  constructor(options: BalancerOptions) {
    this.#options = options;
  }

  async start(): Promise<void> {
    await Promise.all(this.#options.listen.map((address) => this.#listen(address)));
  }

  async stop(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }

  /** Returns the ports that the servers listen on. Useful when they were configured with `port: 0`. */
  get ports(): number[] {
    return this.#servers.map((server) => (server.address() as AddressInfo | null)?.port ?? 0);
  }

  #listen({ host, port }: Address): Promise<void> {
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => void this.#serve(client));
    this.#servers.push(server);
    return listen(server, { port, host });
  }

  async #serve(client: Socket): Promise<void> {
    this.#track(client);
    for (const backend of this.#order()) {
      const upstream = await this.#dial(backend);
      if (upstream === undefined) {
        this.#failing.add(backend);
        continue;
      }
      if (this.#hasNoBackend) this.#options.log.info('a backend is reachable again');
      this.#hasNoBackend = false;
      this.#failing.delete(backend);
      this.#track(upstream);
      pipeBothWays(client, upstream);
      return;
    }

    // Warn once for each outage, because every client keeps retrying.
    if (!this.#hasNoBackend) this.#options.log.warn('no backend is reachable');
    this.#hasNoBackend = true;
    client.destroy();
  }

  #order(): Address[] {
    const { backends } = this.#options;
    const first = this.#turn++ % backends.length;
    const rotated = [...backends.slice(first), ...backends.slice(0, first)];
    return rotated.toSorted((a, b) => Number(this.#failing.has(a)) - Number(this.#failing.has(b)));
  }

  #dial({ host, port }: Address): Promise<Socket | undefined> {
    const timeout = this.#options.connectTimeoutMs;
    // A slow DNS lookup for a stopped backend must not delay connections to the others.
    return dial({ host, port, timeout, noDelay: true, lookup: lookupOnce });
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.once('close', () => this.#sockets.delete(socket));
  }
}

/** Parses `host:port`, also `[::1]:6443`. Returns undefined for anything else. */
export function parseAddress(text: string): Address | undefined {
  const match = /^(?:\[([^\]]+)\]|([^:]+)):(\d{1,5})$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  return host === undefined || port > 65_535 ? undefined : { host, port };
}

/** Parses a flag value like `parseAddress`, but throws a UsageError if the address is invalid. */
export function requireAddress(text: string): Address {
  const address = parseAddress(text);
  if (address === undefined) throw new UsageError(`invalid address "${text}": expected host:port`);
  return address;
}
