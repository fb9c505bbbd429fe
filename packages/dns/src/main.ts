import {
  createClient,
  createInformerFactory,
  loadKubeconfig,
  serveSecurely,
  servingFlags,
} from '@kubelab/client';
import { type FlagSpecs, metricsText, runComponent, Tally } from '@kubelab/component-base';
import { DEFAULT_CLUSTER_DOMAIN, DEFAULT_SERVICE_CIDRS } from '@kubelab/component-base/default-networks';
import { splitList } from '@kubelab/component-base/ip';
import { DnsServer } from './server.ts';
import { followCorefile } from './follow-corefile.ts';
import { Upstream, upstreamServers } from './upstream.ts';
import { clusterView } from './view.ts';

const flags = {
  kubeconfig: { type: 'string', required: true, description: 'file with the identity to use' },
  master: { type: 'list', description: "URLs of the API servers, in place of the kubeconfig's" },
  'node-name': { type: 'string', description: 'name of this node, for the log' },
  'node-ip': { type: 'string', required: true, description: 'address to listen on; several with commas' },
  port: { type: 'number', default: 53, description: 'UDP and TCP port' },
  'cluster-domain': { type: 'string', default: DEFAULT_CLUSTER_DOMAIN, description: 'domain of the cluster' },
  'service-cluster-ip-range': {
    type: 'string',
    default: DEFAULT_SERVICE_CIDRS.IPv4,
    description: 'range of ClusterIPs',
  },
  upstream: { type: 'list', description: 'servers for all other names; default: those of /etc/resolv.conf' },
  ...servingFlags(9153),
} as const satisfies FlagSpecs;

/** The same time as for CoreDNS' cluster zone, so that changes are visible within seconds. */
const TTL_SECONDS = 5;

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(
    {
      name: 'dns',
      summary: 'Cluster DNS of one node: Services and pods from the API, other names from upstream servers.',
      flags,
      async start({ flags, log, clock, random, signal, onStop }) {
        // 1. Fill the caches of Services, EndpointSlices and Namespaces.
        const config = await loadKubeconfig(flags.kubeconfig, { servers: flags.master, userAgent: 'dns' });
        const deps = { clock, log, random };
        const client = createClient(config, deps);
        onStop(() => client.close());
        const informers = createInformerFactory(client, deps);
        const domain = flags['cluster-domain'].toLowerCase();
        const view = clusterView(informers, domain);
        informers.start(signal);
        await informers.waitForSync(signal);
        // 2. Listen on the node's own addresses, only after the caches are filled.
        const requests = new Tally(
          'coredns_dns_requests_total',
          'Counter of DNS requests made per protocol and type.',
        );
        const lookups = new Tally(
          'kubelab_dns_cache_lookups_total',
          'Lookups of upstream answers by outcome.',
        );
        const upstream = new Upstream({
          servers: flags.upstream ?? (await upstreamServers()),
          clock,
          onCache: (outcome) => lookups.add({ outcome }),
        });
        followCorefile(createInformerFactory(client, deps), upstream, log, signal);
        for (const address of splitList(flags['node-ip'])) {
          const server = new DnsServer({
            address,
            port: flags.port,
            view,
            respond: { domain, ttl: TTL_SECONDS, reverse: (ip) => view.reverse(ip) },
            upstream,
            log,
            onQuestion: (proto, type) => requests.add({ proto, type }),
          });
          await server.start();
          onStop(() => server.stop());
          log.info('answering', { node: flags['node-name'], address, port: server.port });
        }
        const metrics = () => metricsText([requests.family, lookups.family]);
        onStop(await serveSecurely({ name: 'dns', flags, client, clock, log, metrics }));
      },
    },
    argv,
  );
}

if (import.meta.main) await main(process.argv.slice(2));
