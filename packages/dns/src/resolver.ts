/** Decides which source answers a query, and follows the aliases of ExternalName Services. */
import { decode, encode, type Packet, RECURSION_DESIRED } from 'dns-packet';
import { serverFailure } from './core/respond.ts';
import type { Upstream } from './upstream.ts';

/** Returns this server's answer, or the unchanged bytes of an upstream server's answer. `client` is the address of the sender. */
export type Resolve = (
  query: Packet,
  message: Uint8Array,
  transport: 'udp' | 'tcp',
  client: string,
) => Promise<Packet | Uint8Array>;

/** The sources of answers, in order. Each returns undefined to pass the query on. */
interface Sources {
  readonly hosts: (query: Packet) => Packet | undefined;
  readonly cluster: (query: Packet) => Packet | undefined;
  readonly forward: Upstream['ask'];
}

/** The maximum number of aliases that are followed for one query, as in CoreDNS. */
const ALIASES_MAX = 10;

export function resolver(sources: Sources): Resolve {
  return async (query, message, transport) => {
    const fromHosts = sources.hosts(query);
    if (fromHosts !== undefined) return fromHosts;
    const response = sources.cluster(query);
    if (response !== undefined) return followAliases(sources, query, response);
    return (await sources.forward(query, message, transport)) ?? serverFailure(query);
  };
}

/**
 * Follows an ExternalName's CNAME and adds the target's addresses, because stub resolvers do not follow CNAMEs. A CNAME that would form a
 * loop is omitted, so ExternalNames that refer to each other resolve to no addresses.
 */
async function followAliases(sources: Sources, query: Packet, packet: Packet): Promise<Packet> {
  const [question] = query.questions ?? [];
  if (question === undefined || (question.type !== 'A' && question.type !== 'AAAA')) return packet;
  const seen = new Set([question.name.toLowerCase()]);
  const aliases: NonNullable<Packet['answers']> = [];
  let answers = packet.answers ?? [];
  for (;;) {
    const [alias] = answers;
    if (alias?.type !== 'CNAME') return { ...packet, answers: [...aliases, ...answers] };
    const target = alias.data.toLowerCase().replace(/\.$/, '');
    if (seen.has(target) || aliases.length === ALIASES_MAX) return { ...packet, answers: aliases };
    seen.add(target);
    aliases.push(alias);
    const next: Packet = {
      type: 'query',
      id: query.id ?? 0,
      flags: RECURSION_DESIRED,
      questions: [{ type: question.type, name: alias.data, class: 'IN' }],
    };
    const response = sources.cluster(next);
    if (response === undefined) {
      // Use the upstream answer as is: that server has already followed any further CNAMEs.
      const reply = await sources.forward(next, encode(next), 'udp');
      const found = reply === undefined ? [] : (decode(Buffer.from(reply)).answers ?? []);
      return { ...packet, answers: [...aliases, ...found] };
    }
    answers = response.answers ?? [];
  }
}
