/** The addresses at which a load balancer serves a Service or an Ingress. */
import { invalid } from '../../field-errors.ts';
import type { Ingress, Service } from '../../generated/types.ts';
import { isAddress } from './addresses.ts';
import { dnsSubdomain, type Errors } from './checks.ts';

export function reportedAddresses({ status }: Service | Ingress): readonly string[] {
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []);
}

export function* validateHostname(hostname: string | undefined, path: string): Errors {
  if (!hostname) return;
  yield* dnsSubdomain(path, hostname);
  if (isAddress(hostname)) yield invalid(path, hostname, 'must be a DNS name, not an IP address');
}

/** Returns the load balancer's IPs or host names, sorted and without duplicates. */
export function balancerAddresses(status: Service['status'] | Ingress['status']): string[] {
  const addresses = (status?.loadBalancer?.ingress ?? []).map(({ ip, hostname }) => ip || hostname || '');
  return [...new Set(addresses)].filter((address) => address !== '').sort();
}
