import type { ComponentOptions, FlagSpecs } from '@kubelab/component-base';
import { NO_COREFILE } from '@kubelab/api/corefile';
import { serverFailure } from './core/respond.ts';
import { DnsListener } from './server.ts';
import { Upstream, upstreamServers } from './upstream.ts';

const flags = {
  address: { type: 'string', required: true, description: 'the address to listen on' },
} as const satisfies FlagSpecs;

/**
 * Forwards all queries to the node's own name servers. DNS pods need it on a node that is a container, because the node's name server is
 * then on a loopback address, which pods cannot reach.
 */
export const dnsForwarder: ComponentOptions<typeof flags> = {
  name: 'dns-forwarder',
  summary: "Forwards DNS queries from pods to the node's name servers.",
  flags,
  survivesErrors: true,
  async start({ flags, clock, log, onStop }) {
    const upstream = new Upstream({ servers: await upstreamServers(), clock });
    upstream.follow({ ...NO_COREFILE, cacheSeconds: 0 });
    const listener = new DnsListener({
      address: flags.address,
      port: 53,
      log,
      resolve: async (query, message, transport) =>
        (await upstream.ask(query, message, transport)) ?? serverFailure(query),
    });
    await listener.start();
    onStop(() => listener.stop());
  },
};
