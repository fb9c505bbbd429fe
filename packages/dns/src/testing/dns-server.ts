/** A DNS server for tests, which needs no API server. */
import type { ClusterView, ZoneOptions } from '@kubelab/api/dns-zone';
import { readCorefile } from '@kubelab/api/corefile-syntax';
import { type Logger, Metrics, realClock, realRandom } from '@kubelab/component-base';
import { buildChains, type Chains } from '../chain.ts';
import { serverBlocks } from '../core/server-blocks.ts';
import { DnsListener } from '../server.ts';

export interface DnsServerOptions {
  readonly address: string;
  readonly port: number;
  readonly log: Logger;
  readonly view: ClusterView;
  /** `reverse` returns the cluster DNS name for an IP address, if there is one. */
  readonly respond: ZoneOptions & { reverse(address: string): string | undefined };
  /** The addresses of the DNS servers for names outside the cluster. */
  readonly upstream: readonly string[];
  /** Called for each query with its record type, such as `A` or `SRV`. */
  onQuestion?(transport: 'udp' | 'tcp', type: string): void;
}

/** Serves the cluster's names from a view, and all other names from the upstream servers. */
export class DnsServer extends DnsListener {
  constructor(options: DnsServerOptions) {
    let chains: Promise<Chains> | undefined;
    super({
      ...options,
      async resolve(query) {
        options.onQuestion?.(query.transport, query.type);
        return (await (chains ??= chainsOf(options))).resolve({ ...query, port: 53 });
      },
    });
  }
}

function chainsOf({ view, respond, upstream, log }: DnsServerOptions): Promise<Chains> {
  const { blocks } = readCorefile(`. {
    kubernetes ${respond.domain} in-addr.arpa ip6.arpa {
      pods insecure
      fallthrough in-addr.arpa ip6.arpa
      ttl ${Math.min(respond.ttl, 3600)}
    }
    cache 30 {
      disable success ${respond.domain}
      disable denial ${respond.domain}
    }
    forward . upstream
  }`);
  return buildChains(serverBlocks(blocks), {
    log,
    clock: realClock,
    random: realRandom,
    metrics: new Metrics(),
    serversIn: () => Promise.resolve(upstream),
    onLoop: (message) => log.error(message),
    cluster: () =>
      Promise.resolve({
        service: (namespace, name) => view.service(namespace, name),
        slices: (namespace, name) => view.slices(namespace, name),
        hasNamespace: (name) => view.hasNamespace(name),
        reverse: (address) => [respond.reverse(address) ?? []].flat(),
        hasSynced: () => true,
        watchPods: () => Promise.reject(new Error('the view has no pods')),
      }),
  });
}
