import { connectFromNode, createEventRecorder, serveSecurely, servingFlags } from '@kubelab/client';
import type { ComponentOptions, FlagSpecs } from '@kubelab/component-base';
import { DEFAULT_CLUSTER_DOMAIN, DEFAULT_SERVICE_CIDRS } from '@kubelab/component-base/default-networks';
import { defaultGateway } from '@kubelab/component-base/host-address';
import { splitList } from '@kubelab/component-base/ip';
import type { Query } from './core/query.ts';
import { followConfig } from './follow-config.ts';
import { RESOLV_CONF } from './node-server.ts';
import { DnsListener } from './server.ts';
import { upstreamServers } from './upstream.ts';

const flags = {
  kubeconfig: { type: 'string', required: true, description: 'the kubeconfig file for the API server' },
  master: { type: 'list', description: "the URLs of the API servers, in place of the kubeconfig's" },
  'node-name': {
    type: 'string',
    description: 'the name of this node, for the log and the Deployment coredns',
  },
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

export const dns: ComponentOptions<typeof flags> = {
  name: 'dns',
  summary: 'Answers DNS queries for Services and pods on one node, and forwards all others.',
  flags,
  survivesErrors: true,
  async start(context) {
    const { flags, log, clock, metrics, onStop } = context;
    // 1. Fill the caches of Services, EndpointSlices and Namespaces, and load the Corefile.
    const { client, createInformers } = await connectFromNode(context, 'dns');
    const server = await followConfig({
      ...context,
      metrics,
      client,
      createInformers,
      events: createEventRecorder(client, { ...context, component: 'dns', host: flags['node-name'] }),
      domain: flags['cluster-domain'].toLowerCase(),
      nodeName: flags['node-name'],
      gateway: defaultGateway,
      serversIn: async (path) =>
        path === RESOLV_CONF ? (flags.upstream ?? upstreamServers()) : upstreamServers([path]),
    });

    // 2. Listen on the node's own addresses, only after the caches are filled.
    for (const address of splitList(flags['node-ip'])) {
      const resolve = (query: Query) => server().resolve(query);
      const listener = new DnsListener({ address, port: flags.port, log, metrics, resolve });
      await listener.start();
      onStop(() => listener.stop());
      log.info('answering', { node: flags['node-name'], address, port: listener.port });
    }

    // 3. Serve health and metrics. Like CoreDNS's, the `prometheus` plugin serves metrics without TLS too.
    const servesPlainMetrics = () => server().has('prometheus');
    onStop(await serveSecurely({ name: 'dns', flags, client, clock, log, metrics, servesPlainMetrics }));
  },
};
