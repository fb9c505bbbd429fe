/** The addresses at which a load balancer serves a Service or an Ingress. */
import type { Ingress } from '../../generated/types.ts';
import { ipAddress } from '../../kinds/shared/addresses.ts';
import type { Errors } from '../../kinds/shared/checks.ts';
import { reportedAddresses, validateHostname } from '../../kinds/shared/load-balancer.ts';

export function* validateIngressStatus({ status }: Ingress, old: Ingress): Errors {
  const known = reportedAddresses(old);
  for (const [index, { ip, hostname }] of (status?.loadBalancer?.ingress ?? []).entries()) {
    const at = `status.loadBalancer.ingress[${index}]`;
    if (ip) yield* ipAddress(`${at}.ip`, ip, known);
    yield* validateHostname(hostname, `${at}.hostname`);
  }
}
