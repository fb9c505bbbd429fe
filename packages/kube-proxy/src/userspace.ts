import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { createServer, type Server, type Socket } from 'node:net';
import { type Clock, dial, errorMessage, type Logger, pipeBothWays } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { IpFamily } from '@kubelab/component-base/ip';
import type { Relay, Relays } from './core/relays.ts';
import { isWithin, type Target } from '@kubelab/api/service-ports';
import { runTool } from './tools.ts';

/**
 * The `ip` arguments for Service addresses on the loopback interface. IPv4 addresses get a label, so that
 * after a restart the proxy can recognize the addresses that it added and leave the others alone.
 */
const PLACES = {
  IPv4: { add: ['dev', 'lo', 'label', 'lo:kube'], all: ['dev', 'lo', 'label', 'lo:kube'], bits: 32 },
  IPv6: { add: ['dev', 'lo', 'nodad'], all: ['dev', 'lo', 'scope', 'global'], bits: 128 },
} as const;
const CONNECT_MS = 3000;
/** The state of a UDP client is dropped after this time without datagrams. */
const UDP_IDLE_MS = 60_000;
const CLIENTS_MAX = 4096;

interface Listener {
  relay: Relay;
  close(): void;
}

/** Forwards connections and datagrams in this process, for kernels without packet filters. */
export class UserspaceProxy {
  readonly #listeners = new Map<string, Listener>();
  readonly #clock: Clock;
  readonly #family: IpFamily;
  readonly #log: Logger;
  /**
   * Session affinity: the endpoint that each client is pinned to, and when that affinity expires. Example
   * key: `tcp 10.96.0.1:443 192.0.2.7`.
   */
  readonly #stays = new Map<string, { readonly target: Target; readonly untilMs: number }>();
  #turn = 0;

  constructor(deps: { readonly clock: Clock; readonly log: Logger; readonly family?: IpFamily | undefined }) {
    this.#family = deps.family ?? 'IPv4';
    this.#clock = deps.clock;
    this.#log = deps.log;
  }

