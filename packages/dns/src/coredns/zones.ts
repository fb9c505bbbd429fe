/** Answers queries as the server blocks of a Corefile say. */
import type { Clock, Logger } from '@kubelab/component-base';
import type { Packet } from 'dns-packet';
import { isInDomain, labelCount } from '@kubelab/api/corefile';
import { answerFromHosts, refusal, respond, serverFailure } from '../core/respond.ts';
import type { ServerBlock } from '../core/server-blocks.ts';
import { type Resolve, resolver } from '../resolver.ts';
import { Upstream, upstreamServers } from '../upstream.ts';
import type { clusterView } from '../view.ts';

export interface Zone {
  readonly domain: string;
  readonly port: number;
  readonly block: ServerBlock;
  readonly resolve: Resolve;
}

/** A view without a domain, whose reverse names therefore end in `svc.`. */
type View = ReturnType<typeof clusterView>;

const RESPONSE_CODES = ['NOERROR', 'FORMERR', 'SERVFAIL', 'NXDOMAIN', 'NOTIMP', 'REFUSED'];
const nameOf = ({ questions }: Packet) => questions?.[0]?.name ?? '';

/** Returns the zones of all blocks, the most specific first. `view` is needed only if a block has the `kubernetes` plugin. */
export async function zonesOf(
  blocks: readonly ServerBlock[],
  view: View | undefined,
  clock: Clock,
): Promise<Zone[]> {
  const zones: Zone[] = [];
  for (const block of blocks) {
    const upstream = new Upstream({ servers: await upstreamServers([...block.resolvFiles]), clock });
    upstream.follow(block.names);
    const isIn = (query: Packet, domains: readonly string[]) =>
      domains.some((domain) => isInDomain(nameOf(query), domain));
    const forwarded = block.names.forwards.map(({ domain }) => domain);
    const resolve = resolver({
      hosts: (query) =>
        answerFromHosts((name) => upstream.hosts(name), query) ??
        (isIn(query, block.closedDomains) ? serverFailure(query) : undefined),
      cluster: (query) =>
        view !== undefined && isIn(query, block.clusterDomains)
          ? clusterAnswer(view, block, query)
          : undefined,
      forward: async (query, ...rest) => (isIn(query, forwarded) ? upstream.ask(query, ...rest) : undefined),
    });
    zones.push(...block.zones.map((zone) => ({ ...zone, block, resolve })));
  }
  return zones.toSorted((a, b) => labelCount(b.domain) - labelCount(a.domain));
}

function clusterAnswer(view: View, { clusterDomains, ttl }: ServerBlock, query: Packet): Packet | undefined {
  const domains = clusterDomains.filter((domain) => !domain.endsWith('.arpa'));
  const [primary = ''] = domains;
  const domain = domains.find((each) => isInDomain(nameOf(query), each)) ?? primary;
  return respond(view, { domain, ttl, reverse: (address) => view.reverse(address)?.concat(primary) }, query);
}

/** Answers a query from the zone that contains its name, and writes the lines of the plugins `log` and `errors`. */
export function answerFrom(zones: readonly Zone[], log: Logger): Resolve {
  return async (query, message, transport, client) => {
    const zone = zones.find(({ domain }) => isInDomain(nameOf(query), domain));
    if (zone === undefined) return refusal(query);
    const answer = await zone.resolve(query, message, transport, client);
    const { plugins } = zone.block;
    const code =
      RESPONSE_CODES[(answer instanceof Uint8Array ? (answer[3] ?? 0) : (answer.flags ?? 0)) & 0xf];
    const [name, type] = [`${nameOf(query)}.`, query.questions?.[0]?.type];
    if (plugins.has('log'))
      log.info(
        `${client.replace('::ffff:', '')} - ${query.id} "${type} IN ${name} ${transport} ${message.length}" ${code}`,
      );
    if (plugins.has('errors') && code === 'SERVFAIL' && !(answer instanceof Uint8Array))
      log.error(`plugin/errors: 2 ${name} ${type}: ${failureOf(zone.block, name)}`);
    return answer;
  };
}

function failureOf({ closedDomains, names }: ServerBlock, name: string): string {
  if (closedDomains.some((domain) => isInDomain(name, domain)))
    return 'plugin/hosts: no entry, and no fallthrough';
  return names.forwards.some(({ domain }) => isInDomain(name, domain))
    ? 'no upstream server answered'
    : 'no next plugin found';
}
