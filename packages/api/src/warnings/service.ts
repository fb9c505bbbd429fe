/** Warnings about fields of a Service that its type ignores, or that Kubernetes is giving up. */
import type { Service } from '../generated/types.ts';
import { cidrWarnings, ipWarnings, listedIpWarnings } from '../kinds/shared/addresses.ts';

const TOPOLOGY_HINTS = 'service.kubernetes.io/topology-aware-hints';

export function* serviceWarnings({ metadata, spec }: Service): Iterable<string> {
  if (metadata.annotations?.[TOPOLOGY_HINTS] !== undefined)
    yield `annotation ${TOPOLOGY_HINTS} is deprecated, please use service.kubernetes.io/topology-mode instead`;
  if (spec === undefined) return;
  yield* listedIpWarnings(spec.clusterIPs, 'spec.clusterIPs');
  yield* listedIpWarnings(spec.externalIPs, 'spec.externalIPs');
  yield* ipWarnings(spec.loadBalancerIP, 'spec.loadBalancerIP');
  for (const [index, range] of (spec.loadBalancerSourceRanges ?? []).entries())
    yield* cidrWarnings(range, `spec.loadBalancerSourceRanges[${index}]`);
  const hasExternalIps = (spec.externalIPs ?? []).length > 0;
  const isExternalName = spec.type === 'ExternalName';
  if (!isExternalName && spec.clusterIP === 'None') {
    if (spec.loadBalancerIP) yield 'spec.loadBalancerIP is ignored for headless services';
    if (hasExternalIps) yield 'spec.externalIPs is ignored for headless services';
    if (spec.sessionAffinity === 'ClientIP') yield 'spec.SessionAffinity is ignored for headless services';
  } else if (hasExternalIps && isExternalName)
    yield 'spec.externalIPs is ignored when spec.type is "ExternalName"';
  else if (hasExternalIps)
    yield 'spec.externalIPs is deprecated and may no longer be implemented in some clusters';
  if (!isExternalName && spec.externalName)
    yield 'spec.externalName is ignored when spec.type is not "ExternalName"';
  if (spec.trafficDistribution === 'PreferClose')
    yield 'spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"';
}
