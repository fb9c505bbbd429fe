import { counter, gauge } from '@kubelab/component-base';
import { AUTHORITATIVE_ANSWER, CHECKING_DISABLED, TRUNCATED_RESPONSE } from 'dns-packet';
import { absolute, classOf, ednsOf, mapSections, type Reply } from '../core/query.ts';
import { domainOf, domainsOr, integerOf, optionOf, optionsOf } from '../core/server-blocks.ts';
import { onlyLine, type Plugin } from './plugin.ts';
import { serverLabel } from './prometheus.ts';

const LABELS = ['server', 'zones', 'view'] as const;
const REQUESTS = counter('coredns_cache_requests_total', 'Lookups in the cache.', LABELS);
const HITS = counter('coredns_cache_hits_total', 'Lookups that the cache answered.', [...LABELS, 'type']);
const MISSES = counter('coredns_cache_misses_total', 'Lookups that the cache did not answer.', LABELS);
const ENTRIES = gauge('coredns_cache_entries', 'Replies in the cache.', [...LABELS, 'type']);
const EVICTIONS = counter('coredns_cache_evictions_total', 'Replies that a full cache dropped.', [
  ...LABELS,
  'type',
]);
const LOOKUPS = counter('kubelab_dns_cache_lookups_total', 'Lookups in the cache by outcome.', ['outcome']);

/** CoreDNS's defaults. */
const CAPACITY = '9984';
const TTL_MIN = '5';
const TTL_MAX = { success: '3600', denial: '1800' };
const NUMBER_MAX = 2 ** 31 - 1;

/** Caches replies, and limits the TTLs that clients see: `cache [TTL] [ZONES…]`. */
export const cache: Plugin = {
  name: 'cache',
  setUp(lines, { clock, metrics, domains: own, port }) {
    const line = onlyLine(lines);
    const args = line.words.slice(1);
    const ttl = /^-?\d+$/.test(args[0] ?? '') ? args.shift() : undefined;
    const domains = domainsOr(args, own);
    const labels = { server: serverLabel(port), zones: domains.map(absolute).join(), view: '' };
    const stores = (['success', 'denial'] as const).map((type) => {
      const [capacity = CAPACITY, most = ttl ?? TTL_MAX[type], least = TTL_MIN] = optionOf(line, type) ?? [];
      return {
        type,
        capacity: Math.max(1024, integerOf(capacity, 'capacity', 0, NUMBER_MAX)),
        ttlMax: integerOf(most, 'TTL', 1, NUMBER_MAX),
        ttlMin: integerOf(least, 'minimum TTL', 0, NUMBER_MAX),
        disabled: optionsOf(line, 'disable').flatMap(([what, ...zones]) =>
          what === type ? domainsOr(zones, ['.']) : [],
        ),
        replies: new Map<string, { readonly reply: Reply; readonly untilMs: number }>(),
      };
    });

    return async (query, next) => {
      if (domainOf(query.name, domains) === undefined) return next(query);
      const { packet, name, type } = query;
      const variant = [
        packet.questions?.[0]?.class,
        ednsOf(packet)?.flag_do,
        (packet.flags ?? 0) & CHECKING_DISABLED,
      ];
      const key = [type, ...variant, name.toLowerCase()].join();
      metrics.add(REQUESTS, labels);
      for (const store of stores) {
        const { reply, untilMs = 0 } = store.replies.get(key) ?? {};
        const leftMs = untilMs - clock.monotonic();
        if (reply === undefined || leftMs <= 0) continue;
        metrics.add(HITS, { ...labels, type: store.type });
        metrics.add(LOOKUPS, { outcome: 'hit' });
        // Like CoreDNS, set AA, because some old resolvers reject answers that have neither AA nor RA.
        const hit = { ...reply, flags: reply.flags | AUTHORITATIVE_ANSWER, plugin: 'cache' };
        return withTtl(hit, Math.ceil(leftMs / 1000));
      }
      metrics.add(MISSES, labels);
      metrics.add(LOOKUPS, { outcome: 'miss' });

      const reply = await next(query);
      const store = stores.find((each) => each.type === classOf(reply));
      const shortest = shortestTtl(reply);
      if (store === undefined || shortest === undefined) return reply;
      const seconds = Math.min(Math.max(shortest, store.ttlMin), store.ttlMax);
      if ((reply.flags & TRUNCATED_RESPONSE) === 0 && domainOf(name, store.disabled) === undefined) {
        const { replies } = store;
        replies.delete(key);
        if (replies.size >= store.capacity && replies.delete(replies.keys().next().value ?? ''))
          metrics.add(EVICTIONS, { ...labels, type: store.type });
        replies.set(key, { reply, untilMs: clock.monotonic() + seconds * 1000 });
      }
      for (const each of stores) metrics.set(ENTRIES, { ...labels, type: each.type }, each.replies.size);
      return withTtl(reply, seconds);
    };
  },
};

/** Returns undefined for a reply without records, which is not cached. */
function shortestTtl({ answers, authorities, additionals }: Reply): number | undefined {
  const ttls = [...answers, ...authorities, ...additionals].map(({ ttl = 0 }) => ttl);
  return ttls.length === 0 ? undefined : ttls.reduce((least, ttl) => Math.min(least, ttl));
}

function withTtl(reply: Reply, ttl: number): Reply {
  return mapSections(reply, (records) => records.map((record) => ({ ...record, ttl })));
}
