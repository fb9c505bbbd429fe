import { CLUSTER_VERSION, ETCD_VERSION } from '../services/maintenance.ts';
import type { Member } from '../shell/member.ts';
import { type AccessOptions, withAccess } from './access.ts';
import { gateway } from './gateway/gateway.ts';
import { checkHandlers, HealthCounts, healthHandler, probed } from './health.ts';
import { logViewHandler } from './log-view.ts';
import { type HttpHandler, onlyGet, plainText } from './message.ts';
import { metricsHandler } from './metrics/handler.ts';
import { collectCalls, collectHealth, collectServer } from './metrics/server-families.ts';
import { collectStore } from './metrics/store-families.ts';
import type { RpcTable } from './rpc-table.ts';

export interface SiteOptions extends AccessOptions {
  /** `--enable-grpc-gateway` */
  readonly hasGateway: boolean;
  /** Size limit of a request to the JSON gateway. */
  readonly requestBytesMax: number;
}

/** The HTTP handlers of a member. */
export interface Site {
  /** Served at the client URLs: health, metrics, version, the JSON gateway. */
  readonly clients: HttpHandler;
  /** Served at `--listen-metrics-urls`: health and metrics. */
  readonly metrics: HttpHandler;
}

export function makeSite(member: Member, rpcs: RpcTable, options: SiteOptions): Site {
  const counts = new HealthCounts();
  const target = probed(member);
  member.metrics.onScrape((scrape) => {
    collectServer(scrape, member);
    collectHealth(scrape, counts);
    collectCalls(scrape, rpcs);
    collectStore(scrape, member, rpcs);
  });
  const probes: readonly (readonly [string, HttpHandler])[] = [
    ['/health', healthHandler(target, counts)],
    ...checkHandlers(target, counts),
    ['/metrics', metricsHandler(member.metrics)],
  ];
  const json = options.hasGateway ? gateway(rpcs, options) : undefined;
  const clients = new Map([
    ...probes,
    ['/version', versionHandler] as const,
    ['/debug/raft', logViewHandler(member)] as const,
  ]);
  return {
    clients: withAccess(options, (request) => {
      if (json !== undefined && /^\/v3(beta)?\//.test(request.path)) return json(request);
      return (clients.get(request.path) ?? notFound)(request);
    }),
    metrics: withAccess(options, (request) => (new Map(probes).get(request.path) ?? notFound)(request)),
  };
}

const notFound: HttpHandler = () => plainText(404, '404 page not found');

const versionHandler = onlyGet(() => ({
  status: 200,
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify({ etcdserver: ETCD_VERSION, etcdcluster: CLUSTER_VERSION }),
}));