  async apply(before: Relays | undefined, after: Relays): Promise<void> {
    const place = PLACES[this.#family];
    const words = [this.#family === 'IPv4' ? '-4' : '-6', 'address'];
    if (before === undefined) {
      await runTool('ip', [...words, 'flush', ...place.all]).catch(
        harmless('it fails if there is nothing to flush, and a stale address has no listener'),
      );
    }
    for (const address of after.addresses)
      if (before?.addresses.has(address) !== true)
        await runTool('ip', [...words, 'replace', `${address}/${place.bits}`, ...place.add]);
    for (const [id, listener] of this.#listeners) {
      if (after.relays.has(id)) continue;
      this.#listeners.delete(id);
      listener.close();
    }
    for (const [id, relay] of after.relays) {
      const known = this.#listeners.get(id);
      if (known !== undefined) known.relay = relay;
      else this.#listeners.set(id, relay.protocol === 'tcp' ? this.#openTcp(relay) : this.#openUdp(relay));
    }
    for (const address of before?.addresses ?? [])
      if (!after.addresses.has(address))
        await runTool('ip', [...words, 'delete', `${address}/${place.bits}`, 'dev', 'lo']);
  }

  /** Stops accepting connections. Open connections continue until they close. */
  stop(): void {
    for (const listener of this.#listeners.values()) listener.close();
    this.#listeners.clear();
  }

  /** Returns the endpoints in the order in which to try them for this client. */
  #order({ id, targets, affinitySeconds }: Relay, client: string): readonly Target[] {
    if (targets.length === 0) return [];
    const now = this.#clock.monotonic();
    const start = this.#turn++ % targets.length;
    const order = [...targets.slice(start), ...targets.slice(0, start)];
    if (affinitySeconds === undefined) return order;
    const key = `${id} ${client}`;
    const stay = this.#stays.get(key);
    const isKnown = ({ address, port }: Target) =>
      address === stay?.target.address && port === stay.target.port;
    const first = stay !== undefined && stay.untilMs > now ? order.find(isKnown) : undefined;
    const target = first ?? order[0];
    if (target !== undefined) {
      // Delete and re-add the entry to keep the map in least-recently-used order.
      this.#stays.delete(key);
      this.#stays.set(key, { target, untilMs: now + affinitySeconds * 1000 });
      if (this.#stays.size > CLIENTS_MAX) this.#stays.delete(this.#stays.keys().next().value ?? '');
    }
    return first === undefined ? order : [first, ...order.filter((each) => each !== first)];
  }

  #openTcp(relay: Relay): Listener {
    const server: Server = createServer({ allowHalfOpen: true }, (client) => {
      client.on('error', () => client.destroy());
      const from = client.remoteAddress?.replace(/^::ffff:/, '') ?? '';
      if (!isAllowed(listener.relay, from)) client.destroy();
      else void this.#relay(client, this.#order(listener.relay, from));
    });
    const listener: Listener = { relay, close: () => server.close() };
    server.once('error', (error) => this.#failed(relay, error));
    server.listen({ host: relay.address, port: relay.port, ipv6Only: this.#family === 'IPv6' });
    return listener;
  }

  async #relay(client: Socket, targets: readonly Target[]): Promise<void> {
    for (const { address, port } of targets) {
      const backend = await dial({ host: address, port, timeout: CONNECT_MS });
      if (backend !== undefined) return pipeBothWays(client, backend);
    }
    client.resetAndDestroy();
  }

  #openUdp(relay: Relay): Listener {
    const type = this.#family === 'IPv4' ? 'udp4' : 'udp6';
    const server = createSocket({ type, ipv6Only: this.#family === 'IPv6' });
    const clients = new Map<
      string,
      { readonly socket: UdpSocket; readonly target: Target; seenMs: number }
    >();
    const forget = (key: string) => {
      clients.get(key)?.socket.close();
      clients.delete(key);
    };
    const sweep = setInterval(() => {
      const oldestMs = this.#clock.monotonic() - UDP_IDLE_MS;
      for (const [key, { seenMs }] of clients) if (seenMs < oldestMs) forget(key);
    }, UDP_IDLE_MS);
    sweep.unref();
    const listener: Listener = {
      relay,
      close: () => {
        clearInterval(sweep);
        for (const key of clients.keys()) forget(key);
        server.close();
      },
    };
    server.on('message', (data, { address, port }) => {
      const [target] = this.#order(listener.relay, address);
      if (target === undefined || !isAllowed(listener.relay, address)) return;
      const key = `${address}:${port}`;
      const last = clients.get(key)?.target;
      const isLast = (each: Target) => each.address === last?.address && each.port === last.port;
      if (!listener.relay.targets.some(isLast)) forget(key); // PROXY-5
      let client = clients.get(key);
      if (client === undefined) {
        if (clients.size >= CLIENTS_MAX) forget(clients.keys().next().value ?? '');
        const socket = createSocket(type);
        socket.on('message', (answer) => server.send(answer, port, address));
        // The endpoint refused a datagram, so the next one is sent to another endpoint.
        socket.on('error', () => forget(key));
        socket.connect(target.port, target.address);
        client = { socket, target, seenMs: 0 };
        clients.set(key, client);
        socket.once('connect', () => socket.send(data));
      } else client.socket.send(data);
      client.seenMs = this.#clock.monotonic();
    });
    server.once('error', (error) => this.#failed(relay, error));
    server.bind(relay.port, relay.address);
    return listener;
  }

  #failed({ id }: Relay, error: Error): void {
    this.#listeners.delete(id);
    this.#log.warn('failed to listen on Service port', { port: id, err: errorMessage(error) });
  }
}

function isAllowed({ sourceRanges }: Relay, address: string): boolean {
  return sourceRanges === undefined || isWithin(sourceRanges, address);
}
