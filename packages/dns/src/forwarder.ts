import { readCorefile } from '@kubelab/api/corefile-syntax';
import { type ComponentOptions, type FlagSpecs, Metrics } from '@kubelab/component-base';
import { defaultGateway } from '@kubelab/component-base/host-address';
import { buildChains, type Chains } from './chain.ts';
import { serverBlocks } from './core/server-blocks.ts';
import type { ServerDeps } from './plugins/plugin.ts';
import { DnsListener } from './server.ts';
import { upstreamServers } from './upstream.ts';

const flags = {
  address: { type: 'string', required: true, description: 'the address to listen on' },
} as const satisfies FlagSpecs;

/**
 * Forwards all queries to the node's own name servers. DNS pods need it on a node that is a container,
 * because the node's name server is then on a loopback address, which pods cannot reach.
 */
export const dnsForwarder: ComponentOptions<typeof flags> = {
  name: 'dns-forwarder',
  summary: "Forwards DNS queries from pods to the node's name servers.",
  flags,
  survivesErrors: true,
  async start(context) {
    const { flags, log, onStop } = context;
    const { resolve } = await forwardingChains(await upstreamServers(), {
      ...context,
      gateway: defaultGateway,
    });
    const listener = new DnsListener({ address: flags.address, port: 53, log, resolve });
    await listener.start();
    onStop(() => listener.stop());
  },
};

/** Returns the chain that forwards every query to these servers. */
export function forwardingChains(
  servers: readonly string[],
  deps: Pick<ServerDeps, 'clock' | 'random' | 'log' | 'gateway'> & { readonly metrics?: Metrics | undefined },
): Promise<Chains> {
  return buildChains(serverBlocks(readCorefile('. {\n forward . host\n}').blocks), {
    ...deps,
    metrics: deps.metrics ?? new Metrics(),
    serversIn: () => Promise.resolve(servers),
    cluster: () => Promise.reject(new Error('the forwarder does not watch the cluster')),
    onLoop: (message) => deps.log.error(message),
  });
}
