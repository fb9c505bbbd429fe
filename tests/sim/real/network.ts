import { type LinkState, TcpProxy } from './tcp-proxy.ts';
import { holderOf } from './who-connects.ts';

/** The name used for all processes that are not etcd members. */
export const CLIENTS = 'clients';
const PASS: LinkState = { type: 'pass' };

/**
 * Sends all traffic of members and clients through proxies. Network conditions are set for each direction
 * between two processes, regardless of which side opened the connection.
 */
export class ProxiedNetwork {
  readonly #proxies: TcpProxy[] = [];
  readonly #linkStates = new Map<string, LinkState>();
  readonly #pids: () => ReadonlyMap<string, number>;

  /** `pids` returns the running processes by name. */
  constructor(pids: () => ReadonlyMap<string, number>) {
    this.#pids = pids;
  }

  /**
   * Starts a proxy for `target`, the client or peer URL of the member `name`, and returns the proxy's URL.
   */
  async front(target: string, name: string, side: 'client' | 'peer'): Promise<string> {
    const proxy = await TcpProxy.listen({
      target,
      nameOf: (port) => (side === 'client' ? Promise.resolve(CLIENTS) : this.#nameOf(port)),
      linkStateOf: (client, way) =>
        way === 'there' ? this.#linkState(client, name) : this.#linkState(name, client),
    });
    this.#proxies.push(proxy);
    return proxy.url;
  }

  /** Sets the conditions for traffic from `from` to `to`. */
  set(from: string, to: string, linkState: LinkState): void {
    this.#linkStates.set(`${from}>${to}`, linkState);
    this.#update();
  }

  setBoth(a: string, b: string, linkState: LinkState): void {
    this.set(a, b, linkState);
    this.set(b, a, linkState);
  }

  heal(): void {
    this.#linkStates.clear();
    this.#update();
  }

  close(): void {
    for (const proxy of this.#proxies) proxy.close();
  }

  #linkState(from: string, to: string): LinkState {
    return this.#linkStates.get(`${from}>${to}`) ?? PASS;
  }

  #update(): void {
    for (const proxy of this.#proxies) proxy.update();
  }

  async #nameOf(port: number): Promise<string> {
    const pids = this.#pids();
    const pid = await holderOf(port, [...pids.values()]);
    return [...pids].find((each) => each[1] === pid)?.[0] ?? 'nobody';
  }
}
