import { connectFromNode, createEventRecorder, serveSecurely, servingFlags } from '@kubelab/client';
import { type ComponentOptions, type FlagSpecs, metricsText, Tally } from '@kubelab/component-base';
import { DEFAULT_CLUSTER_DOMAIN, DEFAULT_SERVICE_CIDRS } from '@kubelab/component-base/default-networks';
import { splitList } from '@kubelab/component-base/ip';
import { DnsServer } from './server.ts';
import { followCorefile } from './follow-corefile.ts';
import { Upstream, upstreamServers } from './upstream.ts';
import { clusterView } from './view.ts';

const flags = {
  kubeconfig: { type: 'string', required: true, description: 'the kubeconfig file for the API server' },
  master: { type: 'list', description: "the URLs of the API servers, in place of the kubeconfig's" },
  'node-name': { type: 'string', description: 'the name of this node, for the log' },
  'node-ip': {
    type: 'string',
    required: true,
    description: 'the addresses to listen on, separated by commas',
  },
  port: { type: 'number', default: 53, description: 'the port for UDP and TCP' },
  'cluster-domain': {
    type: 'string',
    default: DEFAULT_CLUSTER_DOMAIN,
    description: "the cluster's DNS domain",
  },
  'service-cluster-ip-range': {
    type: 'string',
    default: DEFAULT_SERVICE_CIDRS.IPv4,
    description: 'accepted, but has no effect',
  },
  upstream: {
    type: 'list',
    description: 'the DNS servers for names outside the cluster; by default those of /etc/resolv.conf',
  },
  ...servingFlags(9153),
} as const satisfies FlagSpecs;

/** The same TTL that CoreDNS uses for the cluster zone, so that changes are visible within seconds. */
const TTL_SECONDS = 5;

export const dns: ComponentOptions<typeof flags> = {
  name: 'dns',
  summary: 'Answers DNS queries for Services and pods on one node, and forwards all others.',
  flags,
  survivesErrors: true,
  async start(context) {
    const { flags, log, clock, signal, onStop } = context;
    // 1. Fill the caches of Services, EndpointSlices and Namespaces.
    const { client, createInformers } = await connectFromNode(context, 'dns');
    const informers = createInformers();
    const domain = flags['cluster-domain'].toLowerCase();
    const view = clusterView(informers, domain);
    informers.start(signal);
    await informers.waitForSync(signal);

    // 2. Forward other names as the Corefile says.
    const requests = new Tally(
      'coredns_dns_requests_total',
      'Counter of DNS requests made per protocol and type.',
    );
    const lookups = new Tally('kubelab_dns_cache_lookups_total', 'Lookups of upstream answers by outcome.');
    const upstream = new Upstream({
      servers: flags.upstream ?? (await upstreamServers()),
      clock,
      onCache: (outcome) => lookups.add({ outcome }),
    });
    const events = createEventRecorder(client, { ...context, component: 'dns', host: flags['node-name'] });
    followCorefile(createInformers(), upstream, { log, events, signal, domain });

    // 3. Listen on the node's own addresses, only after the caches are filled.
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

    // 4. Serve health and metrics.
    const metrics = () => metricsText([requests.family, lookups.family]);
    onStop(await serveSecurely({ name: 'dns', flags, client, clock, log, metrics }));
  },
};
