import { AUTHORITATIVE_ANSWER, type Packet, RECURSION_AVAILABLE, RECURSION_DESIRED } from 'dns-packet';
import {
  addressRecords,
  answerFromZone,
  type ClusterView,
  type DnsRecord,
  reverseName,
  type ZoneOptions,
} from '@kubelab/api/dns-zone';

/** Response codes of RFC 1035 §4.1.1, in the low four bits of the flags. */
const FORMERR = 1;
const NXDOMAIN = 3;
const NOTIMP = 4;
const SERVFAIL = 2;
const REFUSED = 5;
/** The bits of the query's opcode. Zero is a standard query. */
const OPCODE = 0x7800;

export interface RespondOptions extends ZoneOptions {
  /** Returns the cluster DNS name for an IP address, if there is one. */
  reverse(address: string): string | undefined;
}

/** Returns this server's response, or undefined if the query must be forwarded upstream. */
export function respond(view: ClusterView, options: RespondOptions, query: Packet): Packet | undefined {
  const question = query.questions?.[0];
  if (question === undefined || ((query.flags ?? 0) & OPCODE) !== 0) return reply(query, NOTIMP);
  const { name, type } = question;
  const address = type === 'PTR' ? reverseName(name) : undefined;
  if (address !== undefined) {
    const known = options.reverse(address);
    if (known === undefined) return undefined;
    return reply(query, 0, [{ type: 'PTR', name, ttl: options.ttl, data: known }]);
  }
  const answer = answerFromZone(view, options, name, type); // DNS-1, DNS-2
  switch (answer.kind) {
    case 'elsewhere':
      return undefined;
    case 'unknown':
      return { ...reply(query, NXDOMAIN), authorities: [startOfAuthority(options)] };
    case 'answer': {
      // Resolvers expect the answer to use the letter case of the question.
      const answers = answer.records.map((record) => ({ ...record, name }));
      const authorities = answers.length === 0 ? [startOfAuthority(options)] : [];
      return { ...reply(query, 0, answers), additionals: [...answer.additionals], authorities };
    }
  }
}

/**
 * Answers a query from the Corefile's `hosts` entries, which take precedence over all other sources. Returns undefined if the name is not
 * listed.
 */
export function answerFromHosts(
  hosts: (name: string) => readonly string[] | undefined,
  query: Packet,
): Packet | undefined {
  const [question] = query.questions ?? [];
  const addresses = question === undefined ? undefined : hosts(question.name);
  if (question === undefined || addresses === undefined) return undefined;
  return reply(query, 0, addressRecords(addresses, question.name, question.type, HOSTS_TTL));
}

/** CoreDNS's default TTL for the `hosts` plugin. */
const HOSTS_TTL = 3600;

/** Builds the SERVFAIL response that is sent when no upstream server replied. */
export function serverFailure(query: Packet): Packet {
  return reply(query, SERVFAIL);
}

/** Builds the REFUSED response to a query for a name outside all of the server's zones. */
export function refusal(query: Packet): Packet {
  return reply(query, REFUSED);
}

/** Builds the FORMERR response to an unparsable message from that message's header (RFC 1035 §4.1.1). */
export function formatError(message: Uint8Array): Uint8Array {
  const header = Uint8Array.from(message.subarray(0, 12));
  header[2] = 0x80 | ((header[2] ?? 0) & 0x79);
  header[3] = FORMERR;
  return header.fill(0, 4);
}

function reply(query: Packet, code: number, answers: readonly DnsRecord[] = []): Packet {
  const asked = (query.flags ?? 0) & RECURSION_DESIRED;
  return {
    type: 'response',
    id: query.id ?? 0,
    flags: AUTHORITATIVE_ANSWER | RECURSION_AVAILABLE | asked | code,
    questions: query.questions ?? [],
    answers: [...answers],
  };
}

/** Builds the SOA record, which limits how long a negative answer may be cached. It has the same TTL as other answers. */
function startOfAuthority({ domain, ttl }: ZoneOptions): NonNullable<Packet['authorities']>[number] {
  return {
    type: 'SOA',
    name: domain,
    ttl,
    data: {
      mname: `ns.dns.${domain}`,
      rname: `hostmaster.${domain}`,
      serial: 1,
      refresh: 7200,
      retry: 1800,
      expire: 86_400,
      minimum: ttl,
    },
  };
}
