import { counter, exponentialBuckets, histogram } from '@kubelab/component-base';
import { encodeReply } from '../core/fit.ts';
import { absolute, codeName, ednsOf } from '../core/query.ts';
import type { Plugin } from './plugin.ts';

export const TIME_BUCKETS = exponentialBuckets(0.000_25, 2, 16);
const SIZE_BUCKETS = [0, 100, 200, 300, 400, 511, 1023, 2047, 4095, 8291, 16_000, 32_000, 48_000, 64_000];

const ZONE = ['server', 'zone', 'view'] as const;
const REQUESTS = counter('coredns_dns_requests_total', 'DNS queries.', [...ZONE, 'proto', 'family', 'type']);
const SECURE = counter('coredns_dns_do_requests_total', 'DNS queries with the DO (DNSSEC OK) bit.', ZONE);
const RESPONSES = counter('coredns_dns_responses_total', 'DNS responses.', [...ZONE, 'rcode', 'plugin']);
const DURATION = histogram(
  'coredns_dns_request_duration_seconds',
  'The time to answer a DNS query.',
  ZONE,
  TIME_BUCKETS,
);
const REQUEST_SIZE = histogram(
  'coredns_dns_request_size_bytes',
  'The size of DNS queries.',
  [...ZONE, 'proto'],
  SIZE_BUCKETS,
);
const RESPONSE_SIZE = histogram(
  'coredns_dns_response_size_bytes',
  'The size of DNS responses.',
  [...ZONE, 'proto'],
  SIZE_BUCKETS,
);

/** All other types are counted as `other`, so that clients cannot multiply the series. */
const TYPES = new Map([
  ...'A AAAA ANY AXFR CNAME DNSKEY DS IXFR MX NS NSEC NSEC3 PTR RRSIG SOA SRV TXT'
    .split(' ')
    .map((type) => [type, type] as const),
  // `dns-packet` has no names for these two.
  ['UNKNOWN_64', 'SVCB'],
  ['UNKNOWN_65', 'HTTPS'],
]);

export const serverLabel = (port: number): string => `dns://:${port}`;

/** Measures the queries of a server block. `listeners.ts` opens the port. */
export const prometheus: Plugin = {
  name: 'prometheus',
  setUp(_lines, { metrics, clock, domain, port }) {
    const zone = { server: serverLabel(port), zone: absolute(domain), view: '' };
    return async (query, next) => {
      const startMs = clock.monotonic();
      const reply = await next(query);
      const labels = { ...zone, proto: query.transport };
      const family = query.client.address.includes(':') ? 2 : 1;
      metrics.add(REQUESTS, { ...labels, family, type: TYPES.get(query.type) ?? 'other' });
      if (ednsOf(query.packet)?.flag_do === true) metrics.add(SECURE, zone);
      metrics.add(RESPONSES, { ...zone, rcode: codeName(reply.code), plugin: reply.plugin ?? '' });
      metrics.observe(DURATION, zone, (clock.monotonic() - startMs) / 1000);
      metrics.observe(REQUEST_SIZE, labels, query.bytes);
      metrics.observe(RESPONSE_SIZE, labels, encodeReply(query, reply).length);
      return reply;
    };
  },
};
