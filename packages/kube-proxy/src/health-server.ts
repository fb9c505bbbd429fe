import type { Server } from 'node:http';
import { errorMessage, type Logger } from '@kubelab/component-base';
import { http } from '@kubelab/component-base/http';
import type { HealthCheck } from '@kubelab/api/service-ports';

/**
 * Responds to load balancer health checks on the health-check node ports: 200 if the node has an endpoint of
 * the Service, otherwise 503.
 */
export class HealthServer {
  readonly #log: Logger;
  readonly #isHealthy: () => boolean;
  readonly #servers = new Map<number, Server>();
  #checks = new Map<number, HealthCheck>();

  constructor(options: { readonly log: Logger; isHealthy(): boolean }) {
    this.#log = options.log;
    this.#isHealthy = () => options.isHealthy();
  }

  follow(checks: readonly HealthCheck[]): void {
    this.#checks = new Map(checks.map((check) => [check.port, check]));
    for (const [port, server] of this.#servers) {
      if (this.#checks.has(port)) continue;
      this.#servers.delete(port);
      server.close();
    }
    for (const port of this.#checks.keys()) if (!this.#servers.has(port)) this.#open(port);
  }

  close(): void {
    this.follow([]);
  }

  #open(port: number): void {
    const server = http.createServer((_, response) => {
      const check = this.#checks.get(port);
      const isHealthy = this.#isHealthy();
      const localEndpoints = check?.localEndpoints ?? 0;
      response.writeHead(localEndpoints > 0 && isHealthy ? 200 : 503, {
        'content-type': 'application/json',
        'x-content-type-options': 'nosniff',
        'x-load-balancing-endpoint-weight': String(localEndpoints),
      });
      const service = { namespace: check?.namespace, name: check?.name };
      response.end(JSON.stringify({ service, localEndpoints, serviceProxyHealthy: isHealthy }));
    });
    this.#servers.set(port, server);
    server.once('error', (error) => {
      this.#servers.delete(port);
      this.#log.warn('failed to listen on health-check node port', { port, err: errorMessage(error) });
    });
    server.listen(port);
  }
}
