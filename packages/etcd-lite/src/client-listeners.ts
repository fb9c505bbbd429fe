import { GrpcServer, hostPort } from '@kubelab/rpc';
import type { EtcdFlags } from './flags/check.ts';
import { clientServerOptionsOf, siteOptionsOf } from './flags/derived.ts';
import type { RpcTable } from './http/rpc-table.ts';
import { requestListener } from './http/serve.ts';
import { makeSite } from './http/site.ts';
import type { Member } from './shell/member.ts';
import type { ListenerSecurity } from './tls/listener-security.ts';

/**
 * Creates the client listeners. gRPC and HTTP share ports and handlers, unless the flags specify separate
 * ports for HTTP or metrics.
 */
export function clientListeners(
  member: Member,
  rpcs: RpcTable,
  flags: EtcdFlags,
  security: ListenerSecurity,
) {
  const { log } = member.options;
  const servers: GrpcServer[] = [];

  /** Resolves when all ports are open. */
  async function open(): Promise<void> {
    const site = makeSite(member, rpcs, siteOptionsOf(flags));
    const httpUrls = flags['listen-client-http-urls'] ?? [];
    const onHttp = requestListener(site.clients, log);
    const onRejected = (address: string, err: string) =>
      log.warn('rejected connection on client endpoint', { 'remote-addr': address, err });
    const server = new GrpcServer({
      onRejected,
      ...clientServerOptionsOf(flags),
      ...(httpUrls.length === 0 && { onHttp }),
    });
    rpcs.serveBy(server);
    server.acceptBatches();
    await listen(server, flags['listen-client-urls']);
    if (httpUrls.length > 0) await listen(new GrpcServer({ onHttp, onRejected }), httpUrls);
    const metricsUrls = flags['listen-metrics-urls'] ?? [];
    if (metricsUrls.length === 0) return;
    await listen(new GrpcServer({ onHttp: requestListener(site.metrics, log) }), metricsUrls);
  }

  /** Gives active calls `graceMs` to finish, then cancels them. */
  async function close(graceMs: number): Promise<void> {
    await Promise.all(servers.map((server) => server.stop(graceMs)));
  }

  async function listen(server: GrpcServer, urls: readonly string[]): Promise<void> {
    servers.push(server);
    for (const url of urls) await server.listen(hostPort(url), security.at(url));
  }

  return { open, close };
}
