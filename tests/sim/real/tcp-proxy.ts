import { connect, createServer, type Server, type Socket } from 'node:net';
import { realClock } from '@kubelab/component-base';

/**
 * The state of a connection. With `blackhole`, bytes are held back until the state changes, as on a network
 * where TCP keeps retransmitting. With `drop`, connections are closed and new ones are refused.
 */
export type LinkState =
  { readonly type: 'pass' | 'blackhole' | 'drop' } | { readonly type: 'delay'; readonly delayMs: number };

/** The direction of traffic: `there` is from client to server, and `back` is from server to client. */
export type Way = 'there' | 'back';

export interface TcpProxyOptions {
  /** The URL to which connections are forwarded: `http://127.0.0.1:2380`. */
  readonly target: string;
  /** Returns the name of the process that opened a connection from this port. */
  readonly nameOf: (port: number) => Promise<string>;
  readonly linkStateOf: (client: string, way: Way) => LinkState;
}

/**
 * Forwards TCP connections to one target, and simulates the network conditions that `linkStateOf` returns.
 */
export class TcpProxy {
  readonly #options: TcpProxyOptions;
  readonly #server: Server;
  readonly #pairs = new Set<Pair>();

  private constructor(options: TcpProxyOptions) {
    this.#options = options;
    this.#server = createServer({ allowHalfOpen: true }, (socket) => void this.#accept(socket));
  }

  static async listen(options: TcpProxyOptions): Promise<TcpProxy> {
    const proxy = new TcpProxy(options);
    await new Promise<void>((resolve) => void proxy.#server.listen(0, '127.0.0.1', resolve));
    return proxy;
  }

  /** The target's URL with the proxy's port. */
  get url(): string {
    const address = this.#server.address();
    const url = new URL(this.#options.target);
    if (address !== null && typeof address !== 'string') url.port = String(address.port);
    return url.origin;
  }

  /** Called when the conditions have changed. */
  update(): void {
    for (const pair of this.#pairs) pair.update();
  }

  close(): void {
    this.#server.close();
    for (const pair of this.#pairs) pair.end();
  }

  async #accept(socket: Socket): Promise<void> {
    socket.on('error', () => socket.destroy());
    socket.pause();
    const { target, nameOf, linkStateOf } = this.#options;
    const client = await nameOf(socket.remotePort ?? 0);
    const { hostname, port } = new URL(target);
    const far = connect({ host: hostname, port: Number(port), allowHalfOpen: true });
    const pair = new Pair(socket, far, (way) => linkStateOf(client, way));
    this.#pairs.add(pair);
    far.once('close', () => this.#pairs.delete(pair));
    pair.update();
  }
}

/** One connection: two sockets and two directions. */
class Pair {
  readonly #near: Socket;
  readonly #far: Socket;
  readonly #linkStateOf: (way: Way) => LinkState;

  constructor(near: Socket, far: Socket, linkStateOf: (way: Way) => LinkState) {
    this.#near = near;
    this.#far = far;
    this.#linkStateOf = linkStateOf;
    for (const socket of [near, far]) {
      socket.setNoDelay(true);
      socket.on('error', () => this.end());
      socket.on('close', () => this.end());
    }
    this.#forward('there', near, far);
    this.#forward('back', far, near);
  }

  update(): void {
    const linkStates = [this.#linkStateOf('there'), this.#linkStateOf('back')];
    if (linkStates.some(({ type }) => type === 'drop')) return this.end();
    for (const [i, socket] of [this.#near, this.#far].entries()) {
      if (linkStates[i]?.type === 'blackhole') socket.pause();
      else socket.resume();
    }
  }

  end(): void {
    this.#near.destroy();
    this.#far.destroy();
  }

  #forward(way: Way, from: Socket, to: Socket): void {
    const write = (bytes: Buffer): void => {
      // Apply backpressure, so that a slow reader slows down the writer as it would without the proxy.
      if (!to.writable || to.write(bytes)) return;
      from.pause();
      to.once('drain', () => this.update());
    };
    const line = new Line(() => this.#linkStateOf(way));
    from.on('data', (bytes: Buffer) => line.add(() => write(bytes)));
    from.on('end', () => line.add(() => to.end()));
  }
}

/**
 * A queue for the data in transit in one direction of a connection. The data stays in order even if the delay
 * changes.
 */
class Line {
  readonly #linkState: () => LinkState;
  readonly #waiting: { readonly dueMs: number; readonly fn: () => void }[] = [];

  constructor(linkState: () => LinkState) {
    this.#linkState = linkState;
  }

  add(fn: () => void): void {
    const linkState = this.#linkState();
    const delayMs = linkState.type === 'delay' ? linkState.delayMs : 0;
    this.#waiting.push({ dueMs: realClock.monotonic() + delayMs, fn });
    if (this.#waiting.length === 1) this.#pump();
  }

  #pump(): void {
    for (let [first] = this.#waiting; first !== undefined; [first] = this.#waiting) {
      const restMs = first.dueMs - realClock.monotonic();
      if (restMs > 0) {
        realClock.setTimer(restMs, () => this.#pump());
        return;
      }
      this.#waiting.shift();
      first.fn();
    }
  }
}
