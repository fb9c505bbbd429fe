import type { Run, World } from './world.ts';

/** Delivers messages in order, like one direction of a TCP connection. A partition delays them. */
export class Pipe {
  readonly #network: Network;
  readonly #from: Run;
  readonly #to: Run;
  readonly #topic: string | undefined;
  #messages: (() => void)[] = [];

  /** A pipe with a `topic` can be delayed on its own, with `Network.block(topic, receiver)`. */
  constructor(network: Network, from: Run, to: Run, topic?: string) {
    this.#network = network;
    this.#from = from;
    this.#to = to;
    this.#topic = topic;
  }

  send(onArrival: () => void): void {
    if (this.#from.isAlive) this.sendFromKernel(onArrival);
  }

  /** Sends even if the process has exited, as the kernel does when it resets a connection. */
  sendFromKernel(onArrival: () => void): void {
    if (this.#messages.push(onArrival) === 1)
      this.#to.clock.setTimer(this.#network.latencyMs(), this.#deliver);
  }

  readonly #deliver = (): void => {
    const blockedMs = Math.max(
      this.#network.blockedMs(this.#from.node, this.#to.node),
      this.#topic === undefined ? 0 : this.#network.blockedMs(this.#topic, this.#to.node),
    );
    if (blockedMs > 0)
      return void this.#to.clock.setTimer(blockedMs + this.#network.latencyMs(), this.#deliver);
    const messages = this.#messages;
    this.#messages = [];
    for (const onArrival of messages) onArrival();
  };
}

/** The latency and the partitions between machines. */
export class Network {
  readonly #world: World;
  readonly #latencyMs: number;
  /** For each receiver, the times until which its senders and topics are blocked. */
  readonly #blocked = new Map<string, Map<string, number>>();

  constructor(world: World) {
    this.#world = world;
    this.#latencyMs = world.pick([0.5, 2, 5]);
  }

  latencyMs(): number {
    return this.#world.between(0.1, this.#latencyMs);
  }

  block(from: string, to: string, forMs: number): void {
    const untilMs = this.#world.nowMs + Math.max(forMs, this.blockedMs(from, to));
    this.#blocked.set(to, (this.#blocked.get(to) ?? new Map<string, number>()).set(from, untilMs));
  }

  blockedMs(from: string, to: string): number {
    return (this.#blocked.get(to)?.get(from) ?? 0) - this.#world.nowMs;
  }
}
