/**
 * Opens the ports that a Corefile names: those of its zones, and those of the plugins `health`, `ready` and
 * `prometheus`.
 */
import { networkInterfaces } from 'node:os';
import {
  errorMessage,
  listen,
  type Logger,
  type Metrics,
  METRICS_CONTENT_TYPE,
} from '@kubelab/component-base';
import { http, sendText } from '@kubelab/component-base/http';
import type { Resolve } from '../core/query.ts';
import type { ServerBlock } from '../core/server-blocks.ts';
import { DnsListener } from '../server.ts';

export interface ListenerDeps {
  readonly log: Logger;
  readonly metrics: Metrics;
  readonly isReady: () => boolean;
  readonly resolve: Resolve;
}

type Close = () => void;
type Page = readonly [code: number, body: string, type?: string];
type GetPage = () => Page | Promise<Page>;

export class Listeners {
  readonly #deps: ListenerDeps;
  readonly #open = new Map<string, Close>();

  constructor(deps: ListenerDeps) {
    this.#deps = deps;
  }

  /**
   * Opens the ports of these blocks, and then closes all others. A port that is already open loses no query.
   */
  async follow(blocks: readonly ServerBlock[]): Promise<void> {
    const wanted = new Map<string, () => Promise<Close>>();
    const { metrics } = this.#deps;
    const pages: readonly (readonly [plugin: string, address: string, path: string, page: GetPage])[] = [
      ['health', ':8080', '/health', () => [200, 'OK']],
      ['ready', ':8181', '/ready', () => (this.#deps.isReady() ? [200, 'OK'] : [503, 'kubernetes'])],
      [
        'prometheus',
        'localhost:9153',
        '/metrics',
        async () => [200, await metrics.text(), METRICS_CONTENT_TYPE],
      ],
    ];
    for (const { zones, plugins } of blocks) {
      for (const { port } of zones) wanted.set(`dns ${port}`, () => this.#serveDns(port));
      for (const [plugin, usual, path, page] of pages) {
        const [name, address = usual] = plugins.get(plugin)?.[0]?.words ?? [];
        if (name !== undefined) wanted.set(`${name} ${address}`, () => servePage(address, path, page));
      }
    }
    for (const [key, open] of wanted) if (!this.#open.has(key)) this.#open.set(key, await open());
    for (const [key, close] of this.#open) if (!wanted.has(key) && this.#open.delete(key)) close();
  }

  async #serveDns(port: number): Promise<Close> {
    const hasIpv6 = Object.values(networkInterfaces()).some((list) =>
      list?.some(({ family }) => family === 'IPv6'),
    );
    const listener = new DnsListener({ ...this.#deps, address: hasIpv6 ? '::' : '0.0.0.0', port });
    await listener.start();
    return () => listener.stop();
  }
}

async function servePage(address: string, path: string, page: GetPage): Promise<Close> {
  const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  if (port === undefined) throw new Error(`address ${address}: missing port in address`);
  const server = http.createServer(({ url = '' }, response) => {
    if (url.split('?')[0] !== path) return sendText(response, 404, '404 page not found\n');
    Promise.resolve(page()).then(
      ([code, body, type]) => sendText(response, code, body, type),
      (error: unknown) => sendText(response, 500, `${errorMessage(error)}\n`),
    );
  });
  await listen(server, { port: Number(port), host: host || undefined });
  return () => server.close().closeAllConnections();
}
