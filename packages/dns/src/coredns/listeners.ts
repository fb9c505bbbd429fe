/** Opens the ports that a Corefile names: those of its zones, and those of the plugins `health`, `ready` and `prometheus`. */
import { networkInterfaces } from 'node:os';
import {
  listen,
  type Logger,
  METRICS_CONTENT_TYPE,
  metricsText,
  processMetrics,
  Tally,
} from '@kubelab/component-base';
import { http, sendText } from '@kubelab/component-base/http';
import type { Resolve } from '../resolver.ts';
import { DnsListener } from '../server.ts';
import type { Zone } from './zones.ts';

export interface ListenerDeps {
  readonly log: Logger;
  readonly isReady: () => boolean;
  /** Returns the function that currently answers the queries to a port. */
  readonly resolverOf: (port: number) => Resolve;
}

type Close = () => void;
type Page = readonly [code: number, body: string, type?: string];

export class Listeners {
  readonly #deps: ListenerDeps;
  readonly #open = new Map<string, Close>();
  readonly #requests = new Tally(
    'coredns_dns_requests_total',
    'Counter of DNS requests made per protocol and type.',
  );

  constructor(deps: ListenerDeps) {
    this.#deps = deps;
  }

  /** Opens the ports of these zones, and then closes all others. A port that is already open loses no query. */
  async follow(zones: readonly Zone[]): Promise<void> {
    const wanted = new Map<string, () => Promise<Close>>();
    const metrics = () => metricsText([this.#requests.family, ...processMetrics()]);
    const pages: readonly (readonly [plugin: string, address: string, path: string, page: () => Page])[] = [
      ['health', ':8080', '/health', () => [200, 'OK']],
      ['ready', ':8181', '/ready', () => (this.#deps.isReady() ? [200, 'OK'] : [503, 'kubernetes'])],
      ['prometheus', 'localhost:9153', '/metrics', () => [200, metrics(), METRICS_CONTENT_TYPE]],
    ];
    for (const { port, block } of zones) {
      wanted.set(`dns ${port}`, () => this.#serveDns(port));
      for (const [plugin, usual, path, page] of pages) {
        const [name, address = usual] = block.plugins.get(plugin)?.words ?? [];
        if (name !== undefined) wanted.set(`${name} ${address}`, () => servePage(address, path, page));
      }
    }
    for (const [key, open] of wanted) if (!this.#open.has(key)) this.#open.set(key, await open());
    for (const [key, close] of this.#open) if (!wanted.has(key) && this.#open.delete(key)) close();
  }

  async #serveDns(port: number): Promise<Close> {
    const { log, resolverOf } = this.#deps;
    const hasIpv6 = Object.values(networkInterfaces()).some((list) =>
      list?.some(({ family }) => family === 'IPv6'),
    );
    const listener = new DnsListener({
      address: hasIpv6 ? '::' : '0.0.0.0',
      port,
      log,
      resolve: (...query) => resolverOf(port)(...query),
      onQuestion: (proto, type) => this.#requests.add({ proto, type }),
    });
    await listener.start();
    return () => listener.stop();
  }
}

async function servePage(address: string, path: string, page: () => Page): Promise<Close> {
  const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  if (port === undefined) throw new Error(`address ${address}: missing port in address`);
  const server = http.createServer(({ url = '' }, response) => {
    const [code, body, type] = url.split('?')[0] === path ? page() : [404, '404 page not found\n'];
    sendText(response, code, body, type);
  });
  await listen(server, { port: Number(port), host: host || undefined });
  return () => server.close().closeAllConnections();
}
