/** Warnings about IPv6 addresses and networks that are valid, but not written as most programs write them (RFC 5952). */
import type { EndpointSlice, NetworkPolicy } from '../generated/types.ts';
import { cidrWarnings, listedIpWarnings } from '../kinds/shared/addresses.ts';
import type { KubeObject } from '../meta.ts';

export function* policyWarnings({ spec }: NetworkPolicy): Iterable<string> {
  const rules = [
    ...(spec?.ingress ?? []).map(({ from }, i) => ({ peers: from, path: `spec.ingress[${i}].from` })),
    ...(spec?.egress ?? []).map(({ to }, i) => ({ peers: to, path: `spec.egress[${i}].to` })),
  ];
  for (const { peers = [], path } of rules) {
    for (const [index, { ipBlock }] of peers.entries()) {
      if (ipBlock === undefined) continue;
      const at = `${path}[${index}].ipBlock`;
      yield* cidrWarnings(ipBlock.cidr, `${at}.cidr`);
      for (const [i, range] of (ipBlock.except ?? []).entries())
        yield* cidrWarnings(range, `${at}.except[${i}]`);
    }
  }
}

export function* sliceWarnings(
  { addressType, endpoints }: EndpointSlice,
  old: KubeObject | undefined,
): Iterable<string> {
  if (addressType === 'FQDN' && old === undefined) yield 'spec.addressType: FQDN endpoints are deprecated';
  if (addressType !== 'IPv6') return;
  for (const [index, { addresses }] of (endpoints ?? []).entries())
    yield* listedIpWarnings(addresses, `endpoints[${index}].addresses`);
}
