import { isInDomain } from '@kubelab/api/corefile';
import { addressRecords, answerFromZone, reverseName, type ZoneAnswer } from '@kubelab/api/dns-zone';
import {
  answer,
  failure,
  NXDOMAIN,
  type Query,
  REFUSED,
  type ResourceRecord,
  SERVFAIL,
} from '../core/query.ts';
import { domainOf, domainsOr, fallthroughOf, integerOf, optionOf } from '../core/server-blocks.ts';
import { followAlias, onlyLine, type Plugin } from './plugin.ts';

const ALIASES_MAX = 10;
const isReverseZone = (domain: string) => /(^|\.)(in-addr|ip6)\.arpa$/.test(domain);

/** Serves the names of Services and pods, and their reverse names: `kubernetes [ZONES…]`. */
export const kubernetes: Plugin = {
  name: 'kubernetes',
  async setUp(lines, setup) {
    const line = onlyLine(lines);
    const domains = domainsOr(line.words.slice(1), setup.domains);
    const primary = domains.find((domain) => !isReverseZone(domain));
    if (primary === undefined) throw new Error('non-reverse zone name must be used');
    const fallthrough = fallthroughOf(line);
    const ttl = integerOf(optionOf(line, 'ttl')?.[0] ?? '5', 'ttl', 0, 3600);
    const [pods = 'disabled'] = optionOf(line, 'pods') ?? [];
    if (!['disabled', 'insecure', 'verified'].includes(pods))
      throw new Error(`wrong value for pods: ${pods}, must be one of: disabled, verified, insecure`);
    const cluster = await setup.cluster();
    const hasPod = pods === 'verified' ? await cluster.watchPods() : () => pods === 'insecure';
    const serial = Math.floor(setup.clock.now() / 1000);

    const startOfAuthority = (zone: string): ResourceRecord => ({
      type: 'SOA',
      name: zone,
      ttl: Math.min(ttl, 300),
      data: {
        mname: `ns.dns.${zone}`,
        rname: `hostmaster.${zone}`,
        serial,
        refresh: 7200,
        retry: 1800,
        expire: 86_400,
        minimum: ttl,
      },
    });

    /** Returns undefined if the name does not exist. */
    function lookUp(zone: string, { name, type }: Pick<Query, 'name' | 'type'>): Found | undefined {
      const lower = name.toLowerCase();
      const own = cluster.service('kube-system', 'kube-dns')?.spec.clusterIPs ?? [];
      if (lower === `ns.dns.${zone}`) return { records: addressRecords(own, name, type, ttl) };
      if (lower === zone && type === 'SOA') return { records: [startOfAuthority(zone)] };
      if (lower === zone && type === 'NS')
        return { records: [{ type, name, ttl, data: `kube-dns.kube-system.svc.${primary}` }] };
      if (isReverseZone(zone) && lower !== zone) {
        const hosts = type === 'PTR' ? cluster.reverse(reverseName(name) ?? '', primary ?? zone) : [];
        return hosts.length === 0
          ? undefined
          : { records: hosts.map((data) => ({ type: 'PTR', name, ttl, data })) };
      }
      if (pods === 'disabled' && lower.endsWith(`.pod.${zone}`)) return undefined;
      // DNS-1, DNS-2
      const found: ZoneAnswer = answerFromZone(cluster, { domain: zone, ttl, hasPod }, name, type);
      // Resolvers expect the answer to use the letter case of the question.
      return found.kind === 'answer'
        ? { ...found, records: found.records.map((each) => ({ ...each, name })) }
        : undefined;
    }

    /** Follows ExternalNames within the zone. If they lead to no address, the CNAMEs are left out too. */
    function withTargets(
      zone: string,
      type: string,
      records: readonly ResourceRecord[],
      depth = 0,
    ): readonly ResourceRecord[] {
      const [alias] = records;
      if (alias?.type !== 'CNAME' || type === 'CNAME' || !isInDomain(alias.data, zone)) return records;
      const target =
        depth < ALIASES_MAX ? lookUp(zone, { name: alias.data.replace(/\.$/, ''), type }) : undefined;
      const rest = withTargets(zone, type, target?.records ?? [], depth + 1);
      return rest.length === 0 ? [] : [alias, ...rest];
    }

    return (query, next) => {
      const zone = domainOf(query.name, domains);
      if (zone === undefined) return next(query);
      if (query.type === 'AXFR' || query.type === 'IXFR') return failure(REFUSED);
      const found = lookUp(zone, query);
      if (found === undefined && domainOf(query.name, fallthrough) !== undefined) return next(query);
      const records = withTargets(zone, query.type, found?.records ?? []);
      if (records.length > 0)
        return followAlias(query, answer(records, { additionals: found?.additionals ?? [] }), setup.resolve);
      const empty = answer([], { authorities: [startOfAuthority(zone)] });
      // Until the caches are filled, a missing object does not prove that the name is unknown.
      return found === undefined ? { ...empty, code: cluster.hasSynced() ? NXDOMAIN : SERVFAIL } : empty;
    };
  },
};

interface Found {
  readonly records: readonly ResourceRecord[];
  readonly additionals?: readonly ResourceRecord[];
}
